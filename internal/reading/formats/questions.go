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
	id      string // identifies it
	field   string
	text    string
	example example
	choices []choice
	// isAboutRole is set if the field has no role, and the first choice leaves it so.
	isAboutRole bool
}

// A choice is one answer to a question.
type choice struct {
	text string
	// Mapping selects the choice. With it, the question does not come up.
	Mapping
	support support
	// mayNotFit is set if the choice is wrong where the records or the models do not accept it.
	mayNotFit bool
	// isRefuted reports whether the history of this choice shows that it is unsupported after all. It may be nil.
	isRefuted func(first, this *histories.History) bool
}

// support says how well the values in a file bear out a choice. If a supported choice changes the answer,
// the file is refused. If an unsupported one does, the answer stands, and states its assumption.
type support uint8

const (
	supported support = iota
	// excuse is supported if the first choice does not pass. Otherwise that pass rules it out.
	excuse
	// weakExcuse is like excuse, but a pass only makes it unsupported.
	weakExcuse
	// unlikelyExcuse is unsupported if the first choice does not pass. Otherwise that pass rules it out.
	unlikelyExcuse
	unsupported
)

// isOpen reports whether the values may support a second choice.
func (q *question) isOpen() bool {
	return slices.ContainsFunc(q.choices[1:], func(c choice) bool { return c.support < unlikelyExcuse })
}

func openQuestions(all []*question) []*question {
	return slices.DeleteFunc(slices.Clone(all), func(q *question) bool { return !q.isOpen() })
}

// An example is a record that a message shows.
type example struct {
	file   string
	line   int
	fields []histories.Field
}

// maxExampleFields limits the fields of an example. The survey keeps several examples for each field.
const maxExampleFields = 30

func (e example) String() string {
	const maxValueLength = 60
	var parts []string
	for _, f := range e.fields[:min(len(e.fields), maxExampleFields)] {
		parts = append(parts, fmt.Sprintf("%s=%.*s", f.Name, maxValueLength, f.Value.EDN()))
	}
	return strings.Join(parts, " ")
}

// maxQuestions limits the open questions about one history, and likewise the others. Far fewer open
// ones already give too many readings.
const maxQuestions = 20

// hasQuestion reports whether a question need not be asked again.
func (r *reading) hasQuestion(about string) bool {
	return slices.ContainsFunc(r.questions, func(q *question) bool { return q.id == about })
}

func (r *reading) addQuestion(q *question) {
	alike := len(openQuestions(r.questions))
	if !q.isOpen() {
		alike = len(r.questions) - alike
	}
	if alike < maxQuestions && !r.hasQuestion(q.id) {
		r.questions = append(r.questions, q)
	}
}
