package order

import (
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// A read is stale if a value was known before it began that is newer than every write that it may
// have seen. To see that, one needs neither the order of the writes nor which of them the read saw.
//
//	write 1  |---|
//	write 1    |---|
//	write 2          |---|
//	read 1                 |---|  stale, whichever write of 1 it saw
//
// If one write of 1 had an unknown outcome, it might have taken effect after the write of 2, and the
// read would not count as stale.
//
// The read saw a write of its value that began before the read ended, or the initial value. Each of
// these had taken effect once it had completed. If the value has only one write, that had taken
// effect as soon as any operation had shown the value. A write that began after all this is newer
// than each of them, in every order. Otherwise a write of unknown outcome has no such moment, and
// nothing is certainly newer than it. Of two values that have one write each, one is also newer
// if a compare-and-set or an observer went to it from the other.
//
// The newer write is known once it has completed, or once its value was returned if no other write
// has that value. A read that began after that has missed it. It may have missed more, and for
// longer, so its lag is a lower bound. A read that is not found may still be stale.

// MeasureByValue looks again for stale reads on a key on which the rules of stale.go found none,
// and reports whether there are any.
func (res *Result) MeasureByValue(key int32) bool {
	reg := res.Registers[key].byRules()
	r := res.resolver
	if reg == nil || len(reg.stale) > 0 || (!reg.chosen && reg.Undecided == "") {
		return false
	}
	h := r.v.History
	ops := h.Operations
	values := r.recordValues(reg)
	values.addSuccessors(h, reg)
	// For each write in order of invocation: which operation first showed it or a later write.
	all := values.writes[1:]
	soonest := make([]int32, len(all))
	invoked := make([]int32, len(all))
	for n, i := range all {
		soonest[n] = noOp
		if v := &values.records[values.numbers[n+1]]; v.writers == 1 {
			soonest[n] = v.known
		} else if ops[i].Outcome == histories.Happened {
			soonest[n] = i
		}
		invoked[n] = ops[i].Invoked
	}
	for n := len(all) - 2; n >= 0; n-- {
		soonest[n] = firstCompleted(h, soonest[n], soonest[n+1])
	}
	for _, i := range r.v.Keys[key] {
		op := &ops[i]
		if !r.isSeen(op) {
			continue
		}
		v := values.recordOf(op.Result)
		if v == nil {
			continue
		}
		since, some := values.inEffectBy(h, v, op)
		if !some {
			continue
		}
		missed := v.replaced
		if n, _ := slices.BinarySearch(invoked, since); n < len(all) {
			missed = firstCompleted(h, missed, soonest[n])
		}
		if missed != noOp && ops[missed].Precedes(op) {
			reg.stale = append(reg.stale, StaleRead{Op: i, Missed: missed, Lag: Lag(h, missed, i), Behind: 1})
		}
	}
	return len(reg.stale) > 0
}

// valueRecord is what is known of one value of a key.
type valueRecord struct {
	from, writers int32 // where its writes are in valueRecords, and how many
	// If there is only one writer, known is the operation that first showed the value, and replaced
	// the one that first showed a value that certainly follows it. Both may be noOp.
	known, replaced int32
}

// valueRecords has the records of a key, by the numbers of their values.
type valueRecords struct {
	*keyValues
	records []valueRecord
	// began and ended are sorted by value, and then by invocation. They have the position at which
	// each write began, and that by which it and the earlier writes of its value had completed. Both are
	// -1 for the initial value.
	began, ended []int32
}

// recordOf returns the record of a value, or nil if nobody wrote it.
func (values *valueRecords) recordOf(value histories.Datum) *valueRecord {
	n := values.number(value)
	if n == noValue {
		return nil
	}
	return &values.records[n]
}

func (r *resolver) recordValues(reg *keyOrder) *valueRecords {
	h := r.v.History
	if reg.values == nil {
		reg.values = r.valuesOf(reg.key)
	}
	writes := len(reg.values.writes)
	values := &valueRecords{keyValues: reg.values, records: make([]valueRecord, writes), began: make([]int32, writes), ended: make([]int32, writes)}
	for _, n := range values.numbers {
		values.records[n].writers++
	}
	from := int32(0)
	for n, counted := range values.records {
		values.records[n] = valueRecord{from: from, known: noOp, replaced: noOp}
		from += counted.writers
	}
	for place, i := range values.writes {
		v := &values.records[values.numbers[place]]
		began, ended := int32(-1), int32(-1)
		if i != noOp {
			began, ended = h.Operations[i].Invoked, h.Operations[i].Completed
		}
		at := v.from + v.writers
		if v.writers > 0 {
			ended = max(ended, values.ended[at-1])
		}
		values.began[at], values.ended[at] = began, ended
		v.writers++
	}
	for _, i := range r.v.Keys[reg.key] {
		op := &h.Operations[i]
		if op.Outcome != histories.Happened || (!Writes(op) && !r.isSeen(op)) {
			continue
		}
		v := values.recordOf(WroteOrSaw(op))
		if v == nil || v == &values.records[0] { // the initial value is known from the start
			continue
		}
		if op.Completed > values.began[v.from] {
			v.known = firstCompleted(h, v.known, i)
		}
	}
	return values
}

// addSuccessors notes which values were replaced by a compare-and-set, or before the eyes of one
// observer. That shows the order even of writes that overlap.
func (values *valueRecords) addSuccessors(h *histories.History, reg *keyOrder) {
	if reg.relation == nil || reg.Undecided != "" {
		return
	}
	ofState := make([]*valueRecord, len(reg.states))
	for s := range reg.states {
		ofState[s] = values.recordOf(reg.states[s].Value)
	}
	for _, e := range reg.relation.edges {
		if int(max(e.from, e.to)) >= reg.relation.states {
			continue
		}
		older, newer := ofState[e.from], ofState[e.to]
		if older.writers == 1 && newer.writers == 1 {
			older.replaced = firstCompleted(h, older.replaced, newer.known)
		}
	}
}

// inEffectBy returns the position by which every write that a read may have seen had taken effect.
// some is false if there is no such write.
func (values *valueRecords) inEffectBy(h *histories.History, v *valueRecord, read *histories.Operation) (position int32, some bool) {
	n, _ := slices.BinarySearch(values.began[v.from:v.from+v.writers], read.Completed)
	switch {
	case n == 0:
		return 0, false
	case v.writers == 1 && v.known != noOp:
		return h.Operations[v.known].Completed, true
	}
	return values.ended[int(v.from)+n-1], true
}

// firstCompleted returns the one of two operations that completed first. Either may be noOp.
func firstCompleted(h *histories.History, a, b int32) int32 {
	if a == noOp || (b != noOp && h.Operations[b].Completed < h.Operations[a].Completed) {
		return b
	}
	return a
}
