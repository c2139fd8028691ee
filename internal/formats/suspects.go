package formats

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/lexicon"
)

// A field without a role could be a key, a condition, a result or an outcome. This file and the next
// decide from the survey which of these are plausible, and ask.

// askAboutIdleFields asks what the fields without a role are. h is nil if no history was built.
func (r *reading) askAboutIdleFields(h *histories.History) {
	suspects := []func(*idleField, *histories.History) suspicion{r.suspectKey, r.suspectResult, r.suspectOutcome, r.suspectCondition}
	if r.ownNames {
		// Our own format and Jepsen's say what the key and the function are. Further fields are the
		// recorder's business, unless they contradict the event.
		suspects = suspects[1:3]
	}
	for _, idle := range r.idle {
		if idle.isIgnored || idle.hasWords || !r.survey.known[idle.name] {
			continue
		}
		ignore := Mapping{Ignore: r.variantsOf(idle.name)}
		q := &question{about: "field " + idle.name, field: idle.name, choices: []choice{{text: "it does not matter", Mapping: ignore}}}
		var roles []string
		for _, suspect := range suspects {
			s := suspect(idle, h)
			if len(s.choices) == 0 {
				continue
			}
			if len(roles) == 0 {
				q.example = s.example
			}
			roles = append(roles, s.role)
			q.choices = append(q.choices, s.choices...)
		}
		if len(roles) > 0 {
			q.text = fmt.Sprintf("the field %s may be %s", idle.name, strings.Join(roles, " or "))
			r.ask(q)
		}
	}
	for _, place := range r.placesOrKeys {
		r.askWhetherKey(place)
	}
}

// A suspicion is a role that a field could have. The zero value is none.
type suspicion struct {
	role    string // as in "the key"
	example example
	choices []choice
}

// isInRequests reports whether a field is known before an operation returns.
func (r *reading) isInRequests(name string) bool {
	return relates(r.inputs, name, within) || slices.ContainsFunc(r.survey.groups, func(g *group) bool {
		return g.calls && g.fields[name] != nil && g.fields[name].has(isSet)
	})
}

// partitions reports whether some fields together divide the operations as a key does: all have one of
// them, there are several values, and some value repeats. It returns one of the records.
func (r *reading) partitions(names []string, h *histories.History) (e example, ok bool) {
	counts := map[histories.Value]int{}
	having, all := 0, 0
	for _, g := range r.survey.groups {
		if g.calls == r.intervals {
			continue
		}
		all += g.all
		for _, name := range names {
			for _, c := range g.cases(name) {
				if !c.value.IsNil() {
					counts[c.value] += c.all
					e = c.first
				}
			}
			if u := g.fields[name]; u != nil {
				having += u.all
			}
		}
	}
	if h != nil && r.explicit {
		all = max(all, len(h.Operations)) // only the events with further fields are surveyed
	}
	repeats := false
	for v, n := range counts {
		if isBool(v) || isMap(v) {
			return e, false
		}
		repeats = repeats || n > 1
	}
	return e, having == all && len(counts) > 1 && repeats
}

// suspectKey returns the suspicion that a field is the key, or a part of it.
func (r *reading) suspectKey(idle *idleField, h *histories.History) (s suspicion) {
	hasKeys := r.hasKeys || r.keyed || (h != nil && !h.Keys[0].IsNil())
	isUnnamed := idle.hint == lexicon.NoHint && !hasKeys && !r.explicit
	if !isUnnamed && (idle.hint != lexicon.Key || (hasKeys && r.explicit)) {
		return s
	}
	names := r.variantsOf(idle.name)
	e, ok := r.partitions(names, h)
	if !ok || names[0] != idle.name {
		return s
	}
	c := choice{text: "it is the key", mayNotFit: true, Mapping: Mapping{Fields: map[string]string{"key": strings.Join(names, "|")}}}
	if hasKeys {
		c.text = "it is a part of the key"
		c.Fields = map[string]string{"scope": c.Fields["key"]}
	}
	switch {
	case isUnnamed && factTests[hasRegisters](r.survey, fact{}):
		c.implausible = scattersReads
	case isUnnamed:
		c.isExcuse = true // several counters or locks hardly pass for one
	}
	return suspicion{"the key", e, []choice{c}}
}

