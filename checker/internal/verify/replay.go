package verify

import "github.com/stalemate-io/stalemate/internal/histories"

// Replay is a confirmed order of each key. It says which state each read returned, and so what the read lacked.
type Replay struct {
	h *histories.History
	// states has the states of one key after the other, each key beginning with its initial state.
	states []state
	// stateOf has, for each operation, the index of the state that it made or returned, or none.
	stateOf []int32
	// transactionOf is nil unless h has the steps of transactions as plain operations. It then has the transaction of each.
	transactionOf []int32
	objects       Objects
	// addedAgain has, for some states of sets, the position at which their element was next added after it had been
	// acknowledged.
	addedAgain map[int32]int32
	// spareAdds has, for each state of a counter, the first invocation of an addition of unknown outcome that the state
	// does not include. It is nil for other objects.
	spareAdds []int32
	// missedOf has StaleRead.Missed for each stale read of a folder, which the states do not tell. It is nil for other objects.
	missedOf map[int32]int32
	// user is nil unless the objects have a UserModel.
	user *userReplay
}

// none stands for no operation, and for no state.
const none int32 = -1

// state is what a key held between two changes.
type state struct {
	// write made the state. It is none for an initial state.
	write int32
	// ack is the first acknowledgement of that write, and shown the first acknowledgement or read of the state.
	ack, shown completion
	// newerAck and newerShown are the same for all later states of the key.
	newerAck, newerShown completion
}

// completion is an operation and the position at which it ended.
type completion struct{ op, position int32 }

var never = completion{op: none, position: histories.Open}

func (c completion) orEarlier(other completion) completion {
	if other.position < c.position {
		return other
	}
	return c
}

// ReplayKeys confirms an order of each key, by the rules of OrderedLag. The orders need not fit together, and final
// reads may be stale. orders has an element for each of History.Keys.
func ReplayKeys(h *histories.History, objects Objects, orders [][]int32) (*Replay, error) {
	return newWalk(h, objects).replayKeys(orders)
}

// replayKeys is ReplayKeys by the rules of a new walk.
func (w *walk) replayKeys(orders [][]int32) (*Replay, error) {
	h, objects := w.h, w.objects
	r := &Replay{h: h, stateOf: make([]int32, len(h.Operations)), objects: objects, addedAgain: map[int32]int32{}}
	writes := 0
	for i := range h.Operations {
		r.stateOf[i] = none
		if !objects.isRead(&h.Operations[i]) {
			writes++
		}
	}
	r.states = make([]state, 0, writes+len(orders))
	for key, order := range orders {
		w.restart()
		if err := r.addKey(w, int32(key), order); err != nil {
			return nil, err
		}
	}
	if objects.AreCounters {
		r.spareAdds = r.findSpareAdds()
	}
	if objects.UserModel != nil {
		r.user = newUserReplay(h, objects, orders)
	}
	return r, w.errIfIncomplete()
}

func (r *Replay) addKey(w *walk, key int32, order []int32) error {
	first := len(r.states)
	r.states = append(r.states, state{write: none, ack: never, shown: never})
	stateOfElement := map[histories.Datum]int32{}
	for i := range w.preloading(order) {
		isChange, err := w.placeOnKey(i, key)
		if err != nil {
			return err
		}
		op := &r.h.Operations[i]
		if isChange {
			r.states = append(r.states, state{write: i, ack: never, shown: never})
		}
		at := int32(len(r.states) - 1)
		if r.objects.AreSets && !r.objects.isRead(op) {
			at = r.stateOfAddition(op, stateOfElement, isChange, int32(first))
		}
		r.stateOf[i] = at
		s := &r.states[at]
		s.shown = s.shown.orEarlier(completion{i, op.Completed})
		if !r.objects.isRead(op) {
			s.ack = s.ack.orEarlier(completion{i, op.Completed})
		}
	}
	r.noteNewerStates(first)
	return nil
}

// noteNewerStates completes the states of the last key, which begin at the index first.
func (r *Replay) noteNewerStates(first int) {
	newerAck := never
	newerShown := never
	for n := len(r.states) - 1; n >= first; n-- {
		s := &r.states[n]
		s.newerAck = newerAck
		s.newerShown = newerShown
		newerAck = newerAck.orEarlier(s.ack)
		newerShown = newerShown.orEarlier(s.shown)
	}
}

// stateOfAddition returns the first state of a set that had the element of an addition.
func (r *Replay) stateOfAddition(add *histories.Operation, stateOfElement map[histories.Datum]int32, isChange bool, initial int32) int32 {
	if isChange {
		stateOfElement[add.Argument] = int32(len(r.states) - 1)
	}
	at := max(stateOfElement[add.Argument], initial)
	if earlier, exists := r.addedAgain[at]; r.states[at].ack.position < add.Invoked && (!exists || add.Invoked < earlier) {
		r.addedAgain[at] = add.Invoked
	}
	return at
}

// contains reports whether a read returned a write: the write itself, or a state that further appends or additions
// have built on it. An element that was added again shows nothing about its first addition. For the model of
// a user, see userReplay.needs.
func (r *Replay) contains(read, write int32) bool {
	from := r.stateOf[write]
	to := r.stateOf[read]
	if to < from || r.h.Operations[read].Key != r.h.Operations[write].Key {
		return false
	}
	if r.objects.AreSets {
		again, exists := r.addedAgain[from]
		return !exists || r.h.Operations[read].Completed < again
	}
	if r.objects.keepsAllChanges() {
		return true
	}
	if r.user != nil {
		return from == to || r.user.needs(read, write)
	}
	for _, s := range r.states[from+1 : to+1] {
		if !isAppend(r.h, &r.h.Operations[s.write]) {
			return false
		}
	}
	return true
}

// mayBeOfLaterWrite reports whether a later write of a register than the one in the order would also explain a read.
func (r *Replay) mayBeOfLaterWrite(i int32) bool {
	read := &r.h.Operations[i]
	if !r.objects.areRegisters() || read.Version != histories.UnknownVersion {
		return false
	}
	later := r.states[r.stateOf[i]+1:]
	for _, s := range later[:min(len(later), maxConcurrency)] {
		if s.write == none || read.Precedes(&r.h.Operations[s.write]) {
			break
		}
		if write := &r.h.Operations[s.write]; valueLeftBy(write) == read.Result && !isAppend(r.h, write) {
			return true
		}
	}
	return false
}
