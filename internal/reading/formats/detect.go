package formats

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/functions"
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
	l.explicit = !s.some(kind, l.means(returned))
	l.set("type", kind)
	// A mapping that names an entry of an object has opened it. Its other entries wait for halves.
	rest := only(s.names, func(name string) bool { return name != kind && (l.assigned(name) || !s.isEntry(name)) })
	ours := kind == "type" && slices.Contains([]string{"", "process"}, l.find("process", rest))
	for _, role := range eventRoles {
		name := l.find(role, rest)
		switch role {
		case "type":
			continue
		case "value":
			name = cmp.Or(name, l.find("input", rest))
		case "node":
			name = l.find(role, only(rest, l.mayBeNodeByName))
		case "f":
			if other := l.find("type", rest); name == "" && isCalled(other, "type", "kind") {
				name = other
			}
		}
		if ours && name != role && l.Fields[role] == "" {
			at, _ := parseStamp(s.records[0].get(name), 0)
			if fold(name) == role || (role != "f" && role != "key" && role != "value" && (role != "time" || !at.known)) {
				continue
			}
		}
		l.set(role, name)
	}
	if _, given := l.Fields["input"]; ours && l.explicit && !given && !s.some(l.first("f"), isMap) {
		return nil
	}
	l.changed = true
	if id := l.find("id", rest); l.pairs(s, kind, id) {
		l.set("id", id)
	}
	if number := (Mapping{}).find("f", rest); l.first("id") == "" && !l.assigned(number) && l.numbersCalls(s, kind, number) {
		l.set("id", number)
		l.set("f")
	}
	// Porcupine has the request and the answer in one field. With the function beside it, that is a value.
	value := cmp.Or(Mapping{}.find("value", only(rest, func(name string) bool { return !s.isEntry(name) })), l.first("value"))
	if value == "" && (l.first("f") == "" || strings.Contains(l.first("f"), ".")) {
		value = cmp.Or(only(rest, func(name string) bool { return isCalled(name, contents...) && s.some(name, isMap) })...)
	}
	input := l.find("input", rest)
	output := l.find("output", rest)
	if (l.first("f") == "" || strings.HasPrefix(l.first("f"), value+".")) && s.some(value, isMap) {
		input = cmp.Or(input, value)
		output = cmp.Or(output, value)
	}
	if l.explicit && !s.some(input, isMap) && !s.some(output, isMap) && !s.some(l.first("f"), isMap) {
		return nil
	}
	l.open(s, input, output)
	var calls, returns []record
	for _, rec := range s.records {
		if l.meaning(rec.get(kind)) == called {
			calls = append(calls, rec)
		} else {
			returns = append(returns, rec)
		}
	}
	other := func(name string) bool { return name != kind }
	return l.halves(s, only(fieldNames(calls), other), only(fieldNames(returns), other))
}

// pairs reports whether every return has the id of an open call.
func (l *layout) pairs(s *sample, kind, id string) bool {
	open := map[histories.Value]bool{}
	for _, rec := range s.records[:s.first] {
		v := rec.get(id)
		call := l.meaning(rec.get(kind)) == called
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
		if l.meaning(rec.get(kind)) == called {
			calls++
			numbers[rec.get(name)] = true
		}
	}
	return len(l.Functions) == 0 && s.all(name, isNumber) && !s.all(name, isFlag) && len(numbers) == calls && l.pairs(s, kind, name)
}

// operationFields finds the fields of whole operations.
func (l *layout) operationFields(s *sample) error {
	if patterns, given := l.asked("type"); given { // there it is the outcome
		l.Fields["outcome"] = cmp.Or(l.Fields["outcome"], l.Fields["type"])
		l.of["outcome"] = patterns
		l.of["type"] = nil
	}
	output := l.find("output", s.names)
	if l.Fields["output"] != "" {
		output, _, _ = strings.Cut(output, ".")
	}
	l.open(s, l.find("input", s.names), output)
	except := func(parent string) []string {
		return only(s.names, func(name string) bool { return !strings.HasPrefix(name, parent+".") || l.assigned(name) })
	}
	asked := except(l.output)
	for _, role := range []string{"call", "return"} {
		if !l.hasDurations() {
			l.set(role, l.find(role, asked))
		}
	}
	return l.halves(s, asked, except(l.input))
}