// variantsOf returns the fields without a role that are the same as one in other variants of a request,
// such as input.Put.name and input.Get.name. It includes the field itself.
func (r *reading) variantsOf(name string) (names []string) {
	pattern := name
	if parts := strings.Split(name, "."); len(parts) > 2 {
		parts[1] = "*"
		pattern = strings.Join(parts, ".")
	}
	for _, idle := range r.idle {
		if idle.name == name || (pattern != name && relate(pattern, idle.name) == same) {
			names = append(names, idle.name)
		}
	}
	return names
}

// A placeOrKey is a field that has the role path or node in a history without keys. ZooKeeper calls
// its keys by both names.
type placeOrKey struct{ role, name string }

func (r *reading) askWhetherKey(p placeOrKey) {
	e, ok := r.partitions([]string{p.name}, nil)
	if !ok || p.role == "node" {
		return
	}
	r.ask(&question{
		about: "field " + p.name, field: p.name, example: e, text: fmt.Sprintf("the field %s may be the key", p.name),
		choices: []choice{
			{text: "it is the way in which a client reads", Mapping: Mapping{Fields: map[string]string{p.role: p.name}}},
			{text: "it is the key", mayNotFit: true, Mapping: Mapping{Fields: map[string]string{"key": p.name}}, implausible: scattersReads},
		},
	})
}

// scattersReads reports whether the keys of a history separate reads from the writes that they saw.
// That happens if a field such as the server is taken for the key. A true key does the opposite.
func scattersReads(first, keyed *histories.History) bool {
	before := surprises(first)
	tolerated := before / 4
	if sharesValues(keyed) && sharesClients(keyed) { // a write to one key may then have hidden a stale read of another
		tolerated++
	}
	return surprises(keyed) > before+tolerated
}

// sharesValues reports whether some value was written to two keys.
func sharesValues(h *histories.History) bool {
	keyOf := map[histories.Datum]int32{}
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.F == histories.Read {
			continue
		}
		if key, ok := keyOf[writtenBy(op)]; ok && key != op.Key {
			return true
		}
		keyOf[writtenBy(op)] = op.Key
	}
	return false
}

// sharesClients reports whether some client used two keys. If none did, the field may describe the client.
func sharesClients(h *histories.History) bool {
	keyOf := map[int32]int32{}
	for i := range h.Operations {
		op := &h.Operations[i]
		if key, ok := keyOf[op.Process]; ok && key != op.Key {
			return true
		}
		keyOf[op.Process] = op.Key
	}
	return false
}

// writtenBy returns the value that a write or a cas leaves.
func writtenBy(op *histories.Operation) histories.Datum {
	if op.F == histories.CAS {
		return op.Result
	}
	return op.Argument
}

// surprises counts the reads that did not return a recent value of their key. A value that was never
// written to the key counts twice. This is an estimate, and no check.
func surprises(h *histories.History) (n int) {
	const mostRecent = 64
	type keyedValue struct {
		key   int32
		value histories.Datum
	}
	changes := make([][]*histories.Operation, len(h.Keys))
	written := map[keyedValue]bool{}
	for i := range h.Operations {
		if op := &h.Operations[i]; op.F != histories.Read && op.Outcome != histories.Failed {
			changes[op.Key] = append(changes[op.Key], op)
			written[keyedValue{op.Key, writtenBy(op)}] = true
		}
	}
	for i := range h.Operations {
		read := &h.Operations[i]
		if read.F != histories.Read || read.Outcome != histories.Happened || h.Data.Unpack(read.Result).IsNil() {
			continue
		}
		if !written[keyedValue{read.Key, read.Result}] {
			n += 2
			continue
		}
		begun, _ := slices.BinarySearchFunc(changes[read.Key], read.Completed, func(op *histories.Operation, at int32) int { return cmp.Compare(op.Invoked, at) })
		isRecent := false
		for _, change := range slices.Backward(changes[read.Key][max(0, begun-mostRecent):begun]) {
			isRecent = writtenBy(change) == read.Result
			if isRecent || change.Precedes(read) {
				break
			}
		}
		if !isRecent {
			n++
		}
	}
	return n
}

