package cli

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/clipperhouse/displaywidth"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/reports"
)

// HelpWidth is the maximum width of help pages, except for examples and lists.
const HelpWidth = 80

// HelpSection returns lines under a heading, after an empty line; "" if there are none.
func HelpSection(title string, lines []string) string {
	if len(lines) == 0 {
		return ""
	}
	return "\n\n" + title + ":\n" + strings.Join(lines, "\n")
}

// ListItem returns an item of a list whose descriptions begin in a column. A name that is too long
// gets a line of its own.
func ListItem(name, description string, column int) string {
	name = "  " + name
	if len(name)+2 > column {
		name += "\n" + strings.Repeat(" ", column)
	}
	return strings.TrimRight(fmt.Sprintf("%-*s%s", column, name, HangingIndent(column, description)), " \n")
}

// ExitCodesHelp lists what a command's exit codes mean. Bad usage is the same for all.
func ExitCodesHelp(meanings map[int]string) string {
	lines := xslices.ConvertAll(slices.Sorted(maps.Keys(meanings)), func(code int) string { return ListItem(strconv.Itoa(code), meanings[code], 7) })
	return strings.TrimSpace(HelpSection("Exit codes", append(lines, ListItem(strconv.Itoa(ExitUsage), "bad usage or bad input", 7))))
}

// HangingIndent wraps a text that begins in a column, for lists.
func HangingIndent(column int, text string) string {
	text = strings.TrimSpace(reports.Wrap(text, reports.TextOptions{Width: HelpWidth - column}))
	return strings.ReplaceAll(text, "\n", "\n"+strings.Repeat(" ", column))
}

// Refill wraps paragraphs again; it does not change lines that begin with a space,
// nor paragraphs whose lines fit.
func Refill(text string, width int) string {
	paragraphs := strings.Split(text, "\n\n")
	for i, p := range paragraphs {
		lines := strings.Split(p, "\n")
		free, wide := true, false
		for _, line := range lines {
			free = free && !strings.HasPrefix(line, " ")
			wide = wide || displaywidth.String(line) > width
		}
		if !free || !wide {
			continue
		}
		paragraphs[i] = strings.TrimSuffix(reports.Wrap(p, reports.TextOptions{Width: width}), "\n")
	}
	return strings.Join(paragraphs, "\n\n")
}
