package order

import (
	"cmp"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// StaleRead is a read that missed a write: when it was invoked, a newer state was already
// known, from its writer's acknowledgement or from another read.
type StaleRead struct {
	Op int32
	// Missed is the operation that first made a newer state known: from then on the value
	// read was out of date.
	Missed int32
	// Lag is how long before the read's invocation that was, in nanoseconds: the Δ of
	// Δ-atomicity (Golab, Li & Shah 2011), by which the read's start would have to be
	// moved back for it to be fresh. -1 if the history has no times.
	Lag int64
	// Behind is how many states the value was behind the newest known one.
	Behind int32
	// StepKey is set for a transaction. It is the stale key, as an index into the keys of steps.
	StepKey int32
}

// Staleness is the result of measuring the reads of a view.
type Staleness struct {
	Measured bool   // false if the order of writes was not known
	Reason   string // why not
	Unplaced string // which read, if any, could not be measured, and why
	Stale    []StaleRead
	// StaleInFoundOrder lists the reads that are stale in the order that was found. That is an upper bound: some of
	// them may not be stale in every order.
	StaleInFoundOrder []StaleRead
	// HasOrder is set if that order fits the writes of every key, and has a place for every read.
	HasOrder bool
	// Exact is false if the order was open in places or none fits: then each lag and
	// number of versions is a lower bound.
	Exact bool
	// NoOrder names the key that no order fits, if any.
	NoOrder string
}

// MeasureStaleness combines the results of every key for which it is known which write
// each read saw.
func MeasureStaleness(res *Result) Staleness {
	s := Staleness{Measured: true, Exact: true, HasOrder: !slices.ContainsFunc(res.Registers, (*registerOrder).lacksOrder)}
	for _, reg := range res.Registers {
		if reg = reg.byRules(); reg == nil {
			continue
		}
		s.Stale = append(s.Stale, reg.stale...)
		s.Exact = s.Exact && !reg.chosen
		s.Unplaced = cmp.Or(s.Unplaced, reg.unplaced)
		switch {
		case reg.Undecided == "":
		case reg.relation != nil:
			s.Exact = false
			s.NoOrder = cmp.Or(s.NoOrder, reg.Undecided)
		default:
			s.Measured = false
			s.Reason = cmp.Or(s.Reason, reg.Undecided)
		}
	}
	slices.SortFunc(s.Stale, func(a, b StaleRead) int { return int(a.Op) - int(b.Op) })
	s.StaleInFoundOrder = s.Stale
	if !slices.ContainsFunc(res.Registers, func(reg *registerOrder) bool { return reg != nil && reg.chosen }) {
		return s
	}
	s.StaleInFoundOrder = nil
	for _, reg := range res.Registers {
		switch {
		case reg == nil:
		case reg.chosen && reg.Undecided == "":
			s.StaleInFoundOrder = append(s.StaleInFoundOrder, res.resolver.staleOnKey(reg)...)
		default:
			s.StaleInFoundOrder = append(s.StaleInFoundOrder, reg.stale...)
		}
	}
	return s
}

// lacksOrder reports whether the writes of a key have no order, or a read has no place in it. An observer that goes back
// takes away neither.
func (reg *registerOrder) lacksOrder() bool {
	if reg == nil {
		return false
	}
	isAboutWrites := func(f Flaw) bool { return f.Kind != verdicts.KindRegress }
	return reg.Undecided != "" || reg.unplaced != "" || slices.ContainsFunc(reg.Flaws, isAboutWrites)
}

// staleReads checks every read of a key, if it is known which write each saw.
func (r *resolver) staleReads(reg *registerOrder) []StaleRead {
	switch {
	case reg.Undecided != "" && reg.relation == nil:
		return nil
	case reg.Undecided != "" || reg.chosen:
		return r.staleAtLeast(reg)
	}
	return r.staleOnKey(reg)
}

// staleOnKey compares each read with what was known when it began. A known state stays
// known, so binary search finds the newest one.
func (r *resolver) staleOnKey(reg *registerOrder) []StaleRead {
	h := r.view.History
	var stale []StaleRead
	for i, op := range r.view.onKey(reg.key) {
		s := r.stateOf[i]
		if op.F != histories.Read || s == noState || !reg.knownBefore(h, s+1, op.Invoked) {
			continue
		}
		newer := sort.Search(len(reg.states)-int(s)-1, func(n int) bool {
			return !reg.knownBefore(h, s+1+int32(n), op.Invoked)
		})
		missed := reg.known[s+1]
		stale = append(stale, StaleRead{Op: i, Missed: missed, Lag: Lag(h, missed, i), Behind: int32(newer)})
	}
	return stale
}

// Lag returns the time from the completion of one operation to the invocation of another,
// or -1.
func Lag(h *histories.History, from, to int32) int64 {
	a, b := h.Operations[from].Return, h.Operations[to].Call
	if a == histories.UnknownTime || b == histories.UnknownTime || a == histories.OpenTime {
		return -1
	}
	return max(b-a, 0)
}

// staleAtLeast replaces staleOnKey if the order is open in places, or if none fits: a
// write counts as newer only if it was invoked after the value read was already known, or if the
// relation says so. This needs no known order, and if it finds a stale read, no linearizable register
// explains the operations on these two values.
func (r *resolver) staleAtLeast(reg *registerOrder) []StaleRead {
	h := r.view.History
	first := r.firstKnown(reg)
	// Writes in order of invocation; for each, which of it and all later ones was known
	// first.
	later, invoked := r.byInvocation(reg)
	known := 0
	for n, s := range later {
		if first[s] != noOp {
			later[known], invoked[known] = s, invoked[n]
			known++
		}
	}
	later = later[:known]
	invoked = invoked[:known]
	soonest := make([]int32, len(later))
	for n := len(later) - 1; n >= 0; n-- {
		soonest[n] = first[later[n]]
		if n+1 < len(later) && h.Operations[soonest[n+1]].Completed < h.Operations[soonest[n]].Completed {
			soonest[n] = soonest[n+1]
		}
	}
	// By state: where the writes begin in later that are newer by real time, and the first operation to show a newer state.
	firstLater := make([]int, len(reg.states))
	missed := slices.Repeat([]int32{noOp}, len(reg.states))
	for s := int32(len(reg.states)) - 1; s >= 0; s-- {
		switch {
		case s == 0: // the initial value is known from the start
		case first[s] == noOp: // it was read only before it was written
			firstLater[s] = len(later)
		default:
			firstLater[s], _ = slices.BinarySearch(invoked, h.Operations[first[s]].Completed)
		}
		if firstLater[s] < len(later) {
			missed[s] = soonest[firstLater[s]]
		}
		if reg.Undecided != "" {
			continue // otherwise the states are in an order that agrees with the relation
		}
		for _, e := range reg.relation.edgesFrom(s) {
			if int(e.to) < len(reg.states) {
				missed[s] = firstToComplete(h, missed[s], firstToComplete(h, first[e.to], missed[e.to]))
			}
		}
	}
	var stale []StaleRead
	for _, i := range r.view.Keys[reg.key] {
		op := &h.Operations[i]
		s := r.stateOf[i]
		if op.F != histories.Read || s == noState {
			continue
		}
		isStale := missed[s] != noOp && h.Operations[missed[s]].Precedes(op)
		if !isStale {
			continue
		}
		n := firstLater[s]
		behind := int32(0)
		for ahead, w := range later[n:] {
			if invoked[n+ahead] > op.Invoked || behind == maxBehind {
				break
			}
			if h.Operations[first[w]].Completed < op.Invoked {
				behind++
			}
		}
		stale = append(stale, StaleRead{Op: i, Missed: missed[s], Lag: Lag(h, missed[s], i), Behind: max(behind, 1)})
	}
	return stale
}

// firstToComplete returns the operation that completed first. If one is noOp, it returns the other.
func firstToComplete(h *histories.History, a, b int32) int32 {
	if a == noOp || (b != noOp && h.Operations[b].Completed < h.Operations[a].Completed) {
		return b
	}
	return a
}

// maxBehind limits the counting of versions if the order is open; a read further behind
// counts as this much.
const maxBehind = 1000

// firstKnown returns, for each state separately, which of its write and its reads
// completed first, ignoring reads that completed before the write began; noOp if none
// did.
func (r *resolver) firstKnown(reg *registerOrder) []int32 {
	first := slices.Repeat([]int32{noOp}, len(reg.states))
	ops := r.view.History.Operations
	for _, i := range r.view.Keys[reg.key] {
		s := r.stateOf[i]
		if s == noState || ops[i].Outcome != histories.Happened {
			continue
		}
		if w := reg.states[s].Op; w != noOp && ops[i].Completed < ops[w].Invoked {
			continue
		}
		if first[s] == noOp || ops[i].Completed < ops[first[s]].Completed {
			first[s] = i
		}
	}
	return first
}
