package formats

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
)

var (
	// contents are the names under which an enum or a message has its fields.
	contents = []string{"data", "c", "content", "args", "params", "payload", "body", "fields"}
	// results are the names under which an answer has its value.
	results = []string{"value", "val", "result", "values"}
	// tags are the names under which an enum has its variant.
	tags = []string{"type", "kind", "t", "tag"}
)

// eventFields finds the fields of events. A file with our own names may use other fields for
// its own purposes, so less is guessed there.
func (l *layout) eventFields(s *sample, kind string) error {
	l.explicit = !s.anyValue(kind, l.hasMeaning(returned))
	l.assignRole("type", kind)
	// A mapping that names an entry of an object has opened it. Its other entries wait for halves.
	rest := filterNames(s.names, func(name string) bool { return name != kind && (l.assignsRoleTo(name) || !s.isEntry(name)) })
	ours := kind == "type" && slices.Contains([]string{"", "process"}, l.bestNameForRole("process", rest))
	for _, role := range eventRoles {
		name := l.bestNameForRole(role, rest)
		switch role {
		case "type":
			continue
		case "value":
			name = cmp.Or(name, l.bestNameForRole("input", rest))
		case "node":
			name = l.bestNameForRole(role, filterNames(rest, l.mayBeNodeByName))
		case "f":
			if other := l.bestNameForRole("type", rest); name == "" && isCalled(other, "type", "kind") {
				name = other
			}
		}
		if ours && name != role && l.Fields[role] == "" {
			at, _ := parseStamp(s.records[0].get(name), 0)
			if foldName(name) == role || (role != "f" && role != "key" && role != "value" && (role != "time" || !at.known)) {
				continue
			}
		}
		l.assignRole(role, name)
	}
	if _, given := l.Fields["input"]; ours && l.explicit && !given && !s.anyValue(l.firstField("f"), isMap) {
		return nil
	}
	l.changed = true
	if id := l.bestNameForRole("id", rest); l.idsPairCallsWithReturns(s, kind, id) {
		l.assignRole("id", id)
	}
	if number := (Mapping{}).bestNameForRole("f", rest); l.firstField("id") == "" && !l.assignsRoleTo(number) && l.numbersCalls(s, kind, number) {
		l.assignRole("id", number)
		l.assignRole("f")
	}
	// Porcupine has the request and the answer in one field. With the function beside it, that is a value.
	value := cmp.Or(Mapping{}.bestNameForRole("value", filterNames(rest, func(name string) bool { return !s.isEntry(name) })), l.firstField("value"))
	if value == "" && (l.firstField("f") == "" || strings.Contains(l.firstField("f"), ".")) {
		value = cmp.Or(filterNames(rest, func(name string) bool { return isCalled(name, contents...) && s.anyValue(name, isMap) })...)
	}
	input := l.bestNameForRole("input", rest)
	output := l.bestNameForRole("output", rest)
	if (l.firstField("f") == "" || strings.HasPrefix(l.firstField("f"), value+".")) && s.anyValue(value, isMap) {
		input = cmp.Or(input, value)
		output = cmp.Or(output, value)
	}
	if l.explicit && !s.anyValue(input, isMap) && !s.anyValue(output, isMap) && !s.anyValue(l.firstField("f"), isMap) {
		return nil
	}
	l.openRequestAndResponse(s, input, output)
	var calls, returns []record
	for _, rec := range s.records {
		if l.meaningOf(rec.get(kind)) == called {
			calls = append(calls, rec)
		} else {
			returns = append(returns, rec)
		}
	}
	other := func(name string) bool { return name != kind }
	return l.detectRequestAndResponseRoles(s, filterNames(fieldNames(calls), other), filterNames(fieldNames(returns), other))
}

// idsPairCallsWithReturns reports whether every return has the id of an open call.
func (l *layout) idsPairCallsWithReturns(s *sample, kind, id string) bool {
	open := map[histories.Value]bool{}
	for _, rec := range s.records[:s.first] {
		v := rec.get(id)
		call := l.meaningOf(rec.get(kind)) == called
		if v.IsNil() || open[v] == call {
			return false
		}
		open[v] = call
	}
	return true
}

// numbersCalls reports whether a field pairs calls and returns, and has another number in each call. It is then
// no function, although it is called op.
func (l *layout) numbersCalls(s *sample, kind, name string) bool {
	calls := 0
	numbers := map[histories.Value]bool{}
	for _, rec := range s.records[:s.first] {
		if l.meaningOf(rec.get(kind)) == called {
			calls++
			numbers[rec.get(name)] = true
		}
	}
	return len(l.Functions) == 0 && s.allValues(name, isNumber) && !s.allValues(name, isFlag) && len(numbers) == calls && l.idsPairCallsWithReturns(s, kind, name)
}

