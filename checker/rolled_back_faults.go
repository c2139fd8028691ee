package checker

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// This file has two of the rules by which rollbackFinder (rolled_back.go) proves that an acknowledged
// write is lost. Both rules apply while the system is still running, so both must rule out that a node
// merely lags:
//
//	write x 2    acknowledged in event 10
//	write y 5    sent in event 20
//	read y 5 at n1
//	read x 1 at n1
//
// A node applies writes in order. n1 has applied the write of y, so it will never apply the earlier
// write of x later on. We say that the progress of n1 is 20: any write that was acknowledged before
// event 20 has either reached n1, or never will. trackProgress computes that number.
//
// r.values gives the value of each read, with two positions in the history. The value's write was sent
// at the position Begun, and had certainly taken effect by the position Known. So a value a is
// certainly older than a value b if a.Known < b.Begun.

// findLostAtNextLeader finds the writes of a leader that the next one does not have.
//
//	n1 leads
//	write x 1 at n1
//	write x 2 at n1
//	n2 leads
//	write y 5 at n2
//	read y 5 at n2
//	read x 1 at n2
//
// The read of y shows that n2 has applied its own write, which comes after every write of n1 that
// n2 will ever apply. So the write of 2 is lost. Without the read of y, n2 might only lag.
func (r *rollbackFinder) findLostAtNextLeader() {
	// Keep the terms of the cluster's leaders. The leader of a single key has a Key.
	terms := slices.DeleteFunc(r.h.Terms(), func(t histories.Term) bool { return !t.Key.IsNil() })
	isCache := r.findCachedPaths()
	now := 0                       // the index of the term in which the current read began
	ownWriteReads := newestReads{} // reads in which the leader returned a write that it had accepted itself
	// newestShown has, for each node and key, the newest value that the node has returned on any
	// path. A value is given as the position at which its write was sent.
	newestShown := map[nodeAndKey]int32{}
	for _, i := range r.reads {
		op := &r.h.Operations[i]
		value := r.values[i]
		at := nodeAndKey{op.Node, op.Key}
		shownBefore := newestShown[at]
		if value.Write.Begun > shownBefore {
			newestShown[at] = value.Write.Begun
		}
		// Move on to the term of this read. A new leader has to show its progress afresh.
		for ; now+1 < len(terms) && terms[now+1].Began.Position < op.Invoked; now++ {
			clear(ownWriteReads)
		}
		// The first leader has no predecessor, and a cache may be stale even at an up-to-date leader.
		if now == 0 || isCache[op.Path] {
			continue
		}
		oldLeader := terms[now-1].Node
		newLeader := terms[now].Node
		if r.h.Nodes[op.Node] != newLeader || oldLeader == newLeader {
			continue
		}
		// This is a read at the new leader. Only a read of the leader's own write, like the read of y
		// above, counts as evidence of its progress. progress is 0 until there has been such a read.
		readsOwnWrite := !value.IsInitial() && !value.IsAmbiguous() && value.Node == op.Node
		progress := r.trackProgress(ownWriteReads, i, readsOwnWrite)
		// If the new leader has returned a newer value of this key before, the newer write did reach it.
		// The write was then not lost in the takeover, so this rule does not apply.
		neverShowedNewer := shownBefore == 0 || shownBefore <= value.Known
		if progress > 0 && neverShowedNewer {
			// Mark as lost the writes that are newer than this read's value, and were acknowledged before
			// the position progress. markLost goes from the newest write backwards, and stops where the
			// callback returns true. So it stops at a write that the old leader did not accept, or that
			// another node returns later.
			r.markLost(i, progress, func(write *written.Write) bool {
				return r.h.Nodes[write.Node] != oldLeader || write.LastReadElsewhere > op.Invoked
			})
		}
	}
}

// findLostAfterFault finds the writes that their node has taken back after a fault, and that no
// other node has.
//
//	write x 1 at n1
//	a fault begins
//	write x 2 at n1
//	read x 2 at n1
//	the fault ends
//	write y 5 at n1
//	read y 5 at n1
//	read x 1 at n1, and then at every other node that was asked for x
//
// The read of y shows that n1 is past the write of 2, and yet n1 no longer has that value. Without
// the read of y, n1 might still be replaying its log. A compare-and-set that succeeds on the old
// value 1 shows the same as the read of y: the system has gone on without the write of 2.
func (r *rollbackFinder) findLostAfterFault() {
	// lastRead is the last read of a register at one node and path, with the node's progress at that read.
	type lastRead struct {
		at             recorded.NodeAndPath
		read, progress int32
	}
	type register struct {
		last       []lastRead
		wentBackAt int32 // the position at which a node last took back a write; 0 if none did
	}
	faults := recorded.Faults(r.h)
	registers := make([]register, len(r.h.Keys))
	progressReads := newestReads{}
	for _, i := range r.reads {
		op := &r.h.Operations[i]
		reg := &registers[op.Key]
		at := recorded.NodeAndPath{Node: op.Node, Path: op.Path}
		// Step 1: compare this read with the previous read at the same node and path, to notice a node
		// that takes back a write. Then remember this read instead.
		n := slices.IndexFunc(reg.last, func(last lastRead) bool { return last.at == at })
		if n < 0 {
			n = len(reg.last)
			reg.last = append(reg.last, lastRead{})
		} else if r.tookBackOwnWrite(reg.last[n].read, i, faults) {
			reg.wentBackAt = op.Invoked
		}
		const isEvidence = true // a read of any node's write shows progress
		reg.last[n] = lastRead{at: at, read: i, progress: r.trackProgress(progressReads, i, isEvidence)}
		if reg.wentBackAt == 0 {
			continue
		}
		// Step 2: another node may still have the write. So wait until every node and path that served
		// the key has been read again. Among their last reads, find the read with the newest value
		// (newest), and the greatest progress.
		newest := i
		allReadSince := true
		progress := int32(0)
		for _, last := range reg.last {
			progress = max(progress, last.progress)
			newest = r.maybeNewerRead(newest, last.read)
			allReadSince = allReadSince && r.h.Operations[last.read].Invoked >= reg.wentBackAt
		}
		if !allReadSince {
			continue
		}
		// Step 3: a write that is newer than the value of newest is on none of these nodes. Mark the
		// write as lost if all of this is true:
		//
		//   - It was acknowledged before a node took a write back (wentBackAt).
		//   - It was acknowledged before wentOnAt, so it is not merely late. In the example, wentOnAt is
		//     where the write of y began. A successful compare-and-set on the old value also counts, and
		//     r.lastSwaps says where the last one began.
		//   - No later read may have returned it.
		wentOnAt := max(progress, r.lastSwaps[r.values[newest].Write])
		isReadAgain := func(write *written.Write) bool { return write.LastRead > op.Invoked }
		r.markLost(newest, min(reg.wentBackAt, wentOnAt), isReadAgain)
	}
}

// tookBackOwnWrite takes two reads of one key at one node. It reports whether the first returned a
// write that this node had accepted itself, and the second then returned an older value. Some fault
// must have been in force between that write and the second read.
func (r *rollbackFinder) tookBackOwnWrite(first, second int32, faults []recorded.Fault) bool {
	secondRead := &r.h.Operations[second]
	had := r.values[first]
	wentBack := r.h.Operations[first].Precedes(secondRead) && r.values[second].Known < had.Begun
	if !wentBack || had.IsAmbiguous() || had.Node != secondRead.Node {
		return false
	}
	return slices.ContainsFunc(faults, func(f recorded.Fault) bool { return f.Overlaps(had.Begun, secondRead.Completed) })
}
