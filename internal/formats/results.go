package formats

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
)

// A read without a value found nothing, which is often legal. So a result in a field that is
// ignored could let a history pass.

// extras is what the additional fields of clients' events show.
type extras struct {
	// alone has the first line in which a field stands in a result without a value. beside has
	// the fields that also stand in requests, or next to a value.
	alone  map[string]int
	beside map[string]bool
	final  map[int32]bool // positions of the events with :final? true
}

// answers reports whether the ok of a function has a result.
func answers(f string) bool {
	return slices.Contains([]string{"read", "get", "dequeue", "pop", "drain", "generate", "txn", "poll"}, f)
}

func (x *extras) see(e *histories.Event, position, line int) {
	if x.alone == nil {
		x.alone, x.beside, x.final = map[string]int{}, map[string]bool{}, map[int32]bool{}
	}
	if !e.Process.IsClient() || !answers(e.F) {
		return
	}
	for _, f := range e.Extra {
		switch {
		case f.Name == "final?" && f.Value == yes:
			x.final[int32(position)] = true
		case f.Value.IsNil() || f.Name == "error" || e.Type > histories.OK:
		case e.Type == histories.Invoke || !e.Value.IsNil():
			x.beside[f.Name] = true
		default:
			x.alone[f.Name] = cmp.Or(x.alone[f.Name], line)
		}
	}
}

// suspects returns the fields that stand only where a value is missing.
func (x *extras) suspects() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(x.alone)), func(name string) bool { return x.beside[name] })
}

// takeResults moves results to the value from the field that the options name, or from one
// with a name such as result.
func (r *reading) takeResults(items []item) {
	var x extras
	for i := range items {
		x.see(&items[i].Event, i, items[i].line)
	}
	name := cmp.Or(r.Fields["output"], r.find("output", x.suspects()))
	if name == "" {
		return
	}
	for i := range items {
		it := &items[i]
		n := slices.IndexFunc(it.Extra, func(f histories.Field) bool { return strings.EqualFold(f.Name, name) && !f.Value.IsNil() })
		if n >= 0 && it.Type == histories.OK && !writes(it.F) && (it.F != "cas" || types[fold(word(it.Extra[n].Value))] != histories.OK) {
			it.Value = it.Extra[n].Value
			it.Extra = slices.Delete(it.Extra, n, n+1)
			r.change("results are in the field %s", name)
		}
	}
}

// checkResults returns an error if results seem to be in a field that was ignored.
func (r *reading) checkResults(h *histories.History) error {
	names := r.extras.suspects()
	if len(names) == 0 || r.Fields["output"] != "" || r.Fields["value"] == "value" {
		return nil
	}
	name := r.find("output", names)
	if name == "" && slices.ContainsFunc(h.Operations, func(op histories.Operation) bool { return op.Result != 0 && op.F != histories.CAS }) {
		r.note("reads without a value count as having found nothing, though only they have %s; if that is their result, set --field output=NAME", some(names))
		return nil
	}
	name = cmp.Or(name, names[0])
	return &histories.InputError{Line: r.extras.alone[name], Message: fmt.Sprintf(
		"expected the result in the field value, found only %s; set --field output=%s, or --field value=value if the reads found nothing", some(names), name)}
}
