package isolation

import "github.com/stalemate-io/stalemate/internal/verdicts"

// excludes maps each anomaly to the weakest level that it violates.
var excludes = map[verdicts.Kind]verdicts.Level{
	verdicts.KindGarbage: verdicts.ReadUncommitted, verdicts.KindDuplicateElements: verdicts.ReadUncommitted, verdicts.KindIncompatibleOrder: verdicts.ReadUncommitted,
	verdicts.KindMisorderedAppends: verdicts.ReadUncommitted, verdicts.KindVersionConflict: verdicts.ReadUncommitted,
	verdicts.KindAbortedRead: verdicts.ReadCommitted, verdicts.KindIntermediateRead: verdicts.ReadCommitted, verdicts.KindFutureRead: verdicts.ReadCommitted, verdicts.KindDirtyUpdate: verdicts.ReadCommitted,
	verdicts.KindInternal: verdicts.ReadAtomic, verdicts.KindFracturedRead: verdicts.ReadAtomic,
	verdicts.KindLostUpdate: verdicts.SnapshotIsolation, verdicts.KindOverlap: verdicts.SnapshotIsolation,
}

// finding is an anomaly at a state of a key.
type finding struct {
	kind  verdicts.Kind
	op    int32 // the transaction that shows it, or nobody if any that read the state does
	key   int32
	state uint32
	other int32 // the other transaction involved, or nobody
}

// findings counts anomalies and keeps the first few of each kind.
type findings struct {
	counts map[verdicts.Kind]int
	some   []finding
}

// kept is how many anomalies of each kind are reported.
const kept = 3

func (f *findings) add(found finding) {
	if f.counts == nil {
		f.counts = make(map[verdicts.Kind]int)
	}
	if f.counts[found.kind]++; f.counts[found.kind] <= kept {
		f.some = append(f.some, found)
	}
}

// glance is what a transaction has done with a key so far.
type glance struct {
	op      int32  // the transaction, plus one; the fields below belong to it
	read    bool   // whether it has read the key
	state   uint32 // which it read last
	highest uint32 // of all that it read
	base    uint32 // what it read first, without its own appends
	written uint32 // how many appends came after the last read
	first   uint32 // the state of the first of them
	newest  uint32 // the state of its last append
	row     bool   // whether they made consecutive states
}

// judge checks each transaction separately: do its reads agree with each other and with
// its own appends, and did they read committed states?
func (h *history) judge() {
	seen := make([]glance, len(h.keys))
	for i := range h.Operations {
		if h.look(); !h.taken[i] {
			continue
		}
		from, to, told := h.steps(int32(i))
		for s := from; s < to; s++ {
			key, changes := h.Data.StepKey(s)
			g := &seen[key]
			if g.op != int32(i)+1 {
				*g = glance{op: int32(i) + 1}
			}
			if changes {
				h.judgeAppend(int32(i), key, h.at[s], g)
			} else if told {
				h.judgeRead(int32(i), key, h.at[s], g)
			}
		}
	}
}

func (h *history) judgeAppend(i, key int32, state uint32, g *glance) {
	k := &h.keys[key]
	if g.read && state <= g.highest {
		h.found.add(finding{verdicts.KindFutureRead, i, key, state, nobody})
	}
	if state < g.newest { // states that were never read come last, in the order of the steps
		h.found.add(finding{verdicts.KindMisorderedAppends, i, key, state, nobody})
	}
	if g.written == 0 {
		g.first, g.row = state, true
		if g.read && state > k.read && g.base == k.read {
			h.updateUnread(i, key)
		}
	} else {
		g.row = g.row && state == g.newest+1
	}
	g.written++
	g.newest = state
}

// updateUnread records a transaction that read the last state of a key and appended an
// element that was never read. If there are two such transactions, one lost its update,
// whichever came first.
func (h *history) updateUnread(i, key int32) {
	k := &h.keys[key]
	if k.updater == nobody {
		k.updater = i
	} else if k.updater != i {
		h.found.add(finding{verdicts.KindLostUpdate, i, key, k.read, k.updater})
	}
}

func (h *history) judgeRead(i, key int32, state uint32, g *glance) {
	if state == nowhere {
		h.found.add(finding{verdicts.KindIncompatibleOrder, i, key, state, nobody})
		return
	}
	k := &h.keys[key]
	own := g.written > 0
	if own && (!g.row || g.newest != state || g.read && g.first != g.state+1) || !own && g.read && g.state != state {
		h.found.add(finding{verdicts.KindInternal, i, key, state, nobody})
	}
	base := h.base(i, key, state)
	if base > 0 && h.middle[k.first+base-1] {
		h.found.add(finding{verdicts.KindIntermediateRead, i, key, base, h.writer(key, base)})
	}
	if !g.read {
		g.base = base
	}
	g.read, g.state, g.highest, g.written = true, state, max(g.highest, state), 0
}

// base returns the state that existed before a transaction's own appends, if it read
// those too.
func (h *history) base(i, key int32, state uint32) uint32 {
	for h.registers == nil && state > 0 && h.writer(key, state) == i {
		state--
	}
	return state
}