// operationFields finds the fields of whole operations.
func (l *layout) operationFields(s *sample) error {
	if patterns, given := l.patternsForRole("type"); given { // there it is the outcome
		l.Fields["outcome"] = cmp.Or(l.Fields["outcome"], l.Fields["type"])
		l.of["outcome"] = patterns
		l.of["type"] = nil
	}
	output := l.bestNameForRole("output", s.names)
	if l.Fields["output"] != "" {
		output, _, _ = strings.Cut(output, ".")
	}
	l.openRequestAndResponse(s, l.bestNameForRole("input", s.names), output)
	except := func(parent string) []string {
		return filterNames(s.names, func(name string) bool { return !strings.HasPrefix(name, parent+".") || l.assignsRoleTo(name) })
	}
	asked := except(l.output)
	for _, role := range []string{"call", "return"} {
		if !l.hasDurations() {
			l.assignRole(role, l.bestNameForRole(role, asked))
		}
	}
	return l.detectRequestAndResponseRoles(s, asked, except(l.input))
}

// openRequestAndResponse opens the request and the answer, and the objects in them that only wrap their fields.
func (l *layout) openRequestAndResponse(s *sample, input, output string) {
	f := l.bestNameForRole("f", s.names)
	if input == "" && s.anyValue(f, isMap) {
		input = f
	} else if input == "" {
		input = cmp.Or(filterNames(s.names, func(name string) bool {
			return (isCalled(name, "args", "params", "req") || (f == "" && isCalled(name, tags...))) && s.anyValue(name, isMap)
		})...)
	}
	l.input = input
	l.output = output
	l.opened = []string{input, output}
	for more := l.opened; len(more) > 0; l.opened = append(l.opened, more...) {
		l.flattenSample(s)
		parents := more
		more = nil
		for _, parent := range parents {
			tagged := l.isTagged(s, parent)
			more = append(more, filterNames(l.childFields(s, parent), func(name string) bool {
				return (tagged || isCalled(name, contents...)) && !isCalled(name, results...) && !isCalled(name, roles["error"]...) &&
					!isCalled(name, roles["key"]...) && !hasRelation(l.wholes, name, same|within) && s.anyValue(name, isMap)
			})...)
		}
	}
}

// childFields returns the fields that stand directly in another.
func (l *layout) childFields(s *sample, parent string) []string {
	return filterNames(s.names, func(name string) bool { return parent != "" && name == parent+"."+lastPart(name) })
}

// isTagged reports whether the objects in a field have one entry each, as Rust's enums do. An empty
// object shows a struct whose fields are left out.
func (l *layout) isTagged(s *sample, name string) bool {
	return s.anyValue(name, isMap) && !s.anyValue(name, func(v histories.Value) bool {
		pairs, isObject := v.Pairs()
		return isObject && len(pairs) != 1
	})
}

// assignRoleToNamesakes gives a role to the best field, and to the fields with the same name in
// other objects.
func (l *layout) assignRoleToNamesakes(role string, names ...[]string) {
	all := l.findAll(role, slices.Concat(names...))
	var same []string
	for _, name := range slices.Concat(l.findAll(role, names[0]), all) {
		if len(same) == 0 || (isCalled(name, foldName(lastPart(same[0]))) && !slices.Contains(same, name)) {
			same = append(same, name)
		}
	}
	l.assignRole(role, same...)
}

// detectRequestAndResponseRoles finds the roles among the fields of requests (asked) and the fields
// of responses (answered).
func (l *layout) detectRequestAndResponseRoles(s *sample, asked, answered []string) error {
	l.functionField(s, asked)
	f := l.firstField("f")
	if f == "" && (l.intervals || (l.input != "" && s.anyValue(l.input, isMap))) {
		return fmt.Errorf("expected a field with the function, such as op, found %s; name it with --field f=NAME", listFirstNames(s.names))
	}
	plain := func(name string) bool {
		return !l.matchesField("f", f, name) && (!l.opensField(name) || !s.anyValue(name, isMap))
	}
	whole := l.bestNameForRole("value", filterNames(asked, plain)) == "" && l.input != "" && f != l.input && !strings.HasPrefix(f, l.input+".")
	asked = filterNames(asked, plain)
	answered = filterNames(answered, plain)
	for _, role := range []string{"value", "expected", "new"} {
		l.assignRoleToNamesakes(role, asked)
	}
	if _, given := l.Fields["value"]; whole && !given {
		l.of["value"] = []string{l.input}
		l.wholes = append(l.wholes, l.input)
	}
	// These say where an operation went, and may stand on either side, but not within its value.
	outside := func(name string) bool { return !hasRelation(l.wholes, name, within) || l.assignsRoleTo(name) }
	for _, role := range []string{"process", "key", "path"} {
		l.assignRoleToNamesakes(role, asked, filterNames(answered, outside))
	}
	l.assignRoleToNamesakes("node", filterNames(answered, l.mayBeNodeByName), filterNames(filterNames(asked, outside), l.mayBeNodeByName))
	l.detectZnodeKey(s)
	l.detectPositionalArguments(s)
	for _, role := range []string{"found", "unknown", "error"} {
		l.assignRoleToNamesakes(role, answered)
	}
	l.assignRoleToNamesakes("missing", filterNames(answered, func(name string) bool { return s.allValues(name, isFlagOrEmpty) || l.assignsRoleTo(name) }))
	l.outputFields(s, answered)
	l.outcomeFields(s, answered)
	l.errorFields(s, answered)
	if l.intervals || l.input != "" {
		if err := l.versionFields(s, filterNames(asked, outside), filterNames(answered, outside)); err != nil {
			return err
		}
	}
	return l.checkOutput(s)
}

