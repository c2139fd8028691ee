package order

import (
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// The rules that a key's order of states must meet on its own. Together they are exact
// for one key: if all of them hold, placing every read right after the state it saw
// satisfies every constraint; see graph.go for what remains to be checked across
// keys.

// checkKey applies every rule to one key whose order is known.
func (r *resolver) checkKey(reg *registerOrder) {
	if reg.Undecided != "" {
		return
	}
	r.checkRealTime(reg)
	r.checkForward(reg)
	r.checkClients(reg)
}

// checkRealTime: a write comes after everything that was known before it was invoked.
// What was acknowledged or read by then cannot be a later state, nor the one that the
// write made. This covers writes ordered against real time, and reads of values not yet
// written.
func (r *resolver) checkRealTime(reg *registerOrder) {
	h := r.view.History
	for _, i := range r.view.Keys[reg.key] {
		op := &h.Operations[i]
		s := r.stateOf[i]
		if s == noState || op.F == histories.Read {
			continue
		}
		made := reg.states[s].Op == i
		if !made {
			s++ // a retry, which received the version that another write made
		}
		if !reg.knownBefore(h, s, op.Invoked) {
			continue
		}
		early := reg.known[s]
		read := h.Operations[early].F == histories.Read
		readSawThisState := read && made && r.stateOf[early] == s
		switch {
		case readSawThisState && h.Operations[early].Result != model.Written(op):
			reg.addFlaw(verdicts.KindConflict, "the read had seen this version before the write was invoked", early, i)
		case readSawThisState:
			reg.addFlaw(verdicts.KindPhantom, readTooEarly, append(r.proofOfOnlyMaker(reg, s), i, early)...)
		case read:
			reg.addFlaw(verdicts.KindConflict, "the read had seen a later version before this write was invoked", early, i)
		default:
			reg.addFlaw(verdicts.KindConflict, "the versions order two writes against real time", early, i)
		}
	}
}

// proofOfOnlyMaker is for a state whose write may only have found its value there. It returns what shows that the writes
// of that value without a version have made other states, and so cannot have made this one.
func (r *resolver) proofOfOnlyMaker(reg *registerOrder, s int32) (proof []int32) {
	if !reg.redundantWrites[reg.states[s].Op] {
		return nil
	}
	for other, state := range reg.states[:s] {
		if state.Value == reg.states[s].Value && state.Op != noOp && !isVersionedWrite(&r.view.History.Operations[state.Op]) {
			proof = append(proof, r.proofOfVersion(reg, int32(other))...)
		}
	}
	return proof
}

// checkForward: no observer sees an older state after a newer one. Overlapping reads of
// one observer do not constrain each other.
func (r *resolver) checkForward(reg *registerOrder) {
	h := r.view.History
	observers := make(map[Observer]*observerOfKey)
	for i, op := range r.view.onKey(reg.key) {
		if op.F != histories.Read || r.stateOf[i] == noState {
			continue
		}
		id := ObserverOf(h, op)
		w := observers[id]
		if w == nil {
			w = &observerOfKey{newest: noOp}
			observers[id] = w
		}
		w.dropCompletedReads(r, op.Invoked)
		if w.newest != noOp && r.stateOf[w.newest] > r.stateOf[i] {
			reg.Flaws = append(reg.Flaws, Flaw{Kind: verdicts.KindRegress, Ops: []int32{w.newest, i}, Key: reg.key, Observer: id})
		}
		w.pending = append(w.pending, i)
	}
}

// observerOfKey records what one observer has seen of one key.
type observerOfKey struct {
	pending []int32 // reads that have not completed; as many as are concurrent
	newest  int32   // the completed read that saw the newest state
}

// dropCompletedReads removes from pending the reads that completed before a position.
func (w *observerOfKey) dropCompletedReads(r *resolver, position int32) {
	kept := w.pending[:0]
	for _, i := range w.pending {
		if r.view.History.Operations[i].Completed >= position {
			kept = append(kept, i)
		} else if w.newest == noOp || r.stateOf[i] > r.stateOf[w.newest] {
			w.newest = i
		}
	}
	w.pending = kept
}
