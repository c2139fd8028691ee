package isolation

import (
	"cmp"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file bounds the staleness of registers whose order of writes is not known. The lower bound counts only the writes that
// are newer in every order. The upper bound is the staleness in one order, which freshest.go finds.
//
// States are given by their numbers among those of all keys; see history.number.

// unorderedStates is what is certain about the states of a partial history.
type unorderedStates struct {
	*history
	// committed has, for each state, the last state that its writer gave the key. All else is about such states only.
	committed []uint32
	// shown has the first transaction to complete that wrote or read each state, and lastReader the last to begin that read it.
	// Either may be nobody.
	shown, lastReader []int32
	// successions has the orders that hold apart from real time: a transaction read one state and wrote the other, or their
	// versions differ. Those of versions come last, from the highest version to the lowest.
	successions []succession
}

// succession says that a state of a key came before another.
type succession struct{ older, newer uint32 }

// boundStaleness sets the fields of r that are about staleness, for a partial history.
func (r *Result) boundStaleness(h *history) {
	h.within(func() {
		u := h.unorderedStates()
		r.Stale = u.staleReads(u.missedInEveryOrder())
		r.Measured = true
		r.IsLowerBound = true
		orders, forLosses := u.freshestOrders(r.Stale)
		if orders == nil {
			return
		}
		r.StaleInOrder = u.staleReads(u.missedIn(orders))
		r.Writers = u.writersOf(orders)
		r.WritersForLosses = u.writersOf(forLosses)
		if u.areCertain(orders) {
			r.Stale = r.StaleInOrder
			r.IsLowerBound = false
		}
	})
}

func (h *history) unorderedStates() *unorderedStates {
	count := len(h.writers) + len(h.keys)
	h.hold(96*int64(count) + 4*int64(len(h.Operations)))
	u := &unorderedStates{history: h, committed: h.committedStates(), shown: slices.Repeat([]int32{nobody}, count)}
	u.lastReader = slices.Clone(u.shown)
	lastRead := make([]stamp, len(h.keys))
	for i := range int32(len(h.Operations)) {
		for a := range u.accesses(i) {
			if h.Operations[i].Outcome == histories.Happened {
				u.shown[a.state] = h.firstToComplete(u.shown[a.state], i)
			}
			if !a.isWrite {
				u.lastReader[a.state] = i
				lastRead[a.key] = stamp{i + 1, a.state}
			} else if read := lastRead[a.key]; read.op == i+1 {
				u.successions = append(u.successions, succession{read.state, a.state})
			}
		}
	}
	if h.registers.hasTie || h.registers.hasInterleaving { // versions do not put the writers in an order
		return u
	}
	for _, steps := range slices.Backward(h.registers.nextSteps) {
		key, _ := h.Data.StepKey(steps[0])
		next := succession{u.committed[h.number(key, h.at[steps[0]])], u.committed[h.number(key, h.at[steps[1]])]}
		if next.older != next.newer {
			u.successions = append(u.successions, next)
		}
	}
	return u
}

// committedStates returns unorderedStates.committed.
func (h *history) committedStates() []uint32 {
	committed := make([]uint32, len(h.writers)+len(h.keys))
	lastOfWriter := make([]uint32, len(h.Operations))
	for key := range int32(len(h.keys)) {
		k := h.keys[key]
		committed[h.number(key, 0)] = h.number(key, 0)
		for state := uint32(1); state <= k.last; state++ {
			if !h.middle[k.first+state-1] {
				lastOfWriter[h.writer(key, state)] = h.number(key, state)
			}
		}
		for state := uint32(1); state <= k.last; state++ {
			committed[h.number(key, state)] = lastOfWriter[h.writer(key, state)]
		}
	}
	return committed
}

// access is a step that read or made a state.
type access struct {
	key     int32
	state   uint32
	isWrite bool
}

// accesses yields the writes of a transaction that takes part, and its reads of other transactions' writes or of initial values.
func (u *unorderedStates) accesses(i int32) func(yield func(access) bool) {
	return func(yield func(access) bool) {
		u.look()
		from, to, _ := u.steps(i)
		for s := from; s < to && u.taken[i]; s++ {
			key, changes := u.Data.StepKey(s)
			if u.at[s] < silent && !yield(access{key, u.committed[u.number(key, u.at[s])], changes}) {
				return
			}
		}
	}
}

// firstToComplete returns the one of two transactions that completed first. Either may be nobody.
func (h *history) firstToComplete(a, b int32) int32 {
	if a == nobody || (b != nobody && h.Operations[b].Completed < h.Operations[a].Completed) {
		return b
	}
	return a
}

// writerOf returns the writer of a state of a key, other than the initial one.
func (u *unorderedStates) writerOf(key int32, state uint32) int32 {
	return u.writer(key, state-u.number(key, 0))
}

// knownFrom returns the position from which a state was known, or histories.Open.
func (u *unorderedStates) knownFrom(state uint32) int32 {
	if u.shown[state] == nobody {
		return histories.Open
	}
	return u.Operations[u.shown[state]].Completed
}

// writtenStates returns the states that transactions gave a key, in the order in which these began.
func (u *unorderedStates) writtenStates(key int32) (states []uint32) {
	for state := u.number(key, 1); state <= u.number(key, u.keys[key].last); state++ {
		if u.committed[state] == state {
			states = append(states, state)
		}
	}
	slices.SortFunc(states, func(a, b uint32) int { return int(u.writerOf(key, a) - u.writerOf(key, b)) })
	return states
}

// firstShownFrom returns, for each index into states and for its length, the first transaction that showed any of the states
// from there on, or nobody.
func (u *unorderedStates) firstShownFrom(states []uint32) []int32 {
	first := slices.Repeat([]int32{nobody}, len(states)+1)
	for n, state := range slices.Backward(states) {
		first[n] = u.firstToComplete(first[n+1], u.shown[state])
	}
	return first
}

// missedStates has, for each state, the first transaction that showed a newer state, followed by the first that showed one
// which is newer by at least two, and so on. Each list has at least one element, and may end with nobody.
type missedStates [][]int32

// missedInEveryOrder counts a state as newer if its writer began when the other state was known, or if the two are a
// succession. It does not say by how much it is newer.
func (u *unorderedStates) missedInEveryOrder() missedStates {
	first := slices.Repeat([]int32{nobody}, len(u.shown))
	for key := range int32(len(u.keys)) {
		u.look()
		states := u.writtenStates(key)
		firstShown := u.firstShownFrom(states)
		first[u.number(key, 0)] = firstShown[0]
		for n, state := range states {
			later := states[n+1:]
			concurrent := sort.Search(len(later), func(m int) bool { return u.beganAfter(key, later[m], state) })
			first[state] = firstShown[n+1+concurrent]
		}
	}
	for _, s := range u.successions {
		first[s.older] = u.firstToComplete(first[s.older], u.firstToComplete(u.shown[s.newer], first[s.newer]))
	}
	return slices.Collect(slices.Chunk(first, 1))
}

// beganAfter reports whether the writer of a state of a key began when another state was known.
func (u *unorderedStates) beganAfter(key int32, state, other uint32) bool {
	return u.Operations[u.writerOf(key, state)].Invoked > u.knownFrom(other)
}

// missedIn is for one order of the written states of each key.
func (u *unorderedStates) missedIn(orders [][]uint32) missedStates {
	missed := make(missedStates, len(u.shown))
	for key, states := range orders {
		firstShown := u.firstShownFrom(states)
		missed[u.number(int32(key), 0)] = firstShown
		for n, state := range states {
			missed[state] = firstShown[n+1:]
		}
	}
	return missed
}

// areCertain reports whether no other orders of the written states are possible.
func (u *unorderedStates) areCertain(orders [][]uint32) bool {
	byStates := func(a, b succession) int { return cmp.Or(cmp.Compare(a.older, b.older), cmp.Compare(a.newer, b.newer)) }
	successions := slices.SortedFunc(slices.Values(u.successions), byStates)
	for key, states := range orders {
		for n := 1; n < len(states); n++ {
			_, isSuccession := slices.BinarySearchFunc(successions, succession{states[n-1], states[n]}, byStates)
			if !isSuccession && !u.beganAfter(int32(key), states[n], states[n-1]) {
				return false
			}
		}
	}
	return true
}

// staleReads is history.stale for a partial history.
func (u *unorderedStates) staleReads(missed missedStates) (all []Stale) {
	for i := range int32(len(u.Operations)) {
		worst := Stale{Op: i, Missed: nobody}
		for a := range u.accesses(i) {
			if a.isWrite {
				continue
			}
			newer := missed[a.state]
			behind := sort.Search(len(newer), func(n int) bool { return newer[n] == nobody || !u.Operations[newer[n]].Precedes(&u.Operations[i]) })
			worst.Behind = max(worst.Behind, int32(behind))
			if behind > 0 && u.firstToComplete(worst.Missed, newer[0]) != worst.Missed {
				worst.Key = a.key
				worst.Missed = newer[0]
			}
		}
		if worst.Missed != nobody {
			all = append(all, worst)
		}
	}
	return all
}

// writersOf returns the writers of the states in the order of each key.
func (u *unorderedStates) writersOf(orders [][]uint32) [][]int32 {
	writers := make([][]int32, len(orders))
	for key, states := range orders {
		for _, state := range states {
			writers[key] = append(writers[key], u.writerOf(int32(key), state))
		}
	}
	return writers
}
