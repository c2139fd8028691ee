package convert

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

// mappingFile returns the text of a mapping that says what was given and what was inferred. It settles no open question.
func (in *input) mappingFile(r *reading) ([]byte, error) {
	m := in.reproducibleMapping(r)
	m.Words = mapping.WithoutSecrets(m.Words)
	var entries bytes.Buffer
	encoder := yaml.NewEncoder(&entries)
	encoder.SetIndent(2)
	if err := encoder.Encode(m); err != nil {
		return nil, err
	}
	text := bytes.NewBufferString("# For stalemate check --mapping. What this file does not say is detected.\n")
	text.Write(bytes.TrimPrefix(entries.Bytes(), []byte("{}\n"))) // no line could follow that
	for _, q := range slices.Concat(r.account.Questions, r.askAboutIdleParts()) {
		fmt.Fprintf(text, "\n# Open: %s. Remove the # below one choice.\n", oneLine(secrets.Hide(q.Text)))
		for _, c := range q.Choices {
			writeAsComment(c, text)
		}
	}
	return text.Bytes(), nil
}

// reproducibleMapping returns a mapping with which the files give the same history again. A role that is given is taken
// more literally than one that is inferred, so the mapping is tried out, and leaves to inference what it cannot say.
func (in *input) reproducibleMapping(r *reading) mapping.Mapping {
	o := r.options
	given := o.With(mapping.Mapping{ChosenKeyed: o.Keyed, ChosenClockError: o.ClockError})
	if len(in.sources) == 1 && o.ClockError == 0 { // otherwise the order is implied
		given.ChosenOrder = o.Order
	}
	inferred := r.inferredMapping()
	for _, role := range []string{"output", "outcome", "value", "input", "f", "key", "time"} {
		all := inferred.With(given)
		all.Patterns = given.Patterns
		o.Mapping = all
		again, err := in.readTable(o)
		if err == nil && len(again.account.Questions) <= len(r.account.Questions) && sameOperations(r.history, again.history) {
			return all
		}
		delete(inferred.Fields, role)
	}
	return given
}

// inferredMapping returns the roles, functions, words and unused fields of the plan, except where a question is open.
func (r *reading) inferredMapping() mapping.Mapping {
	m := r.account.Guessed.With(r.plan.Mapping)
	m.Skip = nil
	m.IgnoreFiles = nil
	m.Ignore = r.unusedFields()
	for role, field := range r.plan.Fields {
		if len(field) > 0 {
			m.Fields[vocab.Role(role).String()] = field.String()
		}
	}
	for _, q := range r.account.Questions {
		m.Ignore = slices.DeleteFunc(m.Ignore, func(name string) bool { return name == q.Field })
		maps.DeleteFunc(m.Fields, func(_, fields string) bool { return slices.Contains(strings.Split(fields, "|"), q.Field) })
		for _, c := range q.Choices {
			m = m.Without(c.Mapping)
		}
	}
	return m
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
