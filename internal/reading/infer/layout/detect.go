package layout

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/split"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

// eventFields finds the fields of events. A file with our own names may use other fields for
// its own purposes, so less is guessed there.
func (l *Layout) eventFields(s *Sample, kind string) error {
	l.Explicit = !s.anyValue(kind, l.hasMeaning(vocab.Returned))
	l.assignRole("type", kind)
	// A mapping that names an entry of an object has opened it. Its other entries wait for halves.
	rest := vocab.FilterNames(s.Names, func(name string) bool { return name != kind && (l.AssignsRoleTo(name) || !s.isEntry(name)) })
	ours := kind == "type" && slices.Contains([]string{"", "process"}, l.BestNameForRole("process", rest))
	for _, role := range EventRoles {
		name := l.BestNameForRole(role, rest)
		switch role {
		case "type":
			continue
		case "value":
			name = cmp.Or(name, l.BestNameForRole("input", rest))
		case "node":
			name = l.BestNameForRole(role, vocab.FilterNames(rest, l.mayBeNodeByName))
		case "f":
			if other := l.BestNameForRole("type", rest); name == "" && vocab.IsCalled(other, "type", "kind") {
				name = other
			}
		}
		if ours && name != role && l.Fields[role] == "" {
			at, _ := cell.ParseStamp(s.Records[0].Get(name), 0)
			if vocab.Fold(name) == role || (role != "f" && role != "key" && role != "value" && (role != "time" || !at.Known)) {
				continue
			}
		}
		l.assignRole(role, name)
	}
	if ours && l.Explicit && !l.IsRoleGiven("input") && !s.anyValue(l.FirstField("f"), cell.IsMap) {
		return nil
	}
	l.Changed = true
	if id := l.BestNameForRole("id", rest); l.idsPairCallsWithReturns(s, kind, id) {
		l.assignRole("id", id)
	}
	if number := (mapping.Mapping{}).BestNameForRole("f", rest); l.FirstField("id") == "" && !l.AssignsRoleTo(number) && l.numbersCalls(s, kind, number) {
		l.assignRole("id", number)
		l.assignRole("f")
	}
	if l.FirstField("id")+l.FirstField("process") == "" && !l.IsRoleGiven("id") { // a client or an id may have any name
		pairing := vocab.FilterNames(rest, func(name string) bool { return l.isFree(name) && l.idsPairCallsWithReturns(s, kind, name) })
		l.assignRole("id", cmp.Or(vocab.FilterNames(pairing, func(name string) bool { return len(s.ValuesOf(name)) > 1 })...))
	}
	// Porcupine has the request and the answer in one field. With the function beside it, that is a value.
	value := cmp.Or(mapping.Mapping{}.BestNameForRole("value", vocab.FilterNames(rest, func(name string) bool { return !s.isEntry(name) })), l.FirstField("value"))
	if value == "" && (l.FirstField("f") == "" || strings.Contains(l.FirstField("f"), ".")) {
		value = cmp.Or(vocab.FilterNames(rest, func(name string) bool { return vocab.IsCalled(name, vocab.Contents...) && s.anyValue(name, cell.IsMap) })...)
	}
	input := l.BestNameForRole("input", rest)
	output := l.BestNameForRole("output", rest)
	if (l.FirstField("f") == "" || strings.HasPrefix(l.FirstField("f"), value+".")) && s.anyValue(value, cell.IsMap) {
		input = cmp.Or(input, value)
		output = cmp.Or(output, value)
	}
	if l.Explicit && !s.anyValue(input, cell.IsMap) && !s.anyValue(output, cell.IsMap) && !s.anyValue(l.FirstField("f"), cell.IsMap) {
		return nil
	}
	l.openRequestAndResponse(s, input, output)
	var calls, returns []split.Record
	for _, rec := range s.Records {
		if l.MeaningOf(rec.Get(kind)) == vocab.Called {
			calls = append(calls, rec)
		} else {
			returns = append(returns, rec)
		}
	}
	other := func(name string) bool { return name != kind }
	return l.detectRequestAndResponseRoles(s, vocab.FilterNames(split.FieldNames(calls), other), vocab.FilterNames(split.FieldNames(returns), other))
}

