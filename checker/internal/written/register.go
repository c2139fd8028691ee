package written

import (
	"slices"
	"sort"
	"sync"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file decides which write a read of a register missed. That takes three steps:
//
//  1. Find the writes that the read may have returned, its candidates. These are the writes of the
//     same value that were sent before the read completed. Usually there is just one.
//  2. Find the moment by which all candidates had surely taken effect.
//  3. Any write that was sent after that moment is newer than the read's value. The read missed it.
//
// A write has surely taken effect once it is acknowledged. A read may show that sooner, by returning the
// value before the acknowledgement. We call that an early read.
//
// Moments are given as positions, which are indexes of events in the history. An Entry is an operation
// together with the value (Datum) that it wrote or read.

// Register is a key whose writes replace each other. A delete writes nil. A read misses a write that
// began after every write of the read's value had taken effect:
//
//	write 1  |---|
//	write 1    |---|
//	delete           |---|
//	read 1                 |---|    missed the delete, whichever write it saw
//
// If one write of 1 had an unknown outcome, it might have taken effect after the delete, and the read
// would not count as stale. So the results are lower bounds: a read may be staler than they say.
type Register struct {
	initial histories.Datum
	writes  []Entry
	reads   func() []Entry
	// numberOf returns the number of the first write of a value, counting from 1, so that the write
	// is writes[number-1]. It returns 0 for the initial value, and -1 for a value that nobody wrote.
	numberOf func(histories.Datum) int32
	// repeated has the indexes of the writes of each value that has several. The initial value counts
	// as one write.
	repeated map[histories.Datum][]int32
	// indexes[n] is n. Slicing it gives a list of one index without an allocation.
	indexes []int32

	// The remaining fields are computed on first use.

	// firstEarlyReads has the first early read of each value, or nil, by the index of its first write.
	firstEarlyReads func() []*histories.Operation
	table           func() []Write       // the initial value, followed by an entry for each write
	effects         func() []writeEffect // an entry for each write
	// newestCandidates has, for each of the reads, the index of its newest candidate in table.
	newestCandidates func() []int32
	// firstMisses has, for each write, the result of Missed for a read whose newest candidate is that
	// write.
	firstMisses func() []*histories.Operation
}

// writeEffect has what steps 2 and 3 need to know about one write. In the names here, the proof of a
// write is the operation which shows that the write took effect: its acknowledgement, or an early read.
//
//	write 1  acknowledged at position 10
//	write 2  acknowledged at position 30, but a read returned 2 at position 20
//
// The write of 1 is known by position 10, and the write of 2 by position 20.
type writeEffect struct {
	// firstProofFromHere is for step 3. It is the earliest proof of this write or of any write that was
	// sent later, or nil. If this write is newer than a read's value, so are all those later writes.
	// Their earliest proof is therefore the first operation to show that the read's value is old.
	firstProofFromHere *histories.Operation
	// knownBy is for step 2. It is the position by which this write, and all earlier writes of the same
	// value, had surely taken effect.
	knownBy int32
	// mayComeLate is true if this write, or an earlier write of the same value, has no proof, for
	// example because it timed out. Such a write may take effect at any later time, so no read of the
	// value is surely stale, and knownBy must not be used.
	mayComeLate bool
}

// newRegister indexes the writes of a key, which are in order of invocation. reads and earlyReads are
// called only when they are needed.
func newRegister(initial histories.Datum, writes []Entry, reads, earlyReads func() []Entry) *Register {
	r := &Register{initial: initial, writes: writes, reads: reads, indexes: make([]int32, len(writes))}
	data := make([]histories.Datum, len(writes)+1)
	data[0] = initial
	for n, write := range writes {
		data[n+1] = write.Datum
		r.indexes[n] = int32(n)
	}
	var repeats bool // whether any value occurs twice in data
	r.numberOf, repeats = model.FirstPlaces(data)
	if repeats {
		r.findRepeated()
	}
	r.firstEarlyReads = sync.OnceValue(func() []*histories.Operation { return r.firstOfEachValue(earlyReads()) })
	r.table = sync.OnceValue(r.buildTable)
	r.newestCandidates = sync.OnceValue(r.findNewestCandidates)
	r.effects = sync.OnceValue(r.findEffects)
	r.firstMisses = sync.OnceValue(r.findFirstMisses)
	return r
}

// findRepeated fills in repeated.
func (r *Register) findRepeated() {
	r.repeated = map[histories.Datum][]int32{}
	for n, write := range r.writes {
		if isFirst := r.numberOf(write.Datum) == int32(n+1); !isFirst {
			r.repeated[write.Datum] = append(r.writesOf(write.Datum), int32(n))
		}
	}
}

// writesOf returns the indexes of all writes of a value, in order of invocation.
func (r *Register) writesOf(value histories.Datum) []int32 {
	if r.repeated != nil && r.repeated[value] != nil {
		return r.repeated[value]
	}
	if number := r.numberOf(value); number > 0 {
		return slices.Clip(r.indexes[number-1 : number])
	}
	return nil
}

// candidates returns the indexes of the writes that a read may have returned: the writes of its value
// that were sent before the read completed.
func (r *Register) candidates(read Entry) []int32 {
	list := r.writesOf(read.Datum)
	if len(list) == 0 || r.writes[list[len(list)-1]].Invoked <= read.Completed {
		return list // as for nearly all reads
	}
	return list[:sort.Search(len(list), func(i int) bool { return r.writes[list[i]].Invoked > read.Completed })]
}

// LastWriteOf returns the last write of a value that began at or before a position, or nil.
func (r *Register) LastWriteOf(value histories.Datum, position int32) *histories.Operation {
	if list := r.candidates(Entry{&histories.Operation{Completed: position}, value}); len(list) > 0 {
		return r.writes[list[len(list)-1]].Operation
	}
	return nil
}

// Explains reports whether a read returned the initial value, or one whose write had begun.
func (r *Register) Explains(read Entry) bool {
	return read.Datum == r.initial || len(r.candidates(read)) > 0
}

// isEarlyRead reports whether a read returned while the first write of its value was under way.
func (r *Register) isEarlyRead(read Entry) bool {
	n := r.numberOf(read.Datum) - 1
	return n >= 0 && r.writes[n].Invoked < read.Completed && read.Completed < r.writes[n].Completed
}

// firstOfEachValue returns, for each value, the early read that completed first. The result is indexed
// by the first write of the value.
func (r *Register) firstOfEachValue(reads []Entry) []*histories.Operation {
	first := make([]*histories.Operation, len(r.writes))
	for _, read := range reads {
		n := r.numberOf(read.Datum) - 1
		first[n] = FirstToComplete(first[n], read.Operation)
	}
	return first
}

// firstProofOf returns the first operation to show that the nth write took effect, or nil. That is an
// early read of its value, or else its acknowledgement. An early read does not count if it may have
// returned another write of the same value:
//
//	write 1      |----------------------|
//	write 1 again  |--|
//	read 1              |--|                 does not prove the first write, which may still come later
func (r *Register) firstProofOf(n int32) *histories.Operation {
	write := r.writes[n]
	read := r.firstEarlyReads()[n]
	if read != nil && len(r.candidates(Entry{read, write.Datum})) == 1 {
		return read
	}
	return write.acknowledgement()
}

// ownEffect returns the writeEffect of the nth write as if there were no other writes. findEffects adds
// what the other writes contribute.
//
// The two uses of an early read differ. If the value was sent twice, the read shows that one of the two
// writes took effect, but not which. That is enough for firstProofFromHere, which covers later writes
// too. It is not enough for knownBy, which needs a proof of this very write.
func (r *Register) ownEffect(n int32) writeEffect {
	e := writeEffect{firstProofFromHere: FirstToComplete(r.writes[n].acknowledgement(), r.firstEarlyReads()[n])}
	proof := r.firstProofOf(n)
	e.mayComeLate = proof == nil
	if proof != nil {
		e.knownBy = proof.Completed
	}
	return e
}

// findEffects returns the effect of each write, followed by a zero entry that stands for
// "no further write".
func (r *Register) findEffects() []writeEffect {
	all := make([]writeEffect, len(r.writes)+1)
	// Go backwards, so that firstProofFromHere of each write can include all later writes.
	for _, n := range slices.Backward(r.indexes) {
		all[n] = r.ownEffect(n)
		all[n].firstProofFromHere = FirstToComplete(all[n].firstProofFromHere, all[n+1].firstProofFromHere)
	}
	// After "write 1; write 2; write 1", a read of 1 may have returned either write of 1. Step 2 needs
	// the moment by which both had taken effect. So the second write of 1 takes the later knownBy of the
	// two, and may come late if either may.
	for _, list := range r.repeated {
		for i, n := range list[1:] {
			before := all[list[i]] // list[i] precedes n, since the loop skips list[0]
			all[n].knownBy = max(all[n].knownBy, before.knownBy)
			all[n].mayComeLate = all[n].mayComeLate || before.mayComeLate
		}
	}
	return all
}

// findFirstMisses does steps 2 and 3 in advance, for each write that can be the last candidate of a read:
//
//	write 1  |---|
//	write 2    |-----|          overlaps the write of 1, so it may be older
//	write 3         |---|       sent after 1 had taken effect, so it is newer
//
// The entry for the write of 1 is the first proof of the write of 3, or of any write after that. The entry
// is nil if there is no such proof.
func (r *Register) findFirstMisses() []*histories.Operation {
	effects := r.effects()
	all := make([]*histories.Operation, len(r.writes))
	for n := range all {
		if !effects[n].mayComeLate {
			firstNewerWrite := n + invokedBeforeNearStart(r.writes[n:], effects[n].knownBy)
			all[n] = effects[firstNewerWrite].firstProofFromHere
		}
	}
	return all
}

// effectSeenBy returns the effect of the last write that a read may have returned. It is zero if no
// write is a candidate.
func (r *Register) effectSeenBy(read Entry) writeEffect { return r.effectOfLast(r.candidates(read)) }

// effectOfLast returns the effect of the last of a read's candidates, which takes the earlier
// candidates into account.
func (r *Register) effectOfLast(list []int32) writeEffect {
	switch len(list) {
	case 0:
		return writeEffect{}
	case 1: // the common case, which does not need the table of all effects
		return r.ownEffect(list[0])
	default:
		return r.effects()[list[len(list)-1]]
	}
}

// source returns the write that a read returned, or nil if several writes or the initial value may
// explain the read.
func (r *Register) source(read Entry) *histories.Operation {
	if list := r.candidates(read); len(list) == 1 && read.Datum != r.initial {
		return r.writes[list[0]].Operation
	}
	return nil
}

// Missed returns the first operation to show a newer value than a read returned, or nil. The read is
// stale only if that operation precedes it.
func (r *Register) Missed(read Entry) *histories.Operation {
	list := r.candidates(read)
	if len(list) == 0 { // the read returned no write, so every write counts as newer
		return r.effects()[0].firstProofFromHere
	}
	return r.firstMisses()[list[len(list)-1]]
}

// MissedAcknowledgement is like Missed, but returns only a write that was acknowledged before the read
// began. It returns the first such write that is newer than the read's value, or nil.
func (r *Register) MissedAcknowledgement(read Entry) *histories.Operation {
	seen := r.effectSeenBy(read)
	if seen.mayComeLate {
		return nil
	}
	for _, write := range InvokedBetween(r.writes, seen.knownBy, read.Invoked) {
		if write.Precedes(read.Operation) {
			return write.Operation
		}
	}
	return nil
}

// mayHideMiss reports whether a read may be stale although Missed finds nothing:
//
//	write 1; write 1 again, which times out; write 2; read 1
//
// The second write of 1 may have taken effect after the write of 2. If it did not, the read is stale.
// Only a search through the possible orders could tell. The sign of such a case is that another value
// was written or read after the read's value had taken effect, and before the read began.
func (r *Register) mayHideMiss(read Entry) bool {
	valueKnownAt := r.effectSeenBy(read).knownBy
	writes := InvokedBetween(r.writes, valueKnownAt, read.Invoked)
	if len(writes) == 0 {
		return false
	}
	showedOtherValue := func(e Entry) bool { return e.Precedes(read.Operation) && e.Datum != read.Datum }
	// A read of another value is a sign only if that value may be newer, which means that its last
	// candidate is one of these writes or a later one.
	readNewerValue := func(other Entry) bool {
		list := r.candidates(other)
		return showedOtherValue(other) && len(list) > 0 && r.writes[list[len(list)-1]].Invoked >= valueKnownAt
	}
	return slices.ContainsFunc(writes, showedOtherValue) || slices.ContainsFunc(InvokedBetween(r.reads(), valueKnownAt, read.Invoked), readNewerValue)
}

// InvokedBetween returns the entries that were sent at or after the position from, and before the
// position to.
func InvokedBetween(all []Entry, from, to int32) []Entry {
	all = all[CountInvokedBefore(all, from):]
	return all[:CountInvokedBefore(all, to)]
}
