package missed

import (
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// Real time does not order two writes that overlap. If no order of all writes is known either, this file finds out
// which of two such writes is newer, so that a read of the older one is listed.

// successor is a write that overlaps another one, and is newer.
type successor struct {
	*written.Write
	isCertain bool
}

// successorOf returns a successor of the state that a read returned. Its Write is nil if there is none.
func (r *registerReads) successorOf(read *histories.Operation, state written.State) successor {
	if newer := r.writeFoundByLevels(read, state); newer != nil {
		return successor{Write: newer, isCertain: true}
	}
	if state.IsAmbiguous() {
		return successor{}
	}
	if r.successors[r.key] == nil {
		r.successors[r.key] = r.findSuccessors()
	}
	return r.successors[r.key][state.Write]
}

// writeFoundByLevels returns the overlapping write that the checks of the levels say a read has missed, or nil. They
// know such writes from versions, and from the order of a node's reads or a client's writes.
func (r *registerReads) writeFoundByLevels(read *histories.Operation, state written.State) *written.Write {
	missed := r.FoundStale(r.key, read)
	if missed == nil {
		return nil
	}
	newer := r.register.WriteOf(missed)
	if shown := written.InvokedBetween(r.Index.Reads(r.key), missed.Invoked, missed.Invoked+1); newer == nil && len(shown) > 0 {
		newer = r.register.Candidates(shown[0]).Only()
	}
	if newer == nil || newer.IsInitial() || newer == state.Write {
		return nil
	}
	overlapsState := newer.Begun <= state.Known && newer.Known >= state.Begun
	if !overlapsState {
		return nil
	}
	return newer
}

// findSuccessors looks for two signs. A compare-and-set or a transaction certainly follows the write that it found.
// And a write probably follows another if its own node returns it once both are known, unless a linearizable path then
// returns the other one:
//
//	write 1 at n1  |------|
//	write 2 at n1    |------|
//	read 2 at n1               |--|
func (r *registerReads) findSuccessors() map[*written.Write]successor {
	found := map[*written.Write]successor{}
	writes := r.register.Writes()
	// These are indexed by Write.Number.
	lastOwnRead := make([]int32, len(writes)+1)
	lastLinearizableRead := make([]int32, len(writes)+1)
	for i, read := range r.Index.Reads(r.key) {
		state := r.register.StateOfRead(i)
		if state.IsInitial() || state.IsAmbiguous() {
			continue
		}
		if r.IsPathLinearizable[read.Path] {
			lastLinearizableRead[state.Number()] = read.Invoked
		}
		if own := r.register.WriteOf(read.Operation); own != nil && own != state.Write && own.Begun < state.Known {
			found[state.Write] = successor{Write: own, isCertain: true}
		} else if read.Node == state.Node && read.Node != 0 {
			lastOwnRead[state.Number()] = read.Invoked
		}
	}
	addIfReadLater := func(older, newer *written.Write) {
		bothKnown := max(older.Known, newer.Known)
		isRefuted := lastLinearizableRead[older.Number()] > bothKnown
		if found[older].Write == nil && lastOwnRead[newer.Number()] > bothKnown && !isRefuted {
			found[older] = successor{Write: newer}
		}
	}
	for n := range writes {
		write := &writes[n]
		if write.F == histories.CAS && write.Shown != nil {
			expected := r.register.Candidates(written.Entry{Operation: write.Operation, Datum: write.Argument}).Only()
			if expected != nil && expected != write && write.Begun < expected.Known {
				found[expected] = successor{Write: write, isCertain: true}
			}
		}
		for m := n + 1; write.Shown != nil && m < min(len(writes), n+maxConcurrentOperations) && writes[m].Begun < write.Known; m++ {
			addIfReadLater(write, &writes[m])
			addIfReadLater(&writes[m], write)
		}
	}
	return found
}