// idsPairCallsWithReturns reports whether every return has the id of an open call.
func (l *Layout) idsPairCallsWithReturns(s *Sample, kind, id string) bool {
	open := map[histories.Value]bool{}
	for _, rec := range s.Records[:s.first] {
		v := rec.Get(id)
		call := l.MeaningOf(rec.Get(kind)) == vocab.Called
		if v.IsNil() || open[v] == call {
			return false
		}
		open[v] = call
	}
	return true
}

// numbersCalls reports whether a field pairs calls and returns, and has another number in each call. It is then
// no function, although it is called op.
func (l *Layout) numbersCalls(s *Sample, kind, name string) bool {
	calls := 0
	numbers := map[histories.Value]bool{}
	for _, rec := range s.Records[:s.first] {
		if l.MeaningOf(rec.Get(kind)) == vocab.Called {
			calls++
			numbers[rec.Get(name)] = true
		}
	}
	return len(l.Functions) == 0 && s.allValues(name, cell.IsNumber) && !s.allValues(name, cell.IsFlag) && len(numbers) == calls && l.idsPairCallsWithReturns(s, kind, name)
}

// operationFields finds the fields of whole operations.
func (l *Layout) operationFields(s *Sample) error {
	if patterns, given := l.PatternsForRole("type"); given { // there it is the outcome
		l.Fields["outcome"] = cmp.Or(l.Fields["outcome"], l.Fields["type"])
		l.Of["outcome"] = patterns
		l.Of["type"] = nil
	}
	output := l.BestNameForRole("output", s.Names)
	if l.Fields["output"] != "" {
		output, _, _ = strings.Cut(output, ".")
	}
	l.openRequestAndResponse(s, l.BestNameForRole("input", s.Names), output)
	except := func(parent string) []string {
		return vocab.FilterNames(s.Names, func(name string) bool { return !strings.HasPrefix(name, parent+".") || l.AssignsRoleTo(name) })
	}
	asked := except(l.Output)
	for _, role := range []string{"call", "return"} {
		if !l.hasDurations() {
			l.assignRole(role, l.BestNameForRole(role, asked))
		}
	}
	return l.detectRequestAndResponseRoles(s, asked, except(l.Input))
}

// openRequestAndResponse opens the request and the answer, and the objects in them that only wrap their fields.
func (l *Layout) openRequestAndResponse(s *Sample, input, output string) {
	f := l.BestNameForRole("f", s.Names)
	if input == "" && s.anyValue(f, cell.IsMap) {
		input = f
	} else if input == "" {
		input = cmp.Or(vocab.FilterNames(s.Names, func(name string) bool {
			return (vocab.IsCalled(name, "args", "params", "req") || (f == "" && vocab.IsCalled(name, vocab.Tags...))) && s.anyValue(name, cell.IsMap)
		})...)
	}
	l.Input = input
	l.Output = output
	l.opened = []string{input, output}
	for more := l.opened; len(more) > 0; l.opened = append(l.opened, more...) {
		l.flattenSample(s)
		parents := more
		more = nil
		for _, parent := range parents {
			tagged := l.isTagged(s, parent)
			more = append(more, vocab.FilterNames(l.childFields(s, parent), func(name string) bool {
				return (tagged || vocab.IsCalled(name, vocab.Contents...)) && !vocab.IsCalled(name, vocab.Results...) && !vocab.IsCalled(name, vocab.Roles["error"]...) &&
					!vocab.IsCalled(name, vocab.Roles["key"]...) && !mapping.HasRelation(l.Wholes, name, mapping.Same|mapping.Within) && s.anyValue(name, cell.IsMap)
			})...)
		}
	}
}

// childFields returns the fields that stand directly in another.
func (l *Layout) childFields(s *Sample, parent string) []string {
	return vocab.FilterNames(s.Names, func(name string) bool { return parent != "" && name == parent+"."+vocab.LastPart(name) })
}

// isTagged reports whether the objects in a field have one entry each, as Rust's enums do. An empty
// object shows a struct whose fields are left out.
func (l *Layout) isTagged(s *Sample, name string) bool {
	return s.anyValue(name, cell.IsMap) && !s.anyValue(name, func(v histories.Value) bool {
		pairs, isObject := v.Pairs()
		return isObject && len(pairs) != 1
	})
}

