package written

import "github.com/stalemate-io/stalemate/internal/histories"

// The checks often ask how new the value of a read was. If values repeat, several writes may explain
// a read. These writes are its candidates. In this example, the numbers on the left are positions,
// that is, indexes of events in the history:
//
//	0 to 1    write a
//	2 to 5    write b
//	3 to 6    write a
//	4 to 7    read a     may have returned either write of a
//
// Whichever write the read returned, its value was sent at 0 or later, and had taken effect by 6. A
// State keeps these two bounds, so that callers can compare reads without looking at each candidate.

// State is what is certain about the contents of a register that an operation wrote or returned.
type State struct {
	// Write is the operation's own write, or the newest candidate of a read. It is the initial value
	// if a read has no candidate.
	*Write
	// Begun is the position at which the oldest candidate was sent, so the state is at least that
	// new. Known is the position by which all candidates had taken effect, so the state lacks every
	// write that was sent later. Both differ from the fields of Write only if a read has several
	// candidates.
	Begun, Known int32
}

// State returns the state of the register just after the write.
func (w *Write) State() State { return State{Write: w, Begun: w.Begun, Known: w.Known} }

// StateReadBy returns the state that a read returned.
func (r *Register) StateReadBy(read Entry) State {
	c := r.Candidates(read)
	switch c.Len() {
	case 0:
		return r.table()[0].State() // the table has the initial value first, and then the writes
	case 1:
		return c.At(0).State()
	}
	return State{Write: c.At(c.Len() - 1), Begun: c.Begun(), Known: c.Known()}
}

// StateOfRead is StateReadBy for the ith entry of Index.Reads. It is faster, because it looks up the
// value of each read only once, however many passes ask for it.
func (r *Register) StateOfRead(i int) State {
	// Only a value that was written more than once can have several candidates.
	if read := r.reads()[i]; r.repeated != nil && r.repeated[read.Datum] != nil {
		return r.StateReadBy(read)
	}
	return r.table()[r.newestCandidates()[i]].State()
}

// MissedBy returns the first operation that showed a newer value than the state s, or nil. It is like
// Missed, for a read whose State the caller already has.
func (r *Register) MissedBy(s State) *histories.Operation {
	if s.IsInitial() {
		// Every write is newer than the initial value, so take the first proof of any write.
		return r.effects()[0].firstProofFromHere
	}
	return r.firstMisses()[s.index]
}

// findNewestCandidates returns, for each read, the index in Register.table of its newest candidate.
// A read without a candidate gets 0, which stands for the initial value.
func (r *Register) findNewestCandidates() []int32 {
	reads := r.reads()
	newest := make([]int32, len(reads))
	for i, read := range reads {
		if list := r.candidates(read); len(list) > 0 {
			newest[i] = list[len(list)-1] + 1 // skip the initial value, which comes first in the table
		}
	}
	return newest
}

// IsAmbiguous reports whether the read may also have returned an older write of the same value than
// s.Write.
func (s State) IsAmbiguous() bool { return s.Begun != s.Write.Begun }
