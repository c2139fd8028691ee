package formats

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
)

// A question is something that the data leaves open. The history is read by its first choice, and
// Result.Confirm tries the others.
type question struct {
	about   string // identifies it
	field   string
	text    string
	example example
	choices []choice
}

// A choice is one answer to a question.
type choice struct {
	text string
	// Mapping selects the choice. With it, the question does not come up.
	Mapping
	// isExcuse is set if the choice matters only where the first one does not pass.
	isExcuse bool
	// mayNotFit is set if the choice is wrong where the records or the models do not accept it.
	mayNotFit bool
	// implausible reports whether the history of this choice shows that it is wrong. It may be nil.
	implausible func(first, this *histories.History) bool
}

// An example is a record that a message shows.
type example struct {
	file   string
	line   int
	fields []histories.Field
}

func (e example) String() string {
	const longestValue, mostFields = 60, 30
	var parts []string
	for _, f := range e.fields[:min(len(e.fields), mostFields)] {
		parts = append(parts, fmt.Sprintf("%s=%.*s", f.Name, longestValue, f.Value.EDN()))
	}
	return strings.Join(parts, " ")
}

// mostQuestions limits the questions about one history. Far fewer already give too many readings.
const mostQuestions = 20

// isAsked reports whether a question need not be asked again.
func (r *reading) isAsked(about string) bool {
	return len(r.questions) == mostQuestions || slices.ContainsFunc(r.questions, func(q *question) bool { return q.about == about })
}

func (r *reading) ask(q *question) {
	if q != nil && !r.isAsked(q.about) {
		r.questions = append(r.questions, q)
	}
}