// assignRoleToNamesakes gives a role to the best field, and to the fields with the same name in
// other objects.
func (l *Layout) assignRoleToNamesakes(role string, names ...[]string) {
	all := l.FindAll(role, slices.Concat(names...))
	var same []string
	for _, name := range slices.Concat(l.FindAll(role, names[0]), all) {
		if len(same) == 0 || (vocab.IsCalled(name, vocab.Fold(vocab.LastPart(same[0]))) && !slices.Contains(same, name)) {
			same = append(same, name)
		}
	}
	l.assignRole(role, same...)
}

// detectRequestAndResponseRoles finds the roles among the fields of requests (asked) and the fields
// of responses (answered).
func (l *Layout) detectRequestAndResponseRoles(s *Sample, asked, answered []string) error {
	l.functionField(s, asked)
	f := l.FirstField("f")
	if f == "" && (l.Intervals || (l.Input != "" && s.anyValue(l.Input, cell.IsMap))) {
		return fmt.Errorf("expected a field with the function, such as op, found %s; name it with --field f=NAME", vocab.ListFirstNames(s.Names))
	}
	plain := func(name string) bool {
		return !l.matchesField("f", f, name) && (!l.opensField(name) || !s.anyValue(name, cell.IsMap))
	}
	whole := l.BestNameForRole("value", vocab.FilterNames(asked, plain)) == "" && l.Input != "" && f != l.Input && !strings.HasPrefix(f, l.Input+".")
	asked = vocab.FilterNames(asked, plain)
	answered = vocab.FilterNames(answered, plain)
	for _, role := range []string{"value", "expected", "new"} {
		l.assignRoleToNamesakes(role, asked)
	}
	if whole && !l.IsRoleGiven("value") {
		l.Of["value"] = []string{l.Input}
		l.Wholes = append(l.Wholes, l.Input)
	}
	// These say where an operation went, and may stand on either side, but not within its value.
	outside := func(name string) bool {
		return !mapping.HasRelation(l.Wholes, name, mapping.Within) || l.AssignsRoleTo(name)
	}
	for _, role := range []string{"process", "key", "path"} {
		l.assignRoleToNamesakes(role, asked, vocab.FilterNames(answered, outside))
	}
	if s.anyValue(l.FirstField("process"), cell.IsMap) { // it describes the program, as in Elastic's common schema
		l.assignRole("process")
	}
	l.assignRoleToNamesakes("node", vocab.FilterNames(answered, l.mayBeNodeByName), vocab.FilterNames(vocab.FilterNames(asked, outside), l.mayBeNodeByName))
	l.detectZnodeKey(s)
	l.detectPositionalArguments(s)
	for _, role := range []string{"found", "unknown", "error"} {
		l.assignRoleToNamesakes(role, answered)
	}
	l.assignRoleToNamesakes("missing", vocab.FilterNames(answered, func(name string) bool { return s.allValues(name, cell.IsFlagOrEmpty) || l.AssignsRoleTo(name) }))
	l.outputFields(s, answered)
	l.outcomeFields(s, answered)
	l.errorFields(s, answered)
	if l.Intervals || l.Input != "" {
		if err := l.versionFields(s, vocab.FilterNames(asked, outside), vocab.FilterNames(answered, outside)); err != nil {
			return err
		}
	}
	return l.checkOutput(s)
}

// detectZnodeKey takes a path or node for the key if there is no other, and its values are like /a.
func (l *Layout) detectZnodeKey(s *Sample) {
	for _, role := range []string{"path", "node"} {
		if s.allValues(l.PlaceOrKey(role), func(v histories.Value) bool { return strings.HasPrefix(cell.Word(v), "/") }) {
			l.Of["key"] = l.Of[role]
			l.Of[role] = nil
		}
	}
}

