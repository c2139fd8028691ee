package convert

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

// A flag that has no effect is probably misspelt, and the user would trust an answer that ignores it.

// A flagOfMapping is a flag that consists of entries.
type flagOfMapping struct {
	name      string
	entries   func(mapping.Mapping) []string
	hasEffect func(r *reading, entry string) bool
}

var flagsOfMapping = []flagOfMapping{
	{"function", func(m mapping.Mapping) []string { return slices.Sorted(maps.Keys(m.Functions)) }, (*reading).hasFunctionWord},
	{"word", func(m mapping.Mapping) []string { return slices.Sorted(maps.Keys(m.Words)) }, (*reading).hasWord},
	{"returns", func(m mapping.Mapping) []string { return slices.Sorted(maps.Keys(m.Returns)) }, (*reading).hasFunction},
	{"ignore", func(m mapping.Mapping) []string { return m.Ignore }, (*reading).hasField},
	{"skip", func(m mapping.Mapping) []string { return m.Skip }, (*reading).hasField},
	{"offset-reset", func(m mapping.Mapping) []string { return strings.Fields(string(m.OffsetReset)) }, func(r *reading, _ string) bool { return r.plan.Kind == vocab.Messages }},
	{"leader-per", func(m mapping.Mapping) []string { return strings.Fields(string(m.LeaderPer)) }, func(r *reading, _ string) bool { return tellsRoles(r.plan) || r.plan.Kind >= vocab.Locks }},
	{"duration-unit", func(m mapping.Mapping) []string { return strings.Fields(m.DurationUnit) }, func(r *reading, _ string) bool { return r.plan.Has(vocab.Duration) || r.plan.Has(vocab.Lease) }},
}

// checkFlags refuses a flag none of whose entries has an effect, and notes all other entries without one.
func (r *reading) checkFlags() error {
	for _, flag := range flagsOfMapping {
		given := flag.entries(r.options.Mapping)
		idle := xslices.Filter(given, func(entry string) bool { return !flag.hasEffect(r, entry) })
		text := fmt.Sprintf("nothing in the input matches --%s %s", flag.name, secrets.Hide(strings.Join(idle, ",")))
		switch isFromFile := len(flag.entries(r.options.fromFile)) > 0; {
		case len(idle) == 0:
		case isFromFile:
			r.account.Describe("%s", text)
		case len(idle) < len(given):
			r.account.Note("%s", text)
		default:
			return &histories.InputError{File: r.records.table.Files[0], Message: text + ", so the flag has no effect; correct or remove it, or see --explain-input"}
		}
	}
	return nil
}

func (r *reading) hasField(pattern string) bool {
	isMember := func(m histories.Field) bool { return mapping.RelationOf(pattern, m.Name) != 0 }
	return len(r.records.table.Find(pattern)) > 0 || slices.ContainsFunc(r.records.members, isMember)
}

func (r *reading) hasFunction(name string) bool {
	meant := vocab.FunctionOf(vocab.Requests, name)
	return slices.Contains(r.history.Functions, meant) || slices.ContainsFunc(r.plan.Requests, func(request plan.Request) bool {
		return request.Word == name || request.Name == name || request.Name == meant
	})
}

func (r *reading) hasFunctionWord(word string) bool {
	return r.hasFunction(word) || r.hasValue(r.plan.Fields[vocab.Function], word) || word == vocab.EarlierRun
}

// hasWord reports whether the files have a word of --word, which may be scoped.
func (r *reading) hasWord(scoped string) bool {
	for word, isScoped := scoped, true; isScoped; _, word, isScoped = strings.Cut(word, ":") {
		if word == mapping.AnyWord || word == "" || r.hasValue(r.records.table.Columns, word) {
			return true
		}
	}
	return scoped == vocab.NoOffset || scoped == vocab.Undelivered
}

// hasValue reports whether one of some columns has a word among its first different values.
func (r *reading) hasValue(columns []*table.Column, word string) bool {
	const maxValues = 1000
	isWord := func(v histories.Value) bool { return secrets.Hide(cell.Word(v)) == secrets.Hide(word) }
	return slices.ContainsFunc(columns, func(c *table.Column) bool { return slices.ContainsFunc(c.Distinct(maxValues), isWord) })
}