// suspectCondition returns the suspicion that a field is the value that a write expected.
func (r *reading) suspectCondition(idle *idleField, _ *histories.History) (s suspicion) {
	g := r.survey.find("write", !r.intervals)
	if g == nil || g.fields[idle.name] == nil || r.Fields["condition"] != "" {
		return s
	}
	u := g.fields[idle.name]
	if at := slices.IndexFunc(u.values, func(c *valueCount) bool { return c.value == yes }); at >= 0 && lexicon.MayRequireAbsence(lastPart(idle.name)) {
		c := askCondition(idle.name, example{}, Mapping{}).choices[1]
		c.text = "the write is a cas that expected no value"
		return suspicion{"a condition", u.values[at].first, []choice{c}}
	}
	at := slices.IndexFunc(u.values, func(c *valueCount) bool { return isFilled(c.value) && !isBool(c.value) })
	reads := r.survey.find("read", !r.intervals)
	if at < 0 || (reads != nil && reads.fields[idle.name] != nil && reads.fields[idle.name].has(isFilled)) {
		return s
	}
	hasOtherValues := u.has(func(v histories.Value) bool { return isFilled(v) && !r.survey.written[v] })
	isUnnamed := idle.hint == lexicon.NoHint && !r.explicit && !hasOtherValues
	if idle.hint != lexicon.Condition && !isUnnamed {
		return s
	}
	c := askCondition(idle.name, example{}, Mapping{}).choices[1]
	if isUnnamed {
		c.implausible = expectsItsOwnValue
	}
	return suspicion{"a condition", u.values[at].first, []choice{c}}
}

// expectsItsOwnValue reports whether a cas expected what it wrote, or a value that was written only
// later. Then the field is something like a number of the write.
func expectsItsOwnValue(_, h *histories.History) bool {
	firstWritten := map[histories.Datum]int32{}
	for i := len(h.Operations) - 1; i >= 0; i-- {
		switch op := &h.Operations[i]; op.F {
		case histories.Write:
			firstWritten[op.Argument] = op.Invoked
		case histories.CAS:
			firstWritten[op.Result] = op.Invoked
		}
	}
	return slices.ContainsFunc(h.Operations, func(op histories.Operation) bool {
		at, ok := firstWritten[op.Argument]
		return op.F == histories.CAS && op.Outcome == histories.Happened && ok && (at == op.Invoked || at > op.Completed)
	})
}

// suspectResult returns the suspicion that a field is what an operation returned.
func (r *reading) suspectResult(idle *idleField, h *histories.History) (s suspicion) {
	if _, given := r.Fields["output"]; given || r.isInRequests(idle.name) {
		return s
	}
	first, ok := r.resultOfReads(idle, h)
	if !ok && (!r.ownNames || isCalled(idle.name, roles["output"]...)) {
		first, ok = r.resultOfChanges(idle)
	}
	if !ok {
		return s
	}
	return suspicion{"a result", first, []choice{{text: "it is the result", Mapping: r.withOutput(idle.name)}}}
}

// withOutput returns the mapping in which one more field has results.
func (r *reading) withOutput(name string) Mapping {
	fields := map[string]string{"output": strings.Join(append([]string{name}, r.outputs...), "|")}
	if slices.ContainsFunc(r.valueFields, func(value string) bool { return slices.Contains(r.outputs, value) }) {
		fields["value"] = strings.Join(r.valueFields, "|") // a field that is given one role is not detected for another
	}
	return Mapping{Fields: fields}
}

