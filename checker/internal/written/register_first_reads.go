package written

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// A read may prove that a write took effect before any acknowledgement does. The earliest such read
// is the write's FirstRead. This file finds the first reads of a register. There are two cases:
//
//	write 1; write 2, which times out; read 2    a new value: the read proves the write of 2
//	write 1; delete, which times out; read nil   a repeated value: the read is ambiguous
//
// In the second case the key was nil before. So the read shows either the delete, or a node that
// never got the write of 1.
//
// A client may retry a write, so a FirstRead lists all attempts that the read may have returned.
// They come from Register.candidates, which returns the writes of the read's value that were sent
// before the read completed. Writes are given as indexes into Register.writes.

func (r *Register) firstReads() []FirstRead {
	return append(r.firstReadsOfNewValues(), r.firstReadsOfRepeatedValues()...)
}

// firstReadsOfNewValues returns the first read of each value, if no write of the value had been
// acknowledged by then.
func (r *Register) firstReadsOfNewValues() (all []FirstRead) {
	// firstEarlyReads has an entry for the first write of each value: the first read that returned the
	// value while that write was unacknowledged. Such a read is not the first evidence if a retry of the
	// write had already been acknowledged.
	for n, read := range r.firstEarlyReads() {
		if read == nil {
			continue
		}
		attempts := xslices.LookUpAll(r.candidates(Entry{read, r.writes[n].Datum}), r.writes)
		wasAcknowledged := func(attempt Entry) bool { return attempt.Completed < read.Completed }
		if !slices.ContainsFunc(attempts, wasAcknowledged) {
			all = append(all, FirstRead{Read: read, Writes: attempts})
		}
	}
	return all
}

// firstReadsOfRepeatedValues returns the ambiguous first reads, for the writes of a value that the key
// has had before. In "write 1; write 2; write 1; write 1", it considers only the third write. The first
// two write new values. The fourth directly follows a write of the same value, so no read can tell the
// two apart.
func (r *Register) firstReadsOfRepeatedValues() (all []FirstRead) {
	if len(r.repeated) == 0 {
		return nil
	}
	for n, read := range r.firstReadOfEachWrite() {
		value := r.writes[n].Datum
		isFirstOfValue := r.numberOf(value) == int32(n+1) // numberOf counts the writes from 1
		if read == nil || isFirstOfValue || value == r.valueWrittenBefore(n) {
			continue
		}
		candidates := r.candidates(Entry{read, value})
		// The read may have returned write n, or any retry of it. So keep the candidates from n on.
		first, _ := slices.BinarySearch(candidates, int32(n))
		attempts := candidates[first:min(len(candidates), first+maxAttemptsOfFirstRead)]
		all = append(all, FirstRead{Read: read, Writes: xslices.LookUpAll(attempts, r.writes), IsAmbiguous: true})
	}
	return all
}

// maxAttemptsOfFirstRead limits the Writes of an ambiguous FirstRead. That keeps the work linear
// during an outage in which thousands of writes of a few values time out. A write beyond the limit
// still gets a FirstRead of its own, unless it directly follows a write of the same value.
const maxAttemptsOfFirstRead = 64

// firstReadOfEachWrite returns, for each write, the first read that returned its value while the write
// was unacknowledged, or nil. A read does not count for a write if a later write of the same value
// explains the read:
//
//	write 1, which times out
//	write 1, acknowledged
//	read 1                      says nothing about the first write
func (r *Register) firstReadOfEachWrite() []*histories.Operation {
	first := make([]*histories.Operation, len(r.writes))
	for _, read := range r.reads() {
		// Go from the newest write of the value to the oldest, and stop at an acknowledged write, as in
		// the example. Also stop at a write that already has an earlier read. That earlier read was tried
		// on the older writes too, so this read cannot be their first.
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
