package incident

import (
	"iter"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// A replica that replays its log after a restart goes back for a moment, although nothing is lost:
//
//	write 1 at a
//	write 2 at a
//	read 2 at b
//	b is killed, and starts again
//	read 1 at b
//	write 3 at a
//	read 3 at b
//
// The 2 is never read again. But a had it, no fault took it from a, and a never went back. This file
// finds such a node. That changes only what is said about a history, and never its verdict.

// restartBefore returns the last fault that restarted the node of a read, since a position and before
// the read ended. It returns nil if there is none.
func restartBefore(h *histories.History, faults []recorded.Fault, since int32, read *histories.Operation) *recorded.Fault {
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
	restart := restartBefore(h, faults, old.Begun, read)
	if restart == nil {
		return ""
	}
	// A value will do if it is newer than the old one, and not older than the last write before the restart.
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
		return "" // the others will follow it
	}
	// Otherwise a node will do that last showed such a value, if it did not go back at its next read, and no fault can
	// have taken the value from it.
	for _, ops := range [][]opWithValue{k.reads, k.writes} {
		for node, s := range firstAtEachNode(slices.Backward(ops[:countInvokedBefore(ops, read.Completed)]), len(h.Nodes)) {
			if s == nil || int16(node) == read.Node || !kept(s.value) {
				continue
			}
			if wentBack := next[node] != nil && next[node].value.Known < s.value.Begun; wentBack {
				continue
			}
			since := OnsetBetween(s.Invoked, read.Completed, h.Nodes[node])
			if !slices.ContainsFunc(since.Candidates(faults), mayCostWrites) {
				return h.Nodes[node]
			}
		}
	}
	return ""
}

// mayCostWrites reports whether a fault may leave a target without writes that it had.
func mayCostWrites(f *recorded.Fault) bool { return f.MayKill() || f.Traits.Any(histories.Cuts) }

// countInvokedBefore counts the steps that began before a position.
func countInvokedBefore(ops []opWithValue, position int32) int {
	return sort.Search(len(ops), func(i int) bool { return ops[i].Invoked >= position })
}

// maxOpsSearched is how many operations are searched for one that should be close.
const maxOpsSearched = 1000

// firstAtEachNode returns the first of some steps at each node, by its index. It has nil for a node
// without one.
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

// replayText says that the node of a period only replayed its log, or is empty.
func (c *Cluster) replayText(p *Period) string {
	if len(p.setbacks) == 0 || p.Kind != Contradiction || c.ValuesAreLeaders || !p.caughtUpAgain() {
		return ""
	}
	from := p.setbacks[0].wentBackFrom
	read := p.setbacks[0].firstBadRead
	if restartBefore(c.History, c.Faults, from.Invoked, read) == nil {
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
