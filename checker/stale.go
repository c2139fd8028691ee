package checker

import (
	"cmp"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/isolation"
	"github.com/stalemate-io/stalemate/histories"
)

// staleRead is a read that missed a write: when it was invoked, a newer state was already
// known, from its writer's acknowledgement or from another read.
type staleRead struct {
	op int32
	// missed is the operation that first made a newer state known: from then on the value
	// read was out of date.
	missed int32
	// lag is how long before the read's invocation that was, in nanoseconds: the Δ of
	// Δ-atomicity (Golab, Li & Shah 2011), by which the read's start would have to be
	// moved back for it to be fresh. -1 if the history has no times.
	lag int64
	// behind is how many states the value was behind the newest known one.
	behind int32
}

// staleness is the result of measuring the reads of a view.
type staleness struct {
	measured bool   // false if the order of writes was not known
	reason   string // why not
	unplaced string // which read, if any, could not be measured, and why
	stale    []staleRead
	// most are the reads that are stale in the order that was found, stale those that are
	// stale in every order.
	most []staleRead
	// exact is false if the order was open in places or none fits: then each lag and
	// number of versions is a lower bound.
	exact bool
	// noOrder names the key that no order fits, if any.
	noOrder string
}

// measureStaleness combines the results of every key for which it is known which write
// each read saw.
func measureStaleness(res *orderResult) staleness {
	s := staleness{measured: true, exact: true}
	for _, reg := range res.registers {
		if reg = reg.byRules(); reg == nil {
			continue
		}
		s.stale = append(s.stale, reg.stale...)
		s.exact = s.exact && !reg.chosen
		s.unplaced = cmp.Or(s.unplaced, reg.unplaced)
		switch {
		case reg.undecided == "":
		case reg.relation != nil:
			s.exact, s.noOrder = false, cmp.Or(s.noOrder, reg.undecided)
		default:
			s.measured, s.reason = false, cmp.Or(s.reason, reg.undecided)
		}
	}
	slices.SortFunc(s.stale, func(a, b staleRead) int { return int(a.op) - int(b.op) })
	s.most = s.stale
	if !slices.ContainsFunc(res.registers, func(reg *keyOrder) bool { return reg != nil && reg.chosen }) {
		return s
	}
	s.most = nil
	for _, reg := range res.registers {
		switch {
		case reg == nil:
		case reg.chosen && reg.undecided == "":
			s.most = append(s.most, res.resolver.staleOnKey(reg)...)
		default:
			s.most = append(s.most, reg.stale...)
		}
	}
	return s
}

// staleReads checks every read of a key, if it is known which write each saw.
func (r *resolver) staleReads(reg *keyOrder) []staleRead {
	switch {
	case reg.undecided != "" && reg.relation == nil:
		return nil
	case reg.undecided != "" || reg.chosen:
		return r.staleAtLeast(reg)
	}
	return r.staleOnKey(reg)
}

// staleOnKey compares each read with what was known when it began. A known state stays
// known, so binary search finds the newest one.
func (r *resolver) staleOnKey(reg *keyOrder) []staleRead {
	h := r.v.history
	var stale []staleRead
	for _, i := range r.v.keys[reg.key] {
		op := &h.Operations[i]
		s := r.seen[i]
		if op.F != histories.Read || s == noState || !reg.knownBefore(h, s+1, op.Invoked) {
			continue
		}
		newer := sort.Search(len(reg.states)-int(s)-1, func(n int) bool {
			return !reg.knownBefore(h, s+1+int32(n), op.Invoked)
		})
		missed := reg.known[s+1]
		stale = append(stale, staleRead{op: i, missed: missed, lag: lag(h, missed, i), behind: int32(newer)})
	}
	return stale
}

// lag returns the time from the completion of one operation to the invocation of another,
// or -1.
func lag(h *histories.History, from, to int32) int64 {
	a, b := h.Operations[from].Return, h.Operations[to].Call
	if a == histories.UnknownTime || b == histories.UnknownTime || a == histories.OpenTime {
		return -1
	}
	return max(b-a, 0)
}