// functionField finds the function: in a field, or as the one name in the request.
func (l *Layout) functionField(s *Sample, asked []string) {
	name := cmp.Or(vocab.FilterNames(l.FindAll("f", asked), func(name string) bool { return !s.anyValue(name, cell.IsMap) && name != l.FirstField("id") })...)
	for _, other := range []string{l.Input + ".type", l.Input + ".kind", l.Input + ".t", l.Input + ".tag", "type", "kind"} {
		if name == "" && !l.IsRoleGiven("f") {
			name = cmp.Or(vocab.FilterNames(asked, func(name string) bool { return mapping.RelationOf(other, name) == mapping.Same })...)
		}
	}
	if name == "" && !l.IsRoleGiven("f") { // loggers put the name of what happened into the message
		name = cmp.Or(vocab.FilterNames(asked, func(name string) bool {
			return vocab.IsCalled(name, "msg", "message", "event") && name != l.FirstField("type") &&
				s.allValues(name, func(v histories.Value) bool { return functions.Named(l.ModelFunction(v)).Known() })
		})...)
	}
	l.assignRole("f", name)
	if name == "" && l.isTagged(s, l.Input) && l.Fields["f"] != vocab.None && len(l.FindAll("key", l.childFields(s, l.Input))) == 0 {
		l.Of["f"] = []string{l.Input + ".*", l.Input}
	}
}

// detectPositionalArguments finds the arguments of requests such as {"Put": ["a", 1]} and {"Get": "a"}. They
// begin with a key if reads have an argument.
func (l *Layout) detectPositionalArguments(s *Sample) {
	if l.FirstField("f") != l.Input+".*" {
		return
	}
	bare := vocab.FilterNames(l.childFields(s, l.Input), func(name string) bool {
		return !s.anyValue(name, cell.IsMap) && s.anyValue(name, func(histories.Value) bool { return true })
	})
	function := func(name string) string { return l.ModelFunction(histories.String(vocab.LastPart(name))) }
	keyed := len(l.Of["key"]) > 0 || slices.ContainsFunc(bare, func(name string) bool { return function(name) == "read" })
	add := func(role, name string) { l.assignRole(role, append(l.Of[role], name)...) }
	for _, name := range bare {
		switch {
		case !keyed:
			add("value", name)
		case !s.allValues(name, func(v histories.Value) bool { return v.Kind() == histories.ListKind }):
			add("key", name)
		case function(name) == "cas":
			add("key", name+".0")
			add("expected", name+".1")
			add("new", name+".2")
		default:
			add("key", name+".0")
			add("value", name+".1")
		}
	}
	l.flattenSample(s)
}

// holdsFlags reports whether a field has only flags. If these are 0 and 1, they could be results too,
// unless a write has one.
func (l *Layout) holdsFlags(s *Sample, name string) bool {
	if !s.allValues(name, cell.IsFlagOrEmpty) || !s.anyValue(name, cell.IsNumber) {
		return s.allValues(name, cell.IsFlagOrEmpty)
	}
	ofChange := false
	s.forEachRecord(l, func(c *Columns, f string) {
		col := c.ByName[name]
		ofChange = ofChange || (!vocab.IsCalledForResult(f) && vocab.SignOf(f) == 0 && col.Row == c.Row && cell.IsNumber(col.Value))
	})
	return ofChange
}

// outputFields finds the result: in the answer, or the answer itself if that is no object.
func (l *Layout) outputFields(s *Sample, answered []string) {
	inner := vocab.FilterNames(s.Names, func(name string) bool { return strings.HasPrefix(name, l.Output+".") && !l.AssignsRoleTo(name) })
	var found []string
	for _, usual := range vocab.Results {
		if len(found) == 0 {
			found = vocab.FilterNames(inner, func(name string) bool { return vocab.IsCalled(name, usual) && slices.Contains(answered, name) })
		}
	}
	tagged := l.isTagged(s, l.Output)
	found = append(found, vocab.FilterNames(inner, func(name string) bool {
		variant := (vocab.IsCalled(name, "ok", "some", "found") && !l.holdsFlags(s, name)) || functions.Named(l.ModelFunction(histories.String(vocab.LastPart(name)))).Known()
		return (tagged && variant) || (len(found) == 0 && vocab.IsCalled(name, vocab.Contents...))
	})...)
	l.Of["found"] = vocab.FilterNames(l.Of["found"], func(name string) bool { return !slices.Contains(found, name) })
	l.assignRole("output", append(found, l.Output)...)
}
