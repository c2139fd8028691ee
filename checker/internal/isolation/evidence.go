package isolation

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/words"
)

// A finding has at most two transactions, so that a million of them are cheap. This file finds the rest of the proof
// for the few that are told.

// listAt returns the elements that a step read.
func (t *teller) listAt(p place) []histories.Value {
	from, _, _ := t.history.steps(p.op)
	steps, _ := t.Data.Unpack(t.Operations[p.op].Result).Elements()
	parts, _ := steps[p.step-from].Elements()
	list, _ := parts[2].Elements()
	return list
}

// isListRead reports whether a step returned a list.
func (t *teller) isListRead(p place) bool {
	_, _, told := t.history.steps(p.op)
	return told && t.Data.Step(p.step).Kind == histories.StepList
}

// incompatibleOrder says where two lists differ, since reports show only the end of a long one.
func (t *teller) incompatibleOrder(f finding, key string) Anomaly {
	reads := t.steps[f.key]
	odd := reads[slices.IndexFunc(reads, func(p place) bool { return p.op == f.op && t.isListRead(p) && t.at[p.step] == nowhere })]
	longest := reads[slices.IndexFunc(reads, func(p place) bool { return t.isListRead(p) && t.at[p.step] == t.keys[f.key].read })]
	const claim = " of which neither begins with the other, though a list only grows"
	a := t.tell(f.kind, "%s and %s read lists of "+key+claim, odd.op, longest.op)
	if odd.op == longest.op {
		a = t.tell(f.kind, "%s read two lists of "+key+claim, odd.op)
	}
	first, second := t.listAt(odd), t.listAt(longest)
	if n := commonPrefix(first, second); n < min(len(first), len(second)) {
		a.Text += fmt.Sprintf(": element %d is %s in one and %s in the other", n+1, t.Label(first[n]), t.Label(second[n]))
	}
	return a
}

// dirtyUpdate finds the transaction that failed, and one that read both elements.
func (t *teller) dirtyUpdate(f finding, key string) Anomaly {
	writers := make(map[histories.Value]int32)
	for _, p := range t.steps[f.key] {
		if step := t.Data.Step(p.step); step.Changes() {
			writers[t.Data.Unpack(step.Value)] = p.op
		}
	}
	for _, p := range t.steps[f.key] {
		if !t.isListRead(p) || t.at[p.step] == nowhere || t.at[p.step] < f.state {
			continue
		}
		before := nobody
		for _, element := range t.listAt(p) {
			writer, isWritten := writers[element]
			if !isWritten {
				continue
			}
			if writer == f.op && before != nobody && t.failed(before) {
				return t.tell(f.kind, "%s appended to "+key+" behind an element of %s, which failed, and %s read both", f.op, before, p.op)
			}
			before = writer
		}
	}
	return t.tell(f.kind, "%s appended to "+key+" behind an element of a transaction that failed", f.op)
}

// versionConflict adds the readers that tell the versions of writes which returned none.
func (t *teller) versionConflict(f finding, key string) Anomaly {
	text := "the versions of " + key + " that %s and %s tell contradict each other"
	named := []int32{f.op, f.other}
	if f.op == f.other {
		named = named[:1]
		text = "the versions of " + key + " that %s tells contradict each other"
		if f.state > 0 { // only a conflict of two writes has a state
			text = "%s wrote " + key + " twice, and the later write has no higher version"
		}
	}
	steps := t.steps[f.key]
	hasVersion := func(p place) bool { return number(t.Data.StepVersion(p.step)) >= 0 }
	var readers []int32
	for _, write := range steps {
		step := t.Data.Step(write.step)
		if !slices.Contains(named, write.op) || !step.Changes() || hasVersion(write) {
			continue
		}
		n := slices.IndexFunc(steps, func(p place) bool { return hasVersion(p) && t.Data.Step(p.step).Value == step.Value })
		if n >= 0 && !slices.Contains(named, steps[n].op) && !slices.Contains(readers, steps[n].op) {
			readers = append(readers, steps[n].op)
		}
	}
	if len(readers) > 0 {
		text += ", given the versions that %s" + strings.Repeat(" and %s", len(readers)-1) + " read"
	}
	return t.tell(f.kind, text, append(named, readers...)...)
}

// whoShowsOrder names, in a clause, a read which shows that a appended to a key before b appended an element. Two
// appends alone show no order. The reader is not a part of the cycle, so it is named by its event.
func (t *teller) whoShowsOrder(a, b, key int32, element histories.Datum) string {
	var state uint32
	for s, to, _ := t.history.steps(b); s < to; s++ {
		if step := t.Data.Step(s); step.Changes() && step.Key == key && step.Value == element {
			state = min(t.at[s], t.keys[key].read)
		}
	}
	for n := range t.Operations {
		i := (min(a, b) + int32(n)) % int32(len(t.Operations)) // the reader is mostly near
		for s, to, told := t.history.steps(i); told && s < to; s++ {
			of, changes := t.Data.StepKey(s)
			readsKey := of == key && !changes
			if readsKey && state <= t.at[s] && t.at[s] < silent {
				return fmt.Sprintf(", as the read of %s shows", words.Number(t.History, &t.Operations[i]))
			}
		}
	}
	return ""
}

// laterByVersion returns the write of b whose version puts it after what a wrote or read. If b wrote the key twice,
// its other write may have no version, or a lower one.
func (t *teller) laterByVersion(a, b int32, e edge) (write histories.Step, found bool) {
	if !t.isPartial() || (e != ww && e != rw) {
		return write, false
	}
	for n, pair := range t.registers.next {
		if pair.by != b {
			continue
		}
		earlier := t.Data.Step(t.registers.nextSteps[n][0])
		for s, to, _ := t.history.steps(a); s < to; s++ {
			if step := t.Data.Step(s); step.Key == earlier.Key && step.Value == earlier.Value && step.Changes() == (e == ww) {
				return t.Data.Step(t.registers.nextSteps[n][1]), true
			}
		}
	}
	return write, false
}

// sourceBefore returns the invocation of a transaction from which a read a key, and that was over before b began.
func (t *teller) sourceBefore(a, b, key int32) int32 {
	for s, to, _ := t.history.steps(a); s < to; s++ {
		of, state, ok := t.external(a, s)
		readsWriteOfKey := ok && of == key && state > 0 // the state 0 is the initial one
		if readsWriteOfKey && t.Operations[t.writer(key, state)].Precedes(&t.Operations[b]) {
			return t.Operations[t.writer(key, state)].Invoked
		}
	}
	return nobody
}