// staleAtLeast replaces staleOnKey if the order is open in places, or if none fits: a
// write counts as newer only if it was invoked after the value read was already known.
// This needs no known order, and if it finds a stale read, no linearizable register
// explains the operations on these two values.
func (r *resolver) staleAtLeast(reg *keyOrder) []staleRead {
	h := r.v.history
	first := r.firstKnown(reg)
	// Writes in order of invocation; for each, which of it and all later ones was known
	// first.
	var later []int32
	for s := range reg.states {
		if reg.states[s].op != noOp && first[s] != noOp {
			later = append(later, int32(s))
		}
	}
	invoked := func(s int32) int32 { return h.Operations[reg.states[s].op].Invoked }
	slices.SortFunc(later, func(a, b int32) int { return int(invoked(a)) - int(invoked(b)) })
	soonest := make([]int32, len(later))
	for n := len(later) - 1; n >= 0; n-- {
		soonest[n] = first[later[n]]
		if n+1 < len(later) && h.Operations[soonest[n+1]].Completed < h.Operations[soonest[n]].Completed {
			soonest[n] = soonest[n+1]
		}
	}
	var stale []staleRead
	for _, i := range r.v.keys[reg.key] {
		op := &h.Operations[i]
		s := r.seen[i]
		if op.F != histories.Read || s == noState {
			continue
		}
		since := int32(-1) // the initial value is known from the start
		if s != 0 {
			if first[s] == noOp {
				continue // it was read only before it was written
			}
			since = h.Operations[first[s]].Completed
		}
		n, _ := slices.BinarySearchFunc(later, since, func(s, p int32) int { return int(invoked(s)) - int(p) })
		if n >= len(later) || h.Operations[soonest[n]].Completed >= op.Invoked {
			continue
		}
		behind := int32(0)
		for _, w := range later[n:] {
			if invoked(w) > op.Invoked || behind == maxBehind {
				break
			}
			if h.Operations[first[w]].Completed < op.Invoked {
				behind++
			}
		}
		stale = append(stale, staleRead{op: i, missed: soonest[n], lag: lag(h, soonest[n], i), behind: behind})
	}
	return stale
}

// maxBehind limits the counting of versions if the order is open; a read further behind
// counts as this much.
const maxBehind = 1000

// firstKnown returns, for each state separately, which of its write and its reads
// completed first, ignoring reads that completed before the write began; noOp if none
// did.
func (r *resolver) firstKnown(reg *keyOrder) []int32 {
	first := make([]int32, len(reg.states))
	for s := range first {
		first[s] = noOp
	}
	ops := r.v.history.Operations
	for _, i := range r.v.keys[reg.key] {
		s := r.seen[i]
		if s == noState || ops[i].Outcome != histories.Happened {
			continue
		}
		if w := reg.states[s].op; w != noOp && ops[i].Completed < ops[w].Invoked {
			continue
		}
		if first[s] == noOp || ops[i].Completed < ops[first[s]].Completed {
			first[s] = i
		}
	}
	return first
}

// sight is one value of a key that an operation read or wrote.
type sight struct {
	op     int32
	at     keyedDatum
	writes bool
}

// neverSettled finds final reads that are old in every order of the writes, if that order is
// not known: a value written later had long been known, or the final reads of a key disagree
// although all their values had. each yields the sights of all operations that did not fail.
func (c *check) neverSettled(each func(yield func(sight) bool)) (stuck []isolation.Stale) {
	type fate struct {
		writer, known int32 // noOp for an initial value, and for one that nobody knew in time
		repeated      bool
	}
	h := c.h
	fates, newest, shown := map[keyedDatum]*fate{}, map[int32]keyedDatum{}, map[int32]sight{}
	final := finalReads(h)
	if final == histories.Open {
		return nil
	}
	for s := range each {
		f := fates[s.at]
		if f == nil {
			f = &fate{writer: noOp, known: noOp}
			fates[s.at] = f
		}
		if s.writes {
			f.repeated, f.writer = f.writer != noOp || s.at.value == c.spec.Start(s.at.key), s.op
		}
		if op := &h.Operations[s.op]; op.Completed < final && (f.known == noOp || op.Completed < h.Operations[f.known].Completed) {
			f.known = s.op
		}
	}
	for s := range each {
		if s.writes && fates[s.at].known != noOp {
			newest[s.at.key] = s.at // by invocation
		}
	}
	for s := range each {
		f := fates[s.at]
		if s.writes || f.repeated || f.writer == s.op || h.Operations[s.op].Invoked < final {
			continue
		}
		last, some := newest[s.at.key]
		before, again := shown[s.at.key]
		switch {
		case some && last != s.at && !fates[last].repeated && (f.writer == noOp || f.known != noOp && h.Operations[f.known].Completed < h.Operations[fates[last].writer].Invoked):
			stuck = append(stuck, isolation.Stale{Op: s.op, Key: s.at.key, Missed: fates[last].known, Behind: 1})
		case f.known == noOp:
		case again && before.at != s.at:
			stuck = append(stuck, isolation.Stale{Op: s.op, Key: s.at.key, Missed: before.op})
		default:
			shown[s.at.key] = s
		}
	}
	return stuck
}
