// Package cells has the words that the picture of a divergence shares with its table in Markdown.
package cells

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// Explanation says how to read a table of copies.
const Explanation = "The top has the writes that matter here, and otherwise the newest acknowledged one. " +
	"Below, a cell has the last answer of a copy since the column before, with its time if that was earlier."

// Meanings explains the marks.
var Meanings = map[divergence.Mark]string{
	divergence.Wrong:    "cannot be explained by lag",
	divergence.Behind:   "lacks the change, which alone may be lag",
	divergence.Evidence: "part of the story or its proof",
}

// HasMark reports whether some cell has a mark.
func HasMark(c *divergence.Copies, mark divergence.Mark) bool {
	return slices.ContainsFunc(c.Lanes, func(lane divergence.Lane) bool {
		return slices.ContainsFunc(lane.Cells, func(cell divergence.Cell) bool { return cell.Mark == mark })
	})
}

// Remarks returns what is said below the value of a cell.
func Remarks(c divergence.Cell) (remarks []string) {
	if c.Note != "" {
		remarks = append(remarks, c.Note)
	}
	if c.RecordsBehind != nil {
		remarks = append(remarks, english.Count(int(*c.RecordsBehind), "record")+" behind")
	}
	if c.Earlier != "" {
		remarks = append(remarks, "at "+c.Earlier)
	}
	return remarks
}
