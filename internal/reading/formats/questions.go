package formats

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
)

// This file defines how the reader records an ambiguity in a history file, so that no answer rests
// on a guess. For example, some clients write 0, and a read returns 0. Either 0 is only ever a
// written value, or clients also log 0 for a missing key. The reader records this as a question
// with two choices. readings.go checks the history under each choice, and compares the
// answers (pass, fail or undecided).

// A question is one ambiguity in the input. stalemate reads the history with the first choice, and
// Result.Confirm then reads it with the other choices to see whether the answer changes.
type question struct {
	id      string // the same for every occurrence of this ambiguity
	field   string // the field that the question is about, if any
	text    string // describes the ambiguity to the user
	example example
	choices []choice
	// isAboutRole is set if the question is whether a field that has no role (such as key or client)
	// should have one. The first choice is then to ignore the field.
	isAboutRole bool
}

// A choice is one way to resolve a question.
type choice struct {
	text string // describes the choice to the user, after "if"
	// Mapping holds the settings that select this choice. Messages print it as flags. If the history
	// is read with these settings, the question does not come up.
	Mapping
	support support
	// mayNotFit says what it means if the history cannot be read or checked with this choice. If it
	// is set, the choice is simply dropped. Otherwise the error counts as a different answer.
	mayNotFit bool
	// isRefuted compares the history as read with the first choice and as read with this choice. If
	// it returns true, this choice is treated as unsupported. It may be nil.
	isRefuted func(first, this *histories.History) bool
}

// support says how plausible the values in a file make a choice, and so what happens if the choice
// changes the answer. For a supported choice, the file is refused until the user selects a choice.
// For an unsupported choice, the first answer stands, and the report states what it assumed. (A
// strict check refuses a pass in that case too.)
type support uint8

const (
	supported support = iota
	// An excuse is a choice that could only explain a failure, such as "0 also stands for no value".
	// It is supported if the history does not pass with the first choice. If the history passes, the
	// choice is not tried.
	excuse
	// A weakExcuse is also supported if the history does not pass with the first choice. If the
	// history passes, the choice is treated as unsupported instead of being dropped.
	weakExcuse
	// An unlikelyExcuse is unsupported if the history does not pass with the first choice. If the
	// history passes, the choice is not tried.
	unlikelyExcuse
	unsupported
)

// isOpen reports whether a choice other than the first may turn out to be supported. Such a question
// can cause the file to be refused.
func (q *question) isOpen() bool {
	return slices.ContainsFunc(q.choices[1:], func(c choice) bool { return c.support < unlikelyExcuse })
}

func openQuestions(all []*question) []*question {
	return slices.DeleteFunc(slices.Clone(all), func(q *question) bool { return !q.isOpen() })
}

// An example is a record of the input that a message quotes, together with its location.
type example struct {
	file   string
	line   int
	fields []histories.Field
}

// maxExampleFields limits how many fields of a record an example has. This bounds memory, because
// the survey (the statistics on all records) keeps several examples for each field.
const maxExampleFields = 30

func (e example) String() string {
	const maxValueLength = 60
	var parts []string
	for _, f := range e.fields[:min(len(e.fields), maxExampleFields)] {
		parts = append(parts, fmt.Sprintf("%s=%.*s", f.Name, maxValueLength, f.Value.EDN()))
	}
	return strings.Join(parts, " ")
}

// maxQuestions limits the questions about one history. Open questions and other questions are
// counted separately, so that unlikely questions cannot crowd out open ones. Far fewer open
// questions already give more combinations than maxReadings allows.
const maxQuestions = 20

// hasQuestion reports whether this pass over the files has already added the question with an id.
func (r *reading) hasQuestion(about string) bool {
	return slices.ContainsFunc(r.questions, func(q *question) bool { return q.id == about })
}

// addQuestion records a question, unless it is a duplicate or maxQuestions is reached.
func (r *reading) addQuestion(q *question) {
	alike := len(openQuestions(r.questions))
	if !q.isOpen() {
		alike = len(r.questions) - alike
	}
	if alike < maxQuestions && !r.hasQuestion(q.id) {
		r.questions = append(r.questions, q)
	}
}
