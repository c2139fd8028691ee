package logfact

import (
	"sort"
	"time"
)

// Transcript is what a file with saved output shows besides copies of the metadata: when it was saved, and what is
// missing from it.
type Transcript struct {
	// Times are the lines that hold only a time, such as the output of date, in the order of the file.
	Times []TimeLine
	// Unanswered are the requests that got an error or nothing in place of an answer.
	Unanswered []Request
	// NotUnderstood are the lines that no parser explains. CutShort are the lines of partitions that lack their end.
	NotUnderstood, CutShort LineCount
	// IsUnrecognized means that the file lies in a folder with the others, but was not read because its format is unknown.
	IsUnrecognized bool
}

// TimeLine is a line that says when the output below it was saved.
type TimeLine struct {
	Line int
	Time time.Time
}

// Request is the line of a command, or of the error that it got.
type Request struct {
	Line int
	// Server is empty if the file does not show who was asked.
	Server string
}

// LineCount counts some lines, and remembers the first.
type LineCount struct{ First, Count int }

// Add counts a line.
func (c *LineCount) Add(line int) {
	if c.Count == 0 {
		c.First = line
	}
	c.Count++
}

// TimeAbove returns the last time above a line, or the zero time. The transcript may be nil.
func (t *Transcript) TimeAbove(line int) time.Time {
	if t == nil {
		return time.Time{}
	}
	above := sort.Search(len(t.Times), func(i int) bool { return t.Times[i].Line > line })
	if above == 0 {
		return time.Time{}
	}
	return t.Times[above-1].Time
}
