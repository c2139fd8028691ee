package incident

import (
	"iter"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// This file recognizes a replica that only seems to have lost writes. A replica that replays its log
// after a restart briefly returns old values:
//
//	write 1 at n1
//	write 2 at n1
//	read 2 at n2
//	n2 is killed, and restarts
//	read 1 at n2
//	write 3 at n1
//	read 3 at n2
//
// The value 2 is never read again, so it looks lost. But n1 had the 2, and no fault hit n1, so the
// cluster still had it. This file looks for a node like n1. If there is one, the report says that n2
// was replaying its log. The verdict is the same either way.
//
// Times are given as positions, which are indexes of events in the history.

// lastKillBefore returns the last fault that killed the node of a read between the position from and
// the end of the read, or nil. The node must have restarted after that kill, since it answered.
func lastKillBefore(h *histories.History, faults []recorded.Fault, from int32, read *histories.Operation) *recorded.Fault {
	node := h.Nodes[read.Node]
	for _, f := range slices.Backward(faultsAffecting(node, faults, from, read.Completed)) {
		if f.Kills() && f.Hits(node) {
			return f
		}
	}
	return nil
}

// nodeThatKeptWrites takes a stale read whose node may have restarted since the stale value was
// written. It returns another node that still had the writes which the read missed. It returns "" if
// there was no restart, or if no other node is known to have had these writes. terms says which node
// was the leader when.
func (k *registerOps) nodeThatKeptWrites(h *histories.History, faults []recorded.Fault, terms termsByKey, read *histories.Operation) string {
	staleValue := k.stateOf(read)
	kill := lastKillBefore(h, faults, staleValue.Begun, read)
	if kill == nil {
		return ""
	}
	lastWriteStart := k.startOfLastWriteBefore(kill.Start)
	// hasMissedWrites reports whether a node that holds the value v must have the writes which the
	// stale read missed. In the example, that is true of the value 2, and false of 1 and 3.
	//
	// A value's write was sent at the position Begun, and had certainly taken effect by the position
	// Known. So the value x is older than the value y if x.Known < y.Begun.
	hasMissedWrites := func(v written.State) bool {
		isNewerThanStaleValue := v.Begun > staleValue.Known
		// The value is not older than the last write that was acknowledged before the kill.
		includesWritesBeforeKill := v.Known > lastWriteStart
		// A value that was written after the stale read would overwrite a loss, and so hide it.
		predatesStaleRead := v.Begun < read.Invoked
		return isNewerThanStaleValue && includesWritesBeforeKill && predatesStaleRead
	}

	// The best evidence is another node whose first read after the stale read still returned these
	// writes.
	laterReads := k.reads[countInvokedBefore(k.reads, read.Completed):]
	nextReads := firstAtEachNode(slices.All(laterReads), len(h.Nodes))
	for node, next := range nextReads {
		if next != nil && int16(node) != read.Node && hasMissedWrites(next.value) {
			return h.Nodes[node]
		}
	}
	if slices.Contains(terms.leadersDuring(read, read.Invoked, read.Completed), h.Nodes[read.Node]) {
		return "" // the restarted node is the leader, so the other nodes will adopt its state
	}

	// Otherwise, look for a node whose last read or write before the end of the stale read shows that
	// it had these writes. That node is taken to have kept them, unless its next read returned an
	// older value, or a fault may have made it lose writes.
	for _, ops := range [][]opWithValue{k.reads, k.writes} {
		earlierOps := ops[:countInvokedBefore(ops, read.Completed)]
		for node, last := range firstAtEachNode(slices.Backward(earlierOps), len(h.Nodes)) {
			if last == nil || int16(node) == read.Node || !hasMissedWrites(last.value) {
				continue
			}
			wentBack := nextReads[node] != nil && nextReads[node].value.Known < last.value.Begun
			if wentBack {
				continue
			}
			if !slices.ContainsFunc(faultsAffecting(h.Nodes[node], faults, last.Invoked, read.Completed), mayLoseWrites) {
				return h.Nodes[node]
			}
		}
	}
	return ""
}

// startOfLastWriteBefore finds the last write that was acknowledged before a position, and returns
// the position at which that write began. It returns -1 if there is no such write.
func (k *registerOps) startOfLastWriteBefore(position int32) int32 {
	for _, write := range slices.Backward(k.writes[:countInvokedBefore(k.writes, position)]) {
		if write.Completed < position {
			return write.Invoked
		}
	}
	return -1
}

// mayLoseWrites reports whether a fault may make a node lose writes. A kill may drop unsynced writes,
// and a node that a partition has cut off may have to roll writes back.
func mayLoseWrites(f *recorded.Fault) bool { return f.MayKill() || f.Traits.Any(histories.Cuts) }

// countInvokedBefore counts the operations that began before a position.
func countInvokedBefore(ops []opWithValue, position int32) int {
	return sort.Search(len(ops), func(i int) bool { return ops[i].Invoked >= position })
}

// maxOpsSearched limits searches for an operation that should be nearby, to keep long histories fast.
const maxOpsSearched = 1000

// firstAtEachNode returns the first of the given operations at each node, indexed by node. The
// entry is nil for a node that has none among the first maxOpsSearched. Operations that name no node
// (Node is 0) are ignored.
func firstAtEachNode(ops iter.Seq2[int, opWithValue], nodes int) []*opWithValue {
	first := make([]*opWithValue, nodes)
	count := 0
	for _, op := range ops {
		if op.Node != 0 && first[op.Node] == nil {
			first[op.Node] = new(op)
		}
		count++
		if count == maxOpsSearched {
			break
		}
	}
	return first
}
