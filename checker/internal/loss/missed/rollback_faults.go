package missed

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
)

// This file has one of the rules by which rollbackFinder (rollback.go) proves that an acknowledged
// write is lost. It applies while the system is still running, so it must rule out that a node merely
// lags. rollback_progress.go explains how.
//
// r.values gives the value of each read, with two positions in the history. The value's write was sent
// at the position Begun, and had certainly taken effect by the position Known. So a value a is
// certainly older than a value b if a.Known < b.Begun.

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
func (r *rollbackFinder) findLostAfterFault() lostWrites {
	// lastRead is the last read of a register at one node and path, with the node's progress at that read.
	type lastRead struct {
		at             recorded.NodeAndPath
		read, progress int32
	}
	type register struct {
		last       []lastRead
		wentBackAt int32 // the position at which a node last took back a write; 0 if none did
	}
	lost := lostWrites{}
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
		reg.last[n] = lastRead{at: at, read: i, progress: r.trackProgress(progressReads, i)}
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
		r.markLost(lost, newest, min(reg.wentBackAt, wentOnAt), isReadAgain)
	}
	return lost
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