// resultOfReads reports whether a field stands where reads have no result, and could be theirs.
func (r *reading) resultOfReads(idle *idleField, h *histories.History) (first example, ok bool) {
	if idle.hint == lexicon.Measure || idle.hint == lexicon.Place {
		return first, false
	}
	var values []*valueCount
	inChanges := false
	for _, g := range r.survey.groups {
		u := g.fields[idle.name]
		if u == nil || g.calls {
			continue
		}
		for _, c := range u.values {
			isValue := isFilled(c.value) && (r.survey.written[c.value] || isNumber(c.value) || !looksLikeOutcome(c.value))
			switch {
			case !isValue:
			case !answers(g.function):
				inChanges = true
			case c.results > 0:
				return first, false
			case c.happened > 0:
				values = append(values, c)
			}
		}
	}
	if len(values) == 0 {
		return first, false
	}
	wasWritten := slices.ContainsFunc(values, func(c *valueCount) bool { return r.survey.written[c.value] })
	hasResults := factTests[readsHaveResults](r.survey, fact{}) || (h != nil && someReadHasResult(h))
	isPeculiar := !inChanges && (wasWritten || !hasResults || (r.explicit && len(values) > 1))
	return values[0].first, idle.hint == lexicon.Result || isPeculiar || (wasWritten && !hasResults)
}

func someReadHasResult(h *histories.History) bool {
	return slices.ContainsFunc(h.Operations, func(op histories.Operation) bool {
		return op.Outcome == histories.Happened && answers(h.Functions[op.F]) && !h.Data.Unpack(op.Result).IsNil()
	})
}

// resultOfChanges reports whether a field could be the old or new value that a change returned.
func (r *reading) resultOfChanges(idle *idleField) (first example, ok bool) {
	for _, g := range r.survey.groups {
		u := g.fields[idle.name]
		if u == nil || g.calls || answers(g.function) {
			continue
		}
		isStep := signOf(g.function) != 0
		isSum := isStep && (idle.hint == lexicon.NoHint || isCalled(idle.name, "count"))
		isInAnswer := relates(r.answers, idle.name, within) && idle.hint == lexicon.NoHint
		for _, c := range u.values {
			isValue := c.happened > 0 && isFilled(c.value) && !isMap(c.value) && (isNumber(c.value) || !looksLikeOutcome(c.value))
			switch {
			case idle.hint == lexicon.Result && !r.explicit && c.happened > 0 && len(u.values) > 1:
				return c.first, true
			case !isValue:
			case isSum && isNumber(c.value) && len(u.values) > 1:
				return c.first, true
			case isInAnswer && r.survey.written[c.value] && !isFlag(c.value):
				return c.first, true
			case idle.hint == lexicon.Result && (len(u.values) > 1 || g.function == "append"):
				return c.first, true
			}
		}
	}
	return first, false
}

// askAboutAppends asks what appends return, in a history whose answers were passed on as they are.
func (r *reading) askAboutAppends(h *histories.History, file string) {
	appends := slices.Index(h.Functions, "append")
	if _, given := r.Returns["append"]; given || appends < 0 || !r.ownNames {
		return
	}
	for i := range h.Operations {
		op := &h.Operations[i]
		if int(op.F) != appends || op.Result == op.Argument {
			continue
		}
		result := h.Data.Unpack(op.Result)
		if text, isText := result.AsString(); isText && text != "" && r.meaning(result) != happened {
			r.ask(&question{
				about: "returns append", text: fmt.Sprintf("it is not clear what the append at event %d returns", op.Invoked),
				example: example{file: file, fields: []histories.Field{{Name: "value", Value: h.Data.Unpack(op.Argument)}, {Name: "result", Value: result}}},
				choices: []choice{returnsChoice("append", none), returnsChoice("append", "new"), returnsChoice("append", "old")},
			})
			return
		}
		if result.Kind() == histories.ListKind {
			r.unchecked = fmt.Errorf("event %d: %w", op.Completed, errAppendReturnsList)
			return
		}
	}
}
