package formats

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
)

// document is what a JSON object has beside its records, as in {"seed": 1, "operations": […]}.
type document struct {
	lists   []string // the members with records
	members []member // the others
}

type member struct {
	histories.Field // of a list, only the first element is kept
	file            string
}

// initialNames are the folded names of a member with the initial value of the keys.
var initialNames = []string{"initial", "init", "initialvalue", "initialstate", "startvalue"}

// unwrapDocument makes a scan read the lists of records, if a text begins like {"operations": [{.
func (r *reading) unwrapDocument(t text, o *histories.ScanOptions) {
	isList := func(name string) bool { return r.bestNameForRole("list", []string{name}) != "" }
	d := json.NewDecoder(bytes.NewReader(t.Head()))
	if first, _ := d.Token(); first != json.Delim('{') {
		return
	}
	for d.More() && o.List == "" {
		token, _ := d.Token()
		name, _ := token.(string)
		if isList(name) {
			if next, _ := d.Token(); next != json.Delim('[') {
				return
			}
			o.List = name
			r.lists = append(r.lists, name)
		} else if name == "type" || name == "process" || d.Decode(new(json.RawMessage)) != nil {
			return
		}
	}
	if _, given := r.Fields["list"]; given {
		o.IsList = isList
	}
	o.Member = func(f histories.Field) {
		if isListOfObjects(f.Value) {
			elements, _ := f.Value.Elements()
			f.Value = histories.List(elements[0])
		}
		if len(r.members) < maxColumns && !slices.ContainsFunc(r.members, func(m member) bool { return m.Name == f.Name }) {
			r.members = append(r.members, member{f, t.name})
		}
	}
}

// idleMembers returns the names of the members that have no effect.
func (r *reading) idleMembers() (names []string) {
	for _, m := range r.members {
		if !m.Value.IsNil() && !(isCalled(m.Name, initialNames...) && m.Value == r.Initial) {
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
		r.addNote("ignored beside the list %s: %s", r.lists[0], listFirstNames(names))
	}
}

// askAboutMembers asks whether a member has further records, or the initial value.
func (r *reading) askAboutMembers() {
	for _, m := range r.members {
		c := choice{text: "it is the initial value of the keys", mayNotFit: true, Mapping: Mapping{initial: m.Value}}
		switch elements, _ := m.Value.Elements(); {
		case m.Value.IsNil() || hasRelation(r.Ignore, m.Name, same):
			continue
		case len(elements) > 0 && r.isRecord(elements[0]):
			c = choice{text: "it has further operations", Mapping: Mapping{Fields: map[string]string{"list": strings.Join(append(slices.Clip(r.lists), m.Name), "|")}}}
		case !r.Initial.IsNil():
			continue
		case isCalled(m.Name, initialNames...):
		case isNumber(m.Value) && (r.hasSteps() || r.survey.countReturns("add").all > 0): // no read of a counter shows where it began
			c.support = unsupported
		default:
			continue
		}
		r.addQuestion(&question{
			id: "member " + m.Name, field: m.Name, text: fmt.Sprintf("%s stands beside the list %s", m.Name, r.lists[0]), example: example{file: m.file},
			choices: []choice{{text: "it does not matter", Mapping: Mapping{Ignore: []string{m.Name}}}, c},
		})
	}
}

// isRecord reports whether a value has a field in which the records have their function, value or result.
func (r *reading) isRecord(v histories.Value) bool {
	telling := slices.Concat([]string{r.functionField}, r.valueFields, r.outputs)
	pairs, _ := v.Pairs()
	return slices.ContainsFunc(pairs, func(p histories.Pair) bool { return hasRelation(telling, wordOf(p.Key), same|around) })
}

func isListOfObjects(v histories.Value) bool {
	elements, _ := v.Elements()
	return len(elements) > 0 && isMap(elements[0])
}
