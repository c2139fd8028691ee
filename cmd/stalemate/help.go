package main

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/reports"
)

// helpWidth is the maximum width of help pages, except for examples and lists.
const helpWidth = 80

// groups are the groups of commands on the help page of the program. Commands in no
// group come last.
var groups = []struct{ title, names string }{
	{"Test a system and check the results:", "init run hunt check report serve diff"},
	{"Watch a live cluster:", "watch"},
	{"Learn how nodes come to disagree:", "compare demo lab"},
}

// arrange formats help pages: groups of commands, and text and flags that are not
// wider than a terminal.
func arrange(root *cobra.Command) {
	for _, g := range groups {
		root.AddGroup(&cobra.Group{ID: g.title, Title: g.title})
		for name := range strings.FieldsSeq(g.names) {
			for _, c := range root.Commands() {
				if c.Name() == name {
					c.GroupID = g.title
				}
			}
		}
	}
	template := strings.ReplaceAll(root.UsageTemplate(), ".FlagUsages ", ".FlagUsagesWrapped 80 ")
	root.SetUsageTemplate(strings.Replace(template, "{{if .Runnable}}", "{{if and .Runnable (not (index .Annotations \""+group+"\"))}}", 1))
	help := root.HelpFunc()
	root.SetHelpFunc(func(c *cobra.Command, args []string) {
		c.Long = filled(c.Long, helpWidth)
		help(c, args)
	})
}

// hanging wraps a text that begins in a column, for lists.
func hanging(column int, text string) string {
	text = strings.TrimSpace(reports.Wrap(text, reports.TextOptions{Width: helpWidth - column}))
	return strings.ReplaceAll(text, "\n", "\n"+strings.Repeat(" ", column))
}

// filled wraps paragraphs again; it does not change lines that begin with a space,
// nor paragraphs whose lines fit.
func filled(text string, width int) string {
	paragraphs := strings.Split(text, "\n\n")
	for i, p := range paragraphs {
		lines := strings.Split(p, "\n")
		free, wide := true, false
		for _, line := range lines {
			free = free && !strings.HasPrefix(line, " ")
			wide = wide || len([]rune(line)) > width
		}
		if !free || !wide {
			continue
		}
		var b strings.Builder
		column := 0
		for word := range strings.FieldsSeq(p) {
			n := len([]rune(word))
			switch {
			case column == 0:
			case column+1+n > width:
				b.WriteByte('\n')
				column = 0
			default:
				b.WriteByte(' ')
				column++
			}
			b.WriteString(word)
			column += n
		}
		paragraphs[i] = b.String()
	}
	return strings.Join(paragraphs, "\n\n")
}
