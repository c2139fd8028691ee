package main

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/reports"
)

// helpWidth is the maximum width of help pages, except for examples and lists.
const helpWidth = 80

// topicColumn is where the descriptions of further help pages begin.
const topicColumn = 37

// groups are the groups of commands on the help page of the program. Commands in no
// group come last.
var groups = []struct{ title, names string }{
	{"Test a system and check the results", "init run hunt check report logs serve diff"},
	{"Watch a live cluster", "watch"},
	{"Learn how nodes come to disagree", "compare demo lab"},
}

// arrange formats help pages: groups of commands, and text and flags that are not
// wider than a terminal.
func arrange(root *cobra.Command) {
	addHelpFlags(root)
	addHelpTopics(root)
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
	root.SetUsageFunc(func(c *cobra.Command) error {
		_, err := fmt.Fprintln(c.OutOrStderr(), usage(c))
		return err
	})
	help := root.HelpFunc()
	root.SetHelpFunc(func(c *cobra.Command, args []string) {
		c.Long = filled(c.Long, helpWidth)
		help(c, args)
	})
}

// usage returns what follows the description on a command's help page.
func usage(c *cobra.Command) string {
	var uses, topics []string
	if c.Runnable() && c.Annotations[group] == "" {
		uses = append(uses, "  "+c.UseLine())
	}
	if c.HasAvailableSubCommands() {
		uses = append(uses, "  "+c.CommandPath()+" [command]")
	}
	text := section("Usage", uses)
	if c.HasExample() {
		text += section("Examples", []string{c.Example})
	}
	commands := map[string][]string{} // by group
	for _, sub := range c.Commands() {
		switch {
		case sub.IsAvailableCommand() || sub.Name() == "help":
			commands[sub.GroupID] = append(commands[sub.GroupID], fmt.Sprintf("  %-*s %s", sub.NamePadding(), sub.Name(), sub.Short))
		case sub.IsAdditionalHelpTopicCommand() && !sub.Hidden:
			root, topic, _ := strings.Cut(sub.CommandPath(), " ")
			topics = append(topics, listed(root+" help "+topic, sub.Short, topicColumn))
		}
	}
	others := "Commands"
	for _, g := range c.Groups() {
		text, others = text+section(g.Title, commands[g.ID]), "Other commands"
	}
	text += section(others, commands[""]) + flagSections(c) + section("More help", topics)
	if c.HasAvailableSubCommands() {
		text += "\n\nUse \"" + c.CommandPath() + " [command] --help\" to read about a command."
	}
	return strings.TrimLeft(text, "\n")
}

// section returns lines under a heading, after an empty line; "" if there are none.
func section(title string, lines []string) string {
	if len(lines) == 0 {
		return ""
	}
	return "\n\n" + title + ":\n" + strings.Join(lines, "\n")
}

// listed returns an item of a list whose descriptions begin in a column. A name that is too long
// gets a line of its own.
func listed(name, description string, column int) string {
	name = "  " + name
	if len(name)+2 > column {
		name += "\n" + strings.Repeat(" ", column)
	}
	return strings.TrimRight(fmt.Sprintf("%-*s%s", column, name, hanging(column, description)), " \n")
}

// exitCodes lists what a command's exit codes mean. Bad usage is the same for all.
func exitCodes(meanings map[int]string) string {
	var lines []string
	for _, code := range slices.Sorted(maps.Keys(meanings)) {
		lines = append(lines, listed(strconv.Itoa(code), meanings[code], 7))
	}
	return strings.TrimSpace(section("Exit codes", append(lines, listed(strconv.Itoa(exitUsage), "bad usage or bad input", 7))))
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