// open opens the request and the answer, and the objects in them that only wrap their fields.
func (l *layout) open(s *sample, input, output string) {
	f := l.find("f", s.names)
	if input == "" && s.some(f, isMap) {
		input = f
	} else if input == "" {
		input = cmp.Or(only(s.names, func(name string) bool {
			return (isCalled(name, "args", "params", "req") || (f == "" && isCalled(name, tags...))) && s.some(name, isMap)
		})...)
	}
	l.input = input
	l.output = output
	l.opened = []string{input, output}
	for more := l.opened; len(more) > 0; l.opened = append(l.opened, more...) {
		l.flatten(s)
		parents := more
		more = nil
		for _, parent := range parents {
			tagged := l.isTagged(s, parent)
			more = append(more, only(l.entries(s, parent), func(name string) bool {
				return (tagged || isCalled(name, contents...)) && !isCalled(name, results...) && !isCalled(name, roles["error"]...) &&
					!isCalled(name, roles["key"]...) && !relates(l.wholes, name, same|within) && s.some(name, isMap)
			})...)
		}
	}
}

// entries returns the fields that stand directly in another.
func (l *layout) entries(s *sample, parent string) []string {
	return only(s.names, func(name string) bool { return parent != "" && name == parent+"."+lastPart(name) })
}

// isTagged reports whether the objects in a field have one entry each, as Rust's enums do. An empty
// object shows a struct whose fields are left out.
func (l *layout) isTagged(s *sample, name string) bool {
	return s.some(name, isMap) && !s.some(name, func(v histories.Value) bool {
		pairs, isObject := v.Pairs()
		return isObject && len(pairs) != 1
	})
}

// alike gives a role to the best field, and to those that have its name in other objects.
func (l *layout) alike(role string, names ...[]string) {
	all := l.findAll(role, slices.Concat(names...))
	var same []string
	for _, name := range slices.Concat(l.findAll(role, names[0]), all) {
		if len(same) == 0 || (isCalled(name, fold(lastPart(same[0]))) && !slices.Contains(same, name)) {
			same = append(same, name)
		}
	}
	l.set(role, same...)
}

// halves finds the roles among the fields of requests and those of answers.
func (l *layout) halves(s *sample, asked, answered []string) error {
	l.functionField(s, asked)
	f := l.first("f")
	if f == "" && (l.intervals || (l.input != "" && s.some(l.input, isMap))) {
		return fmt.Errorf("expected a field with the function, such as op, found %s; name it with --field f=NAME", some(s.names))
	}
	plain := func(name string) bool { return !l.matches("f", f, name) && (!l.opens(name) || !s.some(name, isMap)) }
	whole := l.find("value", only(asked, plain)) == "" && l.input != "" && f != l.input && !strings.HasPrefix(f, l.input+".")
	asked = only(asked, plain)
	answered = only(answered, plain)
	for _, role := range []string{"value", "expected", "new"} {
		l.alike(role, asked)
	}
	if _, given := l.Fields["value"]; whole && !given {
		l.of["value"] = []string{l.input}
		l.wholes = append(l.wholes, l.input)
	}
	// These say where an operation went, and may stand on either side, but not within its value.
	outside := func(name string) bool { return !relates(l.wholes, name, within) || l.assigned(name) }
	for _, role := range []string{"process", "key", "path"} {
		l.alike(role, asked, only(answered, outside))
	}
	l.alike("node", only(answered, l.mayBeNodeByName), only(only(asked, outside), l.mayBeNodeByName))
	l.znodes(s)
	l.positional(s)
	for _, role := range []string{"found", "unknown", "error"} {
		l.alike(role, answered)
	}
	l.alike("missing", only(answered, func(name string) bool { return s.all(name, isFlagOrEmpty) || l.assigned(name) }))
	l.outputFields(s, answered)
	l.outcomeFields(s, answered)
	l.errorFields(s, answered)
	if l.intervals || l.input != "" {
		if err := l.versionFields(s, only(asked, outside), only(answered, outside)); err != nil {
			return err
		}
	}
	return l.checkOutput(s)
}

