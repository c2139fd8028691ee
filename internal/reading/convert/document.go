package convert

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// document is what JSON objects have beside their records, as in {"seed": 1, "operations": […]}.
type document struct {
	lists   []string // the members with records
	members []member // the others
}

type member struct {
	histories.Field
	file string
}

func (d *document) addMembers(file string, fields []histories.Field) {
	for _, f := range fields {
		if !slices.ContainsFunc(d.members, func(m member) bool { return m.Name == f.Name }) {
			d.members = append(d.members, member{f, file})
		}
	}
}

// initialNames are the folded names of a member with the initial value of the keys.
var initialNames = []string{"initial", "init", "initialvalue", "initialstate", "startvalue"}

// idleMembers returns the names of the members that have no effect.
func (r *reading) idleMembers() (names []string) {
	for _, m := range r.members {
		if !m.Value.IsNil() && !(vocab.IsCalled(m.Name, initialNames...) && m.Value == r.Initial) {
			names = append(names, m.Name)
		}
	}
	return names
}

func (r *reading) noteMembers() {
	for _, m := range r.members {
		r.names = append(r.names, m.Name)
	}
	if names := r.idleMembers(); len(names) > 0 {
		r.addNote("ignored beside the list %s: %s", r.lists[0], vocab.ListFirstNames(names))
	}
}

// askAboutMembers asks whether a member has further records, or the initial value.
func (r *reading) askAboutMembers() {
	for _, m := range r.members {
		c := mapping.Choice{Text: "it is the initial value of the keys", MayNotFit: true, Mapping: mapping.Mapping{ChosenInitial: m.Value}}
		switch elements, _ := m.Value.Elements(); {
		case m.Value.IsNil() || mapping.HasRelation(r.Ignore, m.Name, mapping.Same):
			continue
		case len(elements) > 0 && r.isRecord(elements[0]):
			c = mapping.Choice{Text: "it has further operations", Mapping: mapping.Mapping{Fields: map[string]string{"list": strings.Join(append(slices.Clip(r.lists), m.Name), "|")}}}
		case !r.Initial.IsNil():
			continue
		case vocab.IsCalled(m.Name, initialNames...):
		case cell.IsNumber(m.Value) && (r.HasSteps() || r.Survey.CountReturns("add").All > 0): // no read of a counter shows where it began
			c.Support = mapping.Unsupported
		default:
			continue
		}
		r.questions.Add(&mapping.Question{
			ID: "member " + m.Name, Field: m.Name, Text: fmt.Sprintf("%s stands beside the list %s", m.Name, r.lists[0]), Example: mapping.Example{File: m.file},
			Choices: []mapping.Choice{{Text: "it does not matter", Mapping: mapping.Mapping{Ignore: []string{m.Name}}}, c},
		})
	}
}

// isRecord reports whether a value has a field in which the records have their function, value or result.
func (r *reading) isRecord(v histories.Value) bool {
	telling := slices.Concat([]string{r.functionField}, r.ValueFields, r.Outputs)
	pairs, _ := v.Pairs()
	return slices.ContainsFunc(pairs, func(p histories.Pair) bool {
		return mapping.HasRelation(telling, cell.Word(p.Key), mapping.Same|mapping.Around)
	})
}
