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
	// isRegister is false if the key has other operations than reads, writes, compare-and-sets and deletes.
	isRegister bool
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

// indexRegisters returns an element for each of History.Keys.
func indexRegisters(h *histories.History) []registerHistory {
	all := make([]registerHistory, len(h.Keys))
	for key := range all {
		all[key] = registerHistory{isRegister: true, sent: map[histories.Datum][]int32{}}
	}
	var reads []*histories.Operation
	for i := range h.Operations {
		op := &h.Operations[i]
		r := &all[op.Key]
		value, isWrite := valueWrittenBy(h, op)
		switch {
		case op.Outcome == histories.Failed:
		case isWrite:
			r.sent[value] = append(r.sent[value], op.Invoked)
			r.known = append(r.known, knownValue{position: op.Completed, value: value}) // Open if it is not acknowledged
		case op.F != histories.Read:
			r.isRegister = false
		case wasAnswered(op):
			reads = append(reads, op)
		}
	}
	addFirstReads(all, reads)
	for _, r := range all {
		sortKnownValues(r.known)
	}
	return all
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

func addFirstReads(all []registerHistory, reads []*histories.Operation) {
	slices.SortFunc(reads, func(a, b *histories.Operation) int { return cmp.Compare(a.Completed, b.Completed) })
	wasRead := map[keyAndValue]bool{}
	for _, read := range reads {
		r := &all[read.Key]
		if value := (keyAndValue{read.Key, read.Result}); !wasRead[value] && len(r.sent[read.Result]) > 0 {
			wasRead[value] = true
			r.known = append(r.known, knownValue{position: read.Completed, value: read.Result})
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

// isPlainlyFresh reports whether an answered read of the register cannot have been stale.
func (r *registerHistory) isPlainlyFresh(read *histories.Operation) bool {
	if !r.isRegister || read.F != histories.Read {
		return false
	}
	n := sort.Search(len(r.known), func(i int) bool { return r.known[i].position > read.Invoked })
	if n == 0 {
		return true
	}
	otherKnownAt := r.known[n-1].position
	if r.known[n-1].value == read.Result {
		otherKnownAt = r.known[n-1].otherKnownAt
	}
	sent := r.sent[read.Result]
	writes, _ := slices.BinarySearch(sent, read.Completed)
	return writes > 0 && otherKnownAt < sent[writes-1]
}
