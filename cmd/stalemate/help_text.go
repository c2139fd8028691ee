package main

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/stalemate-io/stalemate/reports"
)

// helpWidth is the maximum width of help pages, except for examples and lists.
const helpWidth = 80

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
