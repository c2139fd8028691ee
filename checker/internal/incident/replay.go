package incident

import (
	"iter"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// A replica that replays its log after a restart briefly returns old values, although nothing is lost:
//
//	write 1 at a
//	write 2 at a
//	read 2 at b
//	b is killed, and starts again
//	read 1 at b
//	write 3 at a
//	read 3 at b
//
// The 2 is never read again, so it looks lost. But a had it, no fault took it from a, and a never
// went back. This file finds such a node. That suppresses the warning about lost writes
// (setbacks.go) and adds a sentence to the episode. It never changes whether a promise was kept.
//
// Values are compared by positions, which are indexes of events in the history. A value's Begun is
// where its write began, and its Known is where that write was known to have taken effect. So x is
// older than y if x.Known < y.Begun.

// lastKillBefore returns the last fault that killed the node of a read between the position since
// and the end of the read, or nil.
func lastKillBefore(h *histories.History, faults []recorded.Fault, since int32, read *histories.Operation) *recorded.Fault {
	node := h.Nodes[read.Node]
	o := OnsetBetween(since, read.Completed, node)
	for _, f := range slices.Backward(o.Candidates(faults)) {
		if f.Kills() && f.Hits(node) {
			return f
		}
	}
	return nil
}

// nodeThatKeptWrites returns a node that still had the writes which a read missed after a restart of its own node.
// It returns "" if there was no restart, or no node is known to have had them.
func (k *registerOps) nodeThatKeptWrites(h *histories.History, faults []recorded.Fault, terms termsByKey, read *histories.Operation) string {
	old := k.stateOf(read)
	restart := lastKillBefore(h, faults, old.Begun, read)
	if restart == nil {
		return ""
	}
	// A node has kept the writes if its value is newer than the stale value, and not older than the
	// last write that was acknowledged before the restart.
	newest := int32(-1)
	for _, write := range slices.Backward(k.writes[:countInvokedBefore(k.writes, restart.Start)]) {
		if write.Completed < restart.Start {
			newest = write.Invoked
			break
		}
	}
	kept := func(v written.State) bool { return v.Begun > old.Known && v.Known > newest && v.Begun < read.Invoked }
	// The best evidence is another node whose next read still returns such a value.
	later := k.reads[countInvokedBefore(k.reads, read.Completed):]
	next := firstAtEachNode(slices.All(later), len(h.Nodes))
	for node, s := range next {
		if s != nil && int16(node) != read.Node && kept(s.value) {
			return h.Nodes[node]
		}
	}
	if slices.Contains(terms.leadersDuring(read, read.Invoked, read.Completed), h.Nodes[read.Node]) {
		return "" // the restarted node leads, so the other nodes will adopt its state
	}
	// Otherwise, look for a node whose last read or write showed such a value. It counts if it did
	// not go back at its next read, and no fault can have taken the value from it.
	for _, ops := range [][]opWithValue{k.reads, k.writes} {
		for node, s := range firstAtEachNode(slices.Backward(ops[:countInvokedBefore(ops, read.Completed)]), len(h.Nodes)) {
			if s == nil || int16(node) == read.Node || !kept(s.value) {
				continue
			}
			if wentBack := next[node] != nil && next[node].value.Known < s.value.Begun; wentBack {
				continue
			}
			since := OnsetBetween(s.Invoked, read.Completed, h.Nodes[node])
			if !slices.ContainsFunc(since.Candidates(faults), mayLoseWrites) {
				return h.Nodes[node]
			}
		}
	}
	return ""
}

// mayLoseWrites reports whether a fault may make one of its targets lose writes.
func mayLoseWrites(f *recorded.Fault) bool { return f.MayKill() || f.Traits.Any(histories.Cuts) }

// countInvokedBefore counts the operations that began before a position.
func countInvokedBefore(ops []opWithValue, position int32) int {
	return sort.Search(len(ops), func(i int) bool { return ops[i].Invoked >= position })
}

// maxOpsSearched limits searches for an operation that should be nearby, to keep long histories fast.
const maxOpsSearched = 1000

// firstAtEachNode returns the first of the given operations at each node, indexed by node. The
// entry is nil for a node that has none among the first maxOpsSearched.
func firstAtEachNode(ops iter.Seq2[int, opWithValue], nodes int) []*opWithValue {
	first := make([]*opWithValue, nodes)
	seen := 0
	for _, s := range ops {
		if s.Node != 0 && first[s.Node] == nil {
			first[s.Node] = new(s)
		}
		seen++
		if seen == maxOpsSearched {
			break
		}
	}
	return first
}

// replayText returns a sentence that says that the node of a period went back only because it
// replayed its log. It returns "" if the history does not suggest that.
func (c *Cluster) replayText(p *Period) string {
	if len(p.setbacks) == 0 || p.Kind != Contradiction || c.ValuesAreLeaders || !p.caughtUpAgain() {
		return ""
	}
	from := p.setbacks[0].wentBackFrom
	read := p.setbacks[0].firstBadRead
	if lastKillBefore(c.History, c.Faults, from.Invoked, read) == nil {
		return ""
	}
	const text = "It had restarted, and went back only until it had caught up, as a replica does that replays its log."
	ops := c.opsOfRegister(read.Key)
	if keeper := ops.nodeThatKeptWrites(c.History, c.Faults, c.terms(), read); keeper != "" {
		return text + " " + nodeAsSubject(keeper) + " still had the newer writes."
	}
	if ops.stateOf(from).LastRead > read.Completed {
		return text // the newer value came back
	}
	return ""
}
