package written

import (
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// This file finds the first reads of a register: the reads that returned a write before it was
// acknowledged. That is simple if the write has a new value. If the key has had the value before, the
// read may also have returned the older write, and the first read is ambiguous.
//
// Writes are given as indexes into Register.writes. The candidates of a read are the writes of its
// value that were sent before it completed. Several candidates may be attempts of one client that
// retried. An early read is one that returned a write's value while that write was unacknowledged.

func (r *Register) firstReads() []FirstRead {
	return append(r.firstReadsOfNewValues(), r.firstReadsOfRepeatedValues()...)
}

// firstReadsOfNewValues returns the first read of each value, if no write of the value had been
// acknowledged by then.
func (r *Register) firstReadsOfNewValues() (all []FirstRead) {
	for n, read := range r.firstEarlyReads() {
		if read == nil {
			continue
		}
		attempts := r.entriesOf(r.candidates(Entry{read, r.writes[n].Datum}))
		wasAcknowledged := func(attempt Entry) bool { return attempt.Completed < read.Completed }
		if !slices.ContainsFunc(attempts, wasAcknowledged) {
			all = append(all, FirstRead{Read: read, Writes: attempts})
		}
	}
	return all
}

// firstReadsOfRepeatedValues returns the reads that may be the first sign of a write whose value the
// key has had before:
//
//	write 1; delete, which times out; read nil
//
// The read shows either the delete, or a node that never got the write of 1. A write that directly
// follows another write of the same value is left out, because no read can tell the two apart.
func (r *Register) firstReadsOfRepeatedValues() (all []FirstRead) {
	if len(r.repeated) == 0 {
		return nil
	}
	for n, read := range r.earlyReadOfEachWrite() {
		value := r.writes[n].Datum
		isFirstOfValue := r.numberOf(value) == int32(n+1) // numberOf counts the writes from 1
		if read == nil || isFirstOfValue || value == r.valueWrittenBefore(n) {
			continue
		}
		candidates := r.candidates(Entry{read, value})
		// The attempts are this write and the later candidates.
		first, _ := slices.BinarySearch(candidates, int32(n))
		attempts := candidates[first:min(len(candidates), first+maxAttemptsOfFirstRead)]
		all = append(all, FirstRead{Read: read, Writes: r.entriesOf(attempts), IsAmbiguous: true})
	}
	return all
}

// maxAttemptsOfFirstRead limits the Writes of an ambiguous FirstRead. That keeps the work linear
// during an outage in which thousands of writes of a few values time out. A write beyond the limit
// still gets a FirstRead of its own, unless it directly follows a write of the same value.
const maxAttemptsOfFirstRead = 64

// earlyReadOfEachWrite returns, for each write, the first read that returned its value while the
// write was unacknowledged. A read does not count if a later write of the value had been
// acknowledged, since that write explains it.
func (r *Register) earlyReadOfEachWrite() []*histories.Operation {
	first := make([]*histories.Operation, len(r.writes))
	for _, read := range r.reads() {
		for _, n := range slices.Backward(r.candidates(read)) {
			wasAcknowledged := r.writes[n].Completed < read.Completed
			hasEarlierRead := FirstToComplete(first[n], read.Operation) != read.Operation
			if wasAcknowledged || hasEarlierRead {
				break
			}
			first[n] = read.Operation
		}
	}
	return first
}

// valueWrittenBefore returns the value of the write that was sent before the nth, or the initial value.
func (r *Register) valueWrittenBefore(n int) histories.Datum {
	if n == 0 {
		return r.initial
	}
	return r.writes[n-1].Datum
}

func (r *Register) entriesOf(indexes []int32) []Entry {
	entries := make([]Entry, len(indexes))
	for i, n := range indexes {
		entries[i] = r.writes[n]
	}
	return entries
}
