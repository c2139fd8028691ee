package suspects

import (
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/infer/survey"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// Evidence is what a pass has learned about the fields of all files. It shows which further roles they may have.
type Evidence struct {
	Given         mapping.Mapping
	InitialValue  histories.Value
	NeedsSessions bool // a verdict may depend on which client asked and which node answered

	FormatName     string
	AreValuesKeyed bool // values are [key value]
	HasKeys        bool // a field has the key
	Intervals      bool // records are whole operations
	Explicit       bool // records are events whose type says the outcome
	OwnNames       bool // and their fields have our names
	Anonymous      bool // operations do not say whose they are
	Indexed        bool // the file numbers its events

	SuppliesAmount bool // some increment has no amount

	// FieldOfRole has the first field of each role.
	FieldOfRole     map[string]string
	Inputs, Answers []string // the objects with the request, and with the answer
	Outputs         []string // the fields with results
	ValueFields     []string
	Ignored         []string // see Mapping.Ignore
	PathOrKey       string   // see layout.PlaceOrKey

	Survey     *survey.Survey
	Idle       []*IdleField
	IdleByName map[string]*IdleField
}

// IdleField is a field without a role.
type IdleField struct {
	Name      string
	hint      lexicon.Hint
	IsIgnored bool // by the mapping
	HasWords  bool // the mapping says what its values mean for the outcome
	IsEntry   bool // of an object that has no role either
}

// IdleField returns what is known about a field without a role, and lists it if it is new.
func (ev *Evidence) IdleField(name string) *IdleField {
	idle := ev.IdleByName[name]
	if idle == nil {
		idle = &IdleField{Name: name, hint: lexicon.HintOf(vocab.LastPart(name)), IsIgnored: mapping.HasRelation(ev.Ignored, name, mapping.Same|mapping.Within), HasWords: ev.Given.HasWordsFor(name)}
		if len(ev.Idle) < layout.MaxFieldNames {
			ev.IdleByName[name] = idle
			ev.Idle = append(ev.Idle, idle)
		}
	}
	return idle
}

// maxWatchedObjectSize is the size of an object without a role up to which its entries are counted too.
const maxWatchedObjectSize = 500

// SurveyIdle counts a field that has no role. value is the operation's own value.
func (ev *Evidence) SurveyIdle(g *survey.Group, f histories.Field, value histories.Value, record survey.Tally, show func() mapping.Example) {
	idle := ev.IdleField(f.Name)
	if idle.IsIgnored || (idle.hint == lexicon.Result && f.Value == value) {
		return
	}
	counted := record
	if f.Value == value {
		counted.Echoes = 1
	}
	ev.Survey.CountField(g, &f, counted, show)
	if cell.IsMap(f.Value) && len(f.Value.EDN()) < maxWatchedObjectSize {
		for _, entry := range split.WithEntries(nil, f) {
			if !entry.Value.IsNil() {
				ev.IdleField(entry.Name).IsEntry = true
				ev.SurveyIdle(g, entry, value, record, show)
			}
		}
	}
}

// IsJepsen reports whether the files are in Jepsen's format, whose events may have any further fields.
func (ev *Evidence) IsJepsen() bool {
	return ev.OwnNames && (ev.FormatName == histories.EDN.String() || ev.FormatName == histories.Text.String())
}
