package formats

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/shell"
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

// askCondition asks whether a field of a write is the value that the write expected. ignore is the
// mapping that says no.
func askCondition(field string, e example, ignore Mapping) *question {
	return &question{
		about: "condition", field: field, example: e, text: fmt.Sprintf("the field %s may be a condition of a write", field),
		choices: []choice{
			{text: "it is no condition", Mapping: ignore},
			{text: "the write is a cas that expected this value", mayNotFit: true, Mapping: Mapping{Fields: map[string]string{"condition": field}}},
		},
	}
}

// flags returns the flags that say the same as a mapping, as a shell needs them.
func (m Mapping) flags() string {
	var all []string
	add := func(flag string, values []string) {
		if len(values) > 0 {
			all = append(all, "--"+flag, shell.Word(strings.Join(values, ",")))
		}
	}
	add("field", pairs(m.Fields))
	add("function", pairs(m.Functions))
	add("word", pairs(m.Words))
	add("returns", pairs(m.Returns))
	add("ignore", listed(m.Ignore))
	add("skip", listed(m.Skip))
	if m.TimeUnit != "" {
		add("time-unit", []string{m.TimeUnit})
	}
	return strings.Join(all, " ")
}

// fieldFlag returns the flag that gives a role to a field.
func fieldFlag(role, field string) string {
	return Mapping{Fields: map[string]string{role: field}}.flags()
}

var escapeSeparators = strings.NewReplacer(",", `\,`, "=", `\=`).Replace

// pairs returns the entries of a map as ParsePairs reads them.
func pairs(entries map[string]string) (all []string) {
	for _, name := range slices.Sorted(maps.Keys(entries)) {
		all = append(all, escapeSeparators(name)+"="+escapeSeparators(entries[name]))
	}
	return all
}

// listed quotes names as a flag with a list needs them, which is as in CSV.
func listed(names []string) (all []string) {
	for _, name := range names {
		if strings.ContainsAny(name, ",\"\n") {
			name = `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
		}
		all = append(all, name)
	}
	return all
}

// ParsePairs reads a flag of the form a=b,c=d. A backslash makes a comma or an equals sign part of a name.
func ParsePairs(text string) (map[string]string, error) {
	unescape := strings.NewReplacer(`\,`, ",", `\=`, "=").Replace
	all := map[string]string{}
	for more := true; more; {
		var pair string
		pair, text, more = cutUnescaped(text, ',')
		name, value, _ := cutUnescaped(strings.TrimSpace(pair), '=')
		if name == "" || value == "" {
			return nil, fmt.Errorf("expected two names with = between them, found %q", pair)
		}
		all[unescape(name)] = unescape(value)
	}
	return all, nil
}

func cutUnescaped(text string, separator byte) (before, after string, found bool) {
	for i := range len(text) {
		if text[i] == separator && (i == 0 || text[i-1] != '\\') {
			return text[:i], text[i+1:], true
		}
	}
	return text, "", false
}
