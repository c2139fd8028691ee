package formats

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

	"github.com/stalemate-io/stalemate/histories"
)

// mappingFile returns the text of a mapping that says what was detected. It settles no open question.
func (r *reading) mappingFile(got Result) ([]byte, error) {
	detected := r.detectedMapping()
	open := openQuestions(r.questions)
	// A role that is given is taken more literally than one that is detected. For example, a field
	// that is sometimes a word and sometimes an object is then always the whole result. So the mapping
	// is tried out, and leaves to detection what it cannot say.
	for _, role := range []string{"output", "outcome", "value", "f", "key", ""} {
		again, err := got.again(detected, wholeFiles)
		if err == nil && len(openQuestions(again.questions)) <= len(open) && sameOperations(got.History, again.History) {
			break
		}
		delete(detected.Fields, role)
		if role == "" {
			detected = Mapping{}
		}
	}
	var text bytes.Buffer
	text.WriteString("# For stalemate check --mapping. What this file does not say is detected.\n")
	if all := detected.With(r.Mapping); all.IsSet() || all.TimeUnit != "" || len(all.IgnoreFiles) > 0 { // no line can follow {}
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
		fmt.Fprintf(&text, "\n# Open: %s. Remove the # below one choice.\n", oneLine(q.text))
		for _, c := range q.choices {
			if got.canBeReadWith(c) {
				c.writeAsComment(&text)
			}
		}
	}
	return text.Bytes(), nil
}

// canBeReadWith reports whether the first records leave a choice possible.
func (r Result) canBeReadWith(c choice) bool {
	if !c.mayNotFit {
		return true
	}
	_, err := r.again(c.Mapping, sampleSize)
	return err == nil
}

// detectedMapping returns the roles, functions and words that were detected, except where a question is open.
func (r *reading) detectedMapping() Mapping {
	seen := r.observer
	m := Mapping{Fields: map[string]string{}, Functions: map[string]string{}, Words: map[string]string{}, Returns: map[string]string{}}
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
		if meanings[name] != meanings[meant] && !r.intervals && usualWords[foldName(name)] != 0 {
			m.Words[name] = meant
		}
	}
	for key, meant := range r.unexplained.Words {
		if !slices.ContainsFunc(openQuestions(r.questions), func(q *question) bool { return q.id == key }) {
			m.Words[key] = meant
		}
	}
	for function, how := range r.unexplained.Returns {
		if !r.hasQuestion("returns " + function) {
			m.Returns[function] = how
		}
	}
	for _, name := range slices.Concat(r.idleNames(), r.idleMembers()) {
		if !r.isOpen("", []string{name}) && !slices.Contains(r.Ignore, name) {
			m.Ignore = append(m.Ignore, name)
		}
	}
	if unit := max(seen.unit, r.Unit); (unit > time.Nanosecond || r.Unit != 0) && !r.hasQuestion("unit") && r.guessedUnit == 0 {
		m.TimeUnit = unitSymbols[unit]
	}
	if !r.hasQuestion("unit") && r.Strict && r.guessedUnit == 0 {
		m.TimeUnit = cmp.Or(m.TimeUnit, r.unexplained.TimeUnit)
	}
	if !slices.ContainsFunc(openQuestions(r.questions), func(q *question) bool { return q.id == aboutTiming }) {
		m = m.With(r.guessedTiming)
		if len(r.guessedTiming.Fields) > 0 { // the field is then the call or the return
			delete(m.Fields, "time")
		}
	}
	return m
}

// isOpen reports whether a question is about a role, or about one of some fields.
func (r *reading) isOpen(role string, fields []string) bool {
	return slices.ContainsFunc(openQuestions(r.questions), func(q *question) bool {
		return hasRelation(fields, q.field, same|within) || slices.ContainsFunc(q.choices, func(c choice) bool { return c.Fields[role] != "" })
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
func (c choice) writeAsComment(text *bytes.Buffer) {
	lines := c.flowYAML()
	if len(lines) == 0 {
		fmt.Fprintf(text, "# If %s, set %s.\n", oneLine(c.text), oneLine(c.formatFlags()))
		return
	}
	fmt.Fprintf(text, "# If %s:\n#%s\n", oneLine(c.text), strings.Join(lines, "\n#"))
}

// flowYAML returns a choice as lines of a mapping file. There are none if only a flag selects it.
func (m Mapping) flowYAML() (lines []string) {
	for _, part := range []struct {
		name    string
		entries map[string]string
	}{{"field", m.Fields}, {"function", m.Functions}, {"word", m.Words}, {"returns", m.Returns}} {
		var entries []string
		for _, key := range slices.Sorted(maps.Keys(part.entries)) {
			entries = append(entries, strconv.Quote(key)+": "+strconv.Quote(part.entries[key]))
		}
		if len(entries) > 0 {
			lines = append(lines, part.name+": {"+strings.Join(entries, ", ")+"}")
		}
	}
	var ignored []string
	for _, name := range m.Ignore {
		ignored = append(ignored, strconv.Quote(name))
	}
	if len(ignored) > 0 {
		lines = append(lines, "ignore: ["+strings.Join(ignored, ", ")+"]")
	}
	if m.TimeUnit != "" {
		lines = append(lines, "time-unit: "+m.TimeUnit)
	}
	if m.DurationUnit != "" {
		lines = append(lines, "duration-unit: "+m.DurationUnit)
	}
	if m.LeaderPer != "" {
		lines = append(lines, "leader-per: "+string(m.LeaderPer))
	}
	return lines
}

// oneLine keeps the names of a file's fields from ending a comment, and from adding characters that YAML forbids.
func oneLine(text string) string {
	return strings.Join(strings.FieldsFunc(strings.ToValidUTF8(text, "?"), func(r rune) bool { return r == ' ' || !strconv.IsPrint(r) }), " ")
}
