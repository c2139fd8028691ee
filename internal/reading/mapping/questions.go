package mapping

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

// This file defines how the reader records an ambiguity in a history file, so that no answer rests
// on a guess. For example, some clients write 0, and a read returns 0. Either 0 is only ever a
// written value, or clients also log 0 for a missing key. The reader records this as a question
// with two choices. Package formats checks the history under each choice, and compares the
// answers (pass, fail or undecided).

// A Question is one ambiguity in the input. stalemate reads the history with the first choice, and
// Result.Confirm then reads it with the other choices to see whether the answer changes.
type Question struct {
	ID      string // the same for every occurrence of this ambiguity
	Field   string // the field that the question is about, if any
	Text    string // describes the ambiguity to the user
	Example Example
	Choices []Choice
	// IsAboutRole is set if the question is whether a field that has no role (such as key or client)
	// should have one. The first choice is then to ignore the field.
	IsAboutRole bool
}

// A Choice is one way to resolve a question.
type Choice struct {
	Text string // describes the choice to the user, after "if"
	// Mapping holds the settings that select this choice. Messages print it as flags. If the history
	// is read with these settings, the question does not come up.
	Mapping
	Support Support
	// MayNotFit says what it means if the history cannot be read or checked with this choice. If it
	// is set, the choice is simply dropped. Otherwise the error counts as a different answer.
	MayNotFit bool
	// IsRefuted compares the history as read with the first choice and as read with this choice. If
	// it returns true, this choice is treated as unsupported. It may be nil.
	IsRefuted func(first, this *histories.History) bool
}

// Support says how plausible the values in a file make a choice, and so what happens if the choice
// changes the answer. For a supported choice, the file is refused until the user selects a choice.
// For an unsupported choice, the first answer stands, and the report states what it assumed. (A
// strict check refuses a pass in that case too.)
type Support uint8

const (
	Supported Support = iota
	// An Excuse is a choice that could only explain a failure, such as "0 also stands for no value".
	// It is supported if the history does not pass with the first choice. If the history passes, the
	// choice is not tried.
	Excuse
	// A WeakExcuse is also supported if the history does not pass with the first choice. If the
	// history passes, the choice is treated as unsupported instead of being dropped.
	WeakExcuse
	// A Doubt is a choice that no evidence in the file can rule out. It is tried only if the history fails with the first
	// choice. Unless it then fails too, the result is undecided, and the text of the question says why.
	Doubt
	// An UnlikelyExcuse is unsupported if the history does not pass with the first choice. If the
	// history passes, the choice is not tried.
	UnlikelyExcuse
	Unsupported
)

// isOpen reports whether a choice other than the first may turn out to be supported. Such a question
// can cause the file to be refused.
func (q *Question) isOpen() bool {
	return slices.ContainsFunc(q.Choices[1:], func(c Choice) bool { return c.Support < UnlikelyExcuse })
}

// IsDoubt reports whether the other choice of a question is a Doubt.
func (q *Question) IsDoubt() bool { return len(q.Choices) == 2 && q.Choices[1].Support == Doubt }

// OpenQuestions returns the questions for which a file may be refused.
func OpenQuestions(all []*Question) []*Question {
	return slices.DeleteFunc(slices.Clone(all), func(q *Question) bool { return !q.isOpen() })
}

// An Example is a record of the input that a message quotes, together with its location. Its fields
// must have passed UsedFields.Quotable.
type Example struct {
	File   string
	Line   int
	Fields []histories.Field
}

// MaxExampleFields limits how many fields of a record an example has. This bounds memory, because
// the survey (the statistics on all records) keeps several examples for each field.
const MaxExampleFields = 30

func (e Example) String() string {
	const maxValueLength = 60
	var parts []string
	for _, f := range e.Fields[:min(len(e.Fields), MaxExampleFields)] {
		text := secrets.Hide(f.Value.EDN())
		if f.Value == omitted {
			text = cell.Word(omitted)
		}
		parts = append(parts, fmt.Sprintf("%s=%.*s", f.Name, maxValueLength, text))
	}
	return strings.Join(parts, " ")
}

// MaxQuestions limits the questions about one history. Open questions and other questions are
// counted separately, so that unlikely questions cannot crowd out open ones. Far fewer open
// questions already give more combinations than maxReadings allows.
const MaxQuestions = 20

// A QuestionList has the questions of one pass over the files.
type QuestionList []*Question

// Has reports whether the list has the question with an id.
func (all QuestionList) Has(id string) bool {
	return slices.ContainsFunc(all, func(q *Question) bool { return q.ID == id })
}

// Add records a question, unless it is a duplicate or MaxQuestions is reached.
func (all *QuestionList) Add(q *Question) {
	alike := len(OpenQuestions(*all))
	if !q.isOpen() {
		alike = len(*all) - alike
	}
	if alike < MaxQuestions && !all.Has(q.ID) {
		*all = append(*all, q)
	}
}

// WithRole returns the choice in which some fields have a role.
func WithRole(text, role string, fields ...string) Choice {
	return Choice{Text: text, MayNotFit: true, Mapping: Mapping{Fields: map[string]string{role: strings.Join(fields, "|")}}}
}
