package convert

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/infer/timing"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

// mappingFile returns the text of a mapping that says what was detected. It settles no open question.
func (r *reading) mappingFile(got Result) ([]byte, error) {
	detected := r.detectedMapping()
	detected.Words = mapping.WithoutSecrets(detected.Words)
	open := mapping.OpenQuestions(r.questions)
	// A role that is given is taken more literally than one that is detected. For example, a field
	// that is sometimes a word and sometimes an object is then always the whole result. So the mapping
	// is tried out, and leaves to detection what it cannot say.
	for _, role := range []string{"output", "outcome", "value", "f", "key", ""} {
		again, err := got.Again(detected, WholeFiles)
		if err == nil && len(mapping.OpenQuestions(again.Questions)) <= len(open) && sameOperations(got.History, again.History) {
			break
		}
		delete(detected.Fields, role)
		if role == "" {
			detected = mapping.Mapping{}
		}
	}
	var text bytes.Buffer
	text.WriteString("# For stalemate check --mapping. What this file does not say is detected.\n")
	if all := detected.With(r.Mapping); all.IsSet() || all.TimeUnit != "" || len(all.IgnoreFiles)+len(all.Patterns) > 0 { // no line can follow {}
		encoder := yaml.NewEncoder(&text)
		encoder.SetIndent(2)
		if err := encoder.Encode(all); err != nil {
			return nil, err
		}
	}
	for _, p := range r.unexplainedParts() {
		open = append(open, p.question())
	}
	for _, q := range open {
		fmt.Fprintf(&text, "\n# Open: %s. Remove the # below one choice.\n", oneLine(secrets.Hide(q.Text)))
		for _, c := range q.Choices {
			if got.canBeReadWith(c) {
				writeAsComment(c, &text)
			}
		}
	}
	return text.Bytes(), nil
}

// canBeReadWith reports whether the first records leave a choice possible.
func (r Result) canBeReadWith(c mapping.Choice) bool {
	if !c.MayNotFit {
		return true
	}
	_, err := r.Again(c.Mapping, SampleSize)
	return err == nil
}

// detectedMapping returns the roles, functions and words that were detected, except where a question is open.
func (r *reading) detectedMapping() mapping.Mapping {
	seen := r.observer
	m := mapping.Mapping{Fields: map[string]string{}, Functions: map[string]string{}, Words: map[string]string{}, Returns: map[string]string{}}
	// For a flat log, the observer has seen only the records that package flatlog made. A saved mapping must name the
	// fields that the user wrote.
	if t := r.translation; t != nil {
		m = m.With(t.Inferred)
		maps.DeleteFunc(m.Fields, func(role, names string) bool { return r.isOpen(role, strings.Split(names, "|")) })
		maps.DeleteFunc(m.Functions, func(word, _ string) bool { return r.hasOpenQuestion("word " + word) })
		maps.DeleteFunc(m.Words, func(word, _ string) bool { return r.hasOpenQuestion(word) })
		seen = &observer{unit: seen.unit}
	}
	for role, names := range seen.roles {
		if !r.isOpen(role, names) {
			m.Fields[role] = strings.Join(names, " | ")
		}
	}
	for name, meant := range seen.functions {
		if name != meant {
			m.Functions[name] = meant
		}
	}
	for name, meant := range seen.kinds {
		if vocab.Meanings[name] != vocab.Meanings[meant] && !r.Intervals && vocab.UsualWords[vocab.Fold(name)] != 0 {
			m.Words[name] = meant
		}
	}
	for key, meant := range r.unexplained.Words {
		if !r.hasOpenQuestion(key) {
			m.Words[key] = meant
		}
	}
	for function, how := range r.unexplained.Returns {
		if !r.questions.Has("returns " + function) {
			m.Returns[function] = how
		}
	}
	for _, name := range slices.Concat(r.idleNames(), r.idleMembers()) {
		if !r.isOpen("", []string{name}) && !slices.Contains(r.Ignore, name) {
			m.Ignore = append(m.Ignore, name)
		}
	}
	if unit := max(seen.unit, r.Unit); (unit > time.Nanosecond || r.Unit != 0) && !r.questions.Has("unit") && r.timings.GuessedUnit == 0 {
		m.TimeUnit = vocab.UnitSymbols[unit]
	}
	if !r.questions.Has("unit") && r.Strict && r.timings.GuessedUnit == 0 {
		m.TimeUnit = cmp.Or(m.TimeUnit, r.unexplained.TimeUnit)
	}
	if !r.hasOpenQuestion(timing.AboutTiming) && !r.hasOpenQuestion(aboutOneSidedTimes) {
		m = m.With(r.timings.Guessed)
		if len(r.timings.Guessed.Fields) > 0 { // the field is then the call or the return
			delete(m.Fields, "time")
		}
	}
	return m
}

func (r *reading) hasOpenQuestion(id string) bool {
	return mapping.QuestionList(mapping.OpenQuestions(r.questions)).Has(id)
}

// isOpen reports whether a question is about a role, or about one of some fields.
func (r *reading) isOpen(role string, fields []string) bool {
	return slices.ContainsFunc(mapping.OpenQuestions(r.questions), func(q *mapping.Question) bool {
		return mapping.HasRelation(fields, q.Field, mapping.Same|mapping.Within) || slices.ContainsFunc(q.Choices, func(c mapping.Choice) bool { return c.Fields[role] != "" })
	})
}

// sameOperations reports whether two histories have the same operations.
func sameOperations(a, b *histories.History) bool {
	if !slices.Equal(a.Functions, b.Functions) || !slices.Equal(a.Keys, b.Keys) {
		return false
	}
	return slices.EqualFunc(a.Operations, b.Operations, func(x, y histories.Operation) bool {
		sameValues := a.Data.Unpack(x.Argument) == b.Data.Unpack(y.Argument) && a.Data.Unpack(x.Result) == b.Data.Unpack(y.Result)
		y.Argument = x.Argument
		y.Result = x.Result
		return sameValues && x == y
	})
}

// writeAsComment writes a choice so that it takes effect once the # before its entries is removed.
func writeAsComment(c mapping.Choice, text *bytes.Buffer) {
	lines := c.FlowYAML()
	if len(lines) == 0 {
		fmt.Fprintf(text, "# If %s, set %s.\n", oneLine(c.Text), oneLine(c.FormatFlags()))
		return
	}
	fmt.Fprintf(text, "# If %s:\n#%s\n", oneLine(c.Text), strings.Join(lines, "\n#"))
}

// oneLine keeps the names of a file's fields from ending a comment, and from adding characters that YAML forbids.
func oneLine(text string) string {
	return strings.Join(strings.FieldsFunc(strings.ToValidUTF8(text, "?"), func(r rune) bool { return r == ' ' || !strconv.IsPrint(r) }), " ")
}
