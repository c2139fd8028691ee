package order

import (
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// keyValues numbers the values that were or may have been written to a key. The number of a value is
// the place of its first write in writes.
type keyValues struct {
	// writes are in order of invocation, after noOp for the initial value. numbers has their values.
	writes, numbers []int32
	// invoked has the positions of the writes, without the initial value.
	invoked []int32
	hasCAS  bool
	// second and last have, by number, the second and the last write of the value. second is set only if it repeats.
	second, last []int32
	// number returns noValue for a value that nobody wrote.
	number func(histories.Datum) int32
}

const noValue int32 = -1

func (r *resolver) valuesOf(key int32) *keyValues {
	list := r.view.Keys[key]
	v := &keyValues{writes: append(make([]int32, 0, len(list)/2+1), noOp), invoked: make([]int32, 0, len(list)/2)}
	written := append(make([]histories.Datum, 0, len(list)/2+1), r.spec.Start(key))
	for i, op := range r.view.onKey(key) {
		if Writes(op) {
			v.invoked = append(v.invoked, op.Invoked)
			v.hasCAS = v.hasCAS || op.F == histories.CAS
			v.writes = append(v.writes, i)
			written = append(written, model.Written(op))
		}
	}
	var repeats bool
	v.number, repeats = model.FirstPlaces(written)
	v.numbers = make([]int32, len(written))
	v.last = make([]int32, len(written))
	if repeats {
		v.second = make([]int32, len(written))
	}
	for place, value := range written {
		n := int32(place)
		if repeats {
			n = v.number(value)
		}
		v.numbers[place] = n
		if int(n) != place && !v.isRepeated(n) {
			v.second[n] = v.writes[place]
		}
		v.last[n] = v.writes[place]
	}
	return v
}

// isRepeated reports whether the value with a number has several writes. The initial value counts as one.
func (v *keyValues) isRepeated(n int32) bool { return n != noValue && v.last[n] != v.writes[n] }

// isAmbiguous reports whether several writes can explain that an operation found the value with a number. A write that
// began after the operation cannot.
func (v *keyValues) isAmbiguous(h *histories.History, op *histories.Operation, n int32) bool {
	return v.isRepeated(n) && !op.Precedes(&h.Operations[v.second[n]])
}

// findPhantoms records the operations that saw a value before any write of it had begun. That needs no
// order of the writes, and so works if values repeat:
//
//	write 1  |---|
//	write 1    |-------|
//	read 7        |---|
//	write 7               |---|    or no such write at all
//
// A read may be old, but it follows a write of its value. And in ordered lag too, a write follows all
// that was over before it began. So no order has a place for this read. The same is true of a
// compare-and-set that succeeded, and the value that it expected.
func (r *resolver) findPhantoms(reg *registerOrder) {
	ops := r.view.History.Operations
	for _, i := range r.view.Keys[reg.key] {
		op := &ops[i]
		var value histories.Datum
		var never, later string
		switch {
		case r.isInformativeRead(op):
			value = op.Result
			later = readTooEarly
		case op.F == histories.CAS && op.Outcome == histories.Happened:
			value = op.Argument
			never = expectedUnwritten
			later = "the compare-and-set was over before the value that it expected was written"
		default:
			continue
		}
		n := reg.values.number(value)
		if n == noValue {
			reg.addFlaw(verdicts.KindPhantom, never, i)
		} else if first := reg.values.writes[n]; first != noOp && op.Precedes(&ops[first]) {
			reg.addFlaw(verdicts.KindPhantom, later, first, i)
		}
	}
}

// Why an operation is a phantom.
const (
	readTooEarly      = "the read was over before the write was invoked"
	expectedUnwritten = "it expected a value that was never written"
)
