package written

import "github.com/stalemate-io/stalemate/histories"

// State is what is certain about the contents of a register that an operation wrote or returned.
type State struct {
	// Write is the operation's own write, or the newest candidate of a read. It is the initial value if a read has no
	// candidate.
	*Write
	// The state is at least as new as the position Begun, and lacks every write that began after Known. They differ from
	// the fields of Write only if a read has several candidates.
	Begun, Known int32
}

// State returns the state of the register just after the write.
func (w *Write) State() State { return State{Write: w, Begun: w.Begun, Known: w.Known} }

// StateReadBy returns the state that a read returned.
func (r *Register) StateReadBy(read Entry) State {
	c := r.Candidates(read)
	switch c.Len() {
	case 0:
		return r.table()[0].State()
	case 1:
		return c.At(0).State()
	}
	return State{Write: c.At(c.Len() - 1), Begun: c.Begun(), Known: c.Known()}
}

// StateOfRead is StateReadBy for the ith of Index.Reads. It is faster, because all passes over the reads share one lookup
// of each value.
func (r *Register) StateOfRead(i int) State {
	if read := r.reads()[i]; r.repeated != nil && r.repeated[read.Datum] != nil {
		return r.StateReadBy(read)
	}
	return r.table()[r.newestCandidates()[i]].State()
}

// MissedBy is Missed for a read whose state is known.
func (r *Register) MissedBy(s State) *histories.Operation {
	if s.IsInitial() {
		return r.effects()[0].firstProofFromHere
	}
	return r.firstMisses()[s.index]
}

func (r *Register) findNewestCandidates() []int32 {
	reads := r.reads()
	newest := make([]int32, len(reads))
	for i, read := range reads {
		if list := r.candidates(read); len(list) > 0 {
			newest[i] = list[len(list)-1] + 1
		}
	}
	return newest
}

// IsAmbiguous reports whether an older write than Write may have made the state.
func (s State) IsAmbiguous() bool { return s.Begun != s.Write.Begun }
