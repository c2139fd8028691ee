package mapping

import "strings"

// A Question is something that a file leaves open. For example, a time beside a duration may be the start or the end.
// The history is read with the first choice. Package formats then checks it with the others, and asks the user only if
// the answers differ.
type Question struct {
	ID string
	// Text describes the question, as in "it is not clear what the field size means".
	Text string
	// Field is the field that the question is about, if any.
	Field string
	// Row is a row of the table that shows the question.
	Row     int
	Choices []Choice
	// NeedsUser is set if the history cannot be read without an answer. The flags of the choices may then have words in
	// capitals, which the user replaces.
	NeedsUser bool
	// IsProposal is set if the user probably only has to confirm the first choice. The other questions then assume it.
	IsProposal bool
	// IsAboutLines is set if the function of some lines is open. A failure then stands only if no other
	// choice removes one of its findings.
	IsAboutLines bool
}

// AnyFunction stands in a choice for the function that the user is to name.
const AnyFunction = "FUNCTION"

// A Choice is one way to resolve a question.
type Choice struct {
	// Text describes the choice to the user, after "if".
	Text string
	// Mapping selects the choice, so that the question does not come up again. Messages print it as flags.
	Mapping
	Support Support
}

// Support says when another answer for a choice counts.
type Support uint8

const (
	// Plausible choices count whatever their answer is.
	Plausible Support = iota
	// A Weaker choice demands less than the first one. It is like Plausible, but is not tried if the history passes.
	Weaker
	// A Possible choice counts only if the history passes or fails with it.
	Possible
	// An Excuse could only explain a failure. It is tried if the history does not pass, and counts if it then does.
	Excuse
	// A Doubt is a choice that no evidence in the file can rule out. It is tried only if the history fails. Unless it
	// then fails too, the result is undecided, and the text of the question says why.
	Doubt
)

// IsDoubt reports whether the other choice of a question is a Doubt.
func (q *Question) IsDoubt() bool { return len(q.Choices) == 2 && q.Choices[1].Support == Doubt }

// WithRole returns the mapping in which some fields have a role.
func WithRole(role string, fields ...string) Mapping {
	return Mapping{Fields: map[string]string{role: strings.Join(fields, "|")}}
}

// WithFunction returns the mapping in which a word stands for a function.
func WithFunction(word, function string) Mapping {
	return Mapping{Functions: map[string]string{word: function}}
}

// WithWord returns the mapping in which a word, which may be scoped, has a meaning.
func WithWord(word, meaning string) Mapping { return Mapping{Words: map[string]string{word: meaning}} }

// Ignoring returns the mapping in which some fields do not matter.
func Ignoring(fields ...string) Mapping { return Mapping{Ignore: fields} }
