package verify

import (
	"cmp"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Without an order of the operations, the verifier cannot list the stale reads. But a read of a register is plainly fresh
// if no other value became known between the sending of its write and its own start:
//
//	write 1; write 2; read 2            fresh
//	write 1; write 2; read 1            not fresh, since the 2 became known after the 1 was sent
//	write 1 and 2 at once; read 1       not plainly fresh, although it may be

// registerHistory has the writes of one key.
type registerHistory struct {
	// hasOtherChanges is set if the key has other updates than writes, compare-and-sets and deletes.
	hasOtherChanges bool
	// sent has the positions at which each value was sent, in order.
	sent map[histories.Datum][]int32
	// known has each acknowledgement, and the first read of each value, in order.
	known []knownValue
}

type knownValue struct {
	position int32
	value    histories.Datum
	// otherKnownAt is the last earlier position at which another value became known, or beforeHistory.
	otherKnownAt int32
}

// registerAccess is what a plain operation, or a step of a transaction, did with a key.
type registerAccess struct {
	key   histories.Value
	value histories.Datum
	// If neither is set, the key is no register.
	isRead, isWrite bool
}

func registerAccesses(h *histories.History, op *histories.Operation) func(yield func(registerAccess) bool) {
	return func(yield func(registerAccess) bool) {
		if !op.F.HasSteps() {
			access := registerAccess{key: h.Keys[op.Key], value: op.Result, isRead: op.F == histories.Read}
			if value, isWrite := valueWrittenBy(h, op); isWrite {
				access = registerAccess{key: access.key, value: value, isWrite: true}
			}
			yield(access)
			return
		}
		for i, end := stepRange(h, op); i < end; i++ {
			step := h.Data.Step(i)
			key := h.Data.Unpack(h.Data.StepKeys()[step.Key])
			if !yield(registerAccess{key: key, value: step.Value, isRead: step.Kind == histories.StepRead, isWrite: step.Kind == histories.StepWrite}) {
				return
			}
		}
	}
}

// registerIndex has the history of each key that an operation used without failing.
type registerIndex map[histories.Value]*registerHistory

func indexRegisters(h *histories.History) registerIndex {
	all := registerIndex{}
	var answered []*histories.Operation
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.Outcome != histories.Failed {
			all.addUpdates(h, op)
		}
		if wasAnswered(op) {
			answered = append(answered, op)
		}
	}
	all.addFirstReads(h, answered)
	for _, r := range all {
		sortKnownValues(r.known)
	}
	return all
}

func (all registerIndex) addUpdates(h *histories.History, op *histories.Operation) {
	for access := range registerAccesses(h, op) {
		if all[access.key] == nil {
			all[access.key] = &registerHistory{sent: map[histories.Datum][]int32{}}
		}
		r := all[access.key]
		if access.isWrite {
			r.sent[access.value] = append(r.sent[access.value], op.Invoked)
			r.known = append(r.known, knownValue{position: op.Completed, value: access.value}) // Open if it is not acknowledged
		} else if !access.isRead {
			r.hasOtherChanges = true
		}
	}
}

// valueWrittenBy returns the value that an operation gives to a register.
func valueWrittenBy(h *histories.History, op *histories.Operation) (_ histories.Datum, isWrite bool) {
	switch op.F {
	case histories.Write:
		return op.Argument, true
	case histories.CAS:
		return op.Result, true // the Result of a compare-and-set is its new value
	default:
		return nilDatum, h.Functions[op.F] == "delete"
	}
}

func (all registerIndex) addFirstReads(h *histories.History, answered []*histories.Operation) {
	slices.SortFunc(answered, func(a, b *histories.Operation) int { return cmp.Compare(a.Completed, b.Completed) })
	wasRead := map[registerAccess]bool{}
	for _, op := range answered {
		for access := range registerAccesses(h, op) {
			if r := all[access.key]; access.isRead && !wasRead[access] && len(r.sent[access.value]) > 0 {
				wasRead[access] = true
				r.known = append(r.known, knownValue{position: op.Completed, value: access.value})
			}
		}
	}
}

func sortKnownValues(known []knownValue) {
	slices.SortFunc(known, func(a, b knownValue) int { return cmp.Compare(a.position, b.position) })
	otherKnownAt := int32(beforeHistory)
	for i := range known {
		if i > 0 && known[i-1].value != known[i].value {
			otherKnownAt = known[i-1].position
		}
		known[i].otherKnownAt = otherKnownAt
	}
}

// isPlainlyFresh reports whether nothing that an answered operation has read can have been stale.
func (all registerIndex) isPlainlyFresh(h *histories.History, op *histories.Operation) bool {
	for access := range registerAccesses(h, op) {
		r := all[access.key]
		if r.hasOtherChanges || (access.isRead && !r.isPlainlyFresh(op, access.value)) {
			return false
		}
	}
	return true
}

// isPlainlyFresh reports whether a value that a read of the register returned cannot have been stale.
func (r *registerHistory) isPlainlyFresh(read *histories.Operation, value histories.Datum) bool {
	n := sort.Search(len(r.known), func(i int) bool { return r.known[i].position > read.Invoked })
	if n == 0 {
		return true
	}
	otherKnownAt := r.known[n-1].position
	if r.known[n-1].value == value {
		otherKnownAt = r.known[n-1].otherKnownAt
	}
	sent := r.sent[value]
	writes, _ := slices.BinarySearch(sent, read.Completed)
	if writes > 0 && sent[writes-1] == read.Invoked { // a transaction may write the value after it has read it
		writes, _ = slices.BinarySearch(sent, read.Invoked)
	}
	return writes > 0 && otherKnownAt < sent[writes-1]
}