// detectZnodeKey takes a path or node for the key if there is no other, and its values are like /a.
func (l *layout) detectZnodeKey(s *sample) {
	for _, role := range []string{"path", "node"} {
		if s.allValues(l.placeOrKey(role), func(v histories.Value) bool { return strings.HasPrefix(wordOf(v), "/") }) {
			l.of["key"] = l.of[role]
			l.of[role] = nil
		}
	}
}

// functionField finds the function: in a field, or as the one name in the request.
func (l *layout) functionField(s *sample, asked []string) {
	name := cmp.Or(filterNames(l.findAll("f", asked), func(name string) bool { return !s.anyValue(name, isMap) && name != l.firstField("id") })...)
	for _, other := range []string{l.input + ".type", l.input + ".kind", l.input + ".t", l.input + ".tag", "type", "kind"} {
		if _, given := l.Fields["f"]; name == "" && !given {
			name = cmp.Or(filterNames(asked, func(name string) bool { return relationOf(other, name) == same })...)
		}
	}
	if name == "" && !l.isRoleGiven("f") { // loggers put the name of what happened into the message
		name = cmp.Or(filterNames(asked, func(name string) bool {
			return isCalled(name, "msg", "message", "event") && name != l.firstField("type") &&
				s.allValues(name, func(v histories.Value) bool { return functions.Named(l.modelFunction(v)).Known() })
		})...)
	}
	l.assignRole("f", name)
	if name == "" && l.isTagged(s, l.input) && l.Fields["f"] != none && len(l.findAll("key", l.childFields(s, l.input))) == 0 {
		l.of["f"] = []string{l.input + ".*", l.input}
	}
}

// detectPositionalArguments finds the arguments of requests such as {"Put": ["a", 1]} and {"Get": "a"}. They
// begin with a key if reads have an argument.
func (l *layout) detectPositionalArguments(s *sample) {
	if l.firstField("f") != l.input+".*" {
		return
	}
	bare := filterNames(l.childFields(s, l.input), func(name string) bool {
		return !s.anyValue(name, isMap) && s.anyValue(name, func(histories.Value) bool { return true })
	})
	function := func(name string) string { return l.modelFunction(histories.String(lastPart(name))) }
	keyed := len(l.of["key"]) > 0 || slices.ContainsFunc(bare, func(name string) bool { return function(name) == "read" })
	add := func(role, name string) { l.assignRole(role, append(l.of[role], name)...) }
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
func (l *layout) holdsFlags(s *sample, name string) bool {
	if !s.allValues(name, isFlagOrEmpty) || !s.anyValue(name, isNumber) {
		return s.allValues(name, isFlagOrEmpty)
	}
	ofChange := false
	s.forEachRecord(l, func(c *columns, f string) {
		col := c.byName[name]
		ofChange = ofChange || (!isCalledForResult(f) && signOf(f) == 0 && col.row == c.row && isNumber(col.value))
	})
	return ofChange
}

// outputFields finds the result: in the answer, or the answer itself if that is no object.
func (l *layout) outputFields(s *sample, answered []string) {
	inner := filterNames(s.names, func(name string) bool { return strings.HasPrefix(name, l.output+".") && !l.assignsRoleTo(name) })
	var found []string
	for _, usual := range results {
		if len(found) == 0 {
			found = filterNames(inner, func(name string) bool { return isCalled(name, usual) && slices.Contains(answered, name) })
		}
	}
	tagged := l.isTagged(s, l.output)
	found = append(found, filterNames(inner, func(name string) bool {
		variant := (isCalled(name, "ok", "some", "found") && !l.holdsFlags(s, name)) || functions.Named(l.modelFunction(histories.String(lastPart(name)))).Known()
		return (tagged && variant) || (len(found) == 0 && isCalled(name, contents...))
	})...)
	l.of["found"] = filterNames(l.of["found"], func(name string) bool { return !slices.Contains(found, name) })
	l.assignRole("output", append(found, l.output)...)
}
