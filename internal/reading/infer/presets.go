package infer

import (
	_ "embed"
	"slices"
	"strings"
	"sync"

	"go.yaml.in/yaml/v3"

	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// A preset is the mapping for what a known program saves.
type preset struct {
	Name            string
	mapping.Mapping `yaml:",inline"`
	// Signs are fields that its records have.
	Signs []string
	// Unread lists fields that mark reads which no model describes, and Unfit the same for changes.
	Unread, Unfit []string
	// Several lists fields that mark reads of several keys, and Each is the list of what they found.
	Several []string
	Each    string
}

//go:embed presets.yaml
var presetsYAML []byte

var presets = sync.OnceValue(func() (all []preset) {
	if err := yaml.Unmarshal(presetsYAML, &all); err != nil {
		panic(err)
	}
	return all
})

// presetFor returns the preset whose signs a table has, or the zero one.
func presetFor(t *table.Table) preset {
	if !slices.ContainsFunc(t.Columns, func(c *table.Column) bool { return c.HasObjects }) {
		return preset{} // which spares a flat file the parsing of the presets
	}
	names := t.Names()
	isMissing := func(sign string) bool { return !slices.Contains(names, sign) }
	for _, known := range presets() {
		if !slices.ContainsFunc(known.Signs, isMissing) {
			return known
		}
	}
	return preset{}
}

// leaveOutMarked removes the requests that --skip names, and refuses a known program's requests if no model
// describes them.
func (known preset) leaveOutMarked(p *plan.Plan, _ mapping.Mapping, a *plan.Account) error {
	skipped := findAll(p.Table, p.Skip)
	unfit := findAll(p.Table, known.Unfit)
	unread := findAll(p.Table, known.Unread)
	several := findAll(p.Table, known.Several)
	kept := p.Requests[:0]
	for _, r := range p.Requests {
		readsSeveral := markOf(r, several) != ""
		switch {
		case markOf(r, skipped) != "":
			a.LeaveOut("operations with "+markOf(r, skipped), linesOf(r))
		case markOf(r, unfit) != "":
			return p.Table.Errorf(int(r.Call), "expected a change of one key, found one with %s, which no model describes", markOf(r, unfit))
		case markOf(r, unread) != "", readsSeveral && p.Fields[vocab.Each] == nil:
			return p.Table.Errorf(int(r.Call), "expected a read of one key's latest value, found one with %s; to leave out reads of the past, "+
				"and to check of ranges only the keys that they found, set --skip %s --field each=%s",
				markOf(r, slices.Concat(unread, several)), strings.Join(known.Unread, ","), known.Each)
		case readsSeveral && p.Get(r, vocab.Output).IsNil():
			a.LeaveOut("reads of several keys that found none", linesOf(r))
		default:
			kept = append(kept, r)
		}
	}
	p.Requests = kept
	if p.Has(vocab.Each) {
		a.Note("a read of several keys counts as a read of each key that it found; missing keys are not noticed")
	}
	return nil
}

// markOf returns the name of the first column that is set in the call of a request, or "".
func markOf(r plan.Request, marks table.Field) string {
	if v, i := marks.Find(int(r.Call)); cell.IsFilled(v) {
		return marks[i].Name
	}
	return ""
}

func linesOf(r plan.Request) int {
	if r.Return > r.Call {
		return 2
	}
	return 1
}