// znodes takes a path or node for the key if there is no other, and its values are like /a.
func (l *layout) znodes(s *sample) {
	for _, role := range []string{"path", "node"} {
		if s.all(l.placeOrKey(role), func(v histories.Value) bool { return strings.HasPrefix(word(v), "/") }) {
			l.of["key"] = l.of[role]
			l.of[role] = nil
		}
	}
}

// functionField finds the function: in a field, or as the one name in the request.
func (l *layout) functionField(s *sample, asked []string) {
	name := cmp.Or(only(l.findAll("f", asked), func(name string) bool { return !s.some(name, isMap) && name != l.first("id") })...)
	for _, other := range []string{l.input + ".type", l.input + ".kind", l.input + ".t", l.input + ".tag", "type", "kind"} {
		if _, given := l.Fields["f"]; name == "" && !given {
			name = cmp.Or(only(asked, func(name string) bool { return relate(other, name) == same })...)
		}
	}
	if name == "" && !l.given("f") { // loggers put the name of what happened into the message
		name = cmp.Or(only(asked, func(name string) bool {
			return isCalled(name, "msg", "message", "event") && name != l.first("type") &&
				s.all(name, func(v histories.Value) bool { return functions.Named(l.function(v)).Known() })
		})...)
	}
	l.set("f", name)
	if name == "" && l.isTagged(s, l.input) && l.Fields["f"] != none && len(l.findAll("key", l.entries(s, l.input))) == 0 {
		l.of["f"] = []string{l.input + ".*", l.input}
	}
}

// positional finds the arguments of requests such as {"Put": ["a", 1]} and {"Get": "a"}. They
// begin with a key if reads have an argument.
func (l *layout) positional(s *sample) {
	if l.first("f") != l.input+".*" {
		return
	}
	bare := only(l.entries(s, l.input), func(name string) bool {
		return !s.some(name, isMap) && s.some(name, func(histories.Value) bool { return true })
	})
	function := func(name string) string { return l.function(histories.String(lastPart(name))) }
	keyed := len(l.of["key"]) > 0 || slices.ContainsFunc(bare, func(name string) bool { return function(name) == "read" })
	add := func(role, name string) { l.set(role, append(l.of[role], name)...) }
	for _, name := range bare {
		switch {
		case !keyed:
			add("value", name)
		case !s.all(name, func(v histories.Value) bool { return v.Kind() == histories.ListKind }):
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
	l.flatten(s)
}

// holdsFlags reports whether a field has only flags. If these are 0 and 1, they could be results too,
// unless a write has one.
func (l *layout) holdsFlags(s *sample, name string) bool {
	if !s.all(name, isFlagOrEmpty) || !s.some(name, isNumber) {
		return s.all(name, isFlagOrEmpty)
	}
	ofChange := false
	s.each(l, func(c *columns, f string) {
		col := c.byName[name]
		ofChange = ofChange || (!answers(f) && signOf(f) == 0 && col.row == c.row && isNumber(col.value))
	})
	return ofChange
}

// outputFields finds the result: in the answer, or the answer itself if that is no object.
func (l *layout) outputFields(s *sample, answered []string) {
	inner := only(s.names, func(name string) bool { return strings.HasPrefix(name, l.output+".") && !l.assigned(name) })
	var found []string
	for _, usual := range results {
		if len(found) == 0 {
			found = only(inner, func(name string) bool { return isCalled(name, usual) && slices.Contains(answered, name) })
		}
	}
	tagged := l.isTagged(s, l.output)
	found = append(found, only(inner, func(name string) bool {
		variant := (isCalled(name, "ok", "some", "found") && !l.holdsFlags(s, name)) || functions.Named(l.function(histories.String(lastPart(name)))).Known()
		return (tagged && variant) || (len(found) == 0 && isCalled(name, contents...))
	})...)
	l.of["found"] = only(l.of["found"], func(name string) bool { return !slices.Contains(found, name) })
	l.set("output", append(found, l.output)...)
}
