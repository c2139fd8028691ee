package runcheck

import (
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/metadata/fourletter"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file finds runs whose own writes kept them from seeing stale reads. Before ZooKeeper 3.6, a
// leader answers no read while a write is pending. A write at a leader that is cut off stays
// pending, and so silences that leader:
//
//	zk1 leads, and is cut off
//	a client sends a write to zk1     it can never be committed
//	zk2 takes over, and commits a write
//	a client sends a read to zk1      it waits behind the pending write
//
// The run sees no stale read. But an application that had not sent the first write would have read
// an old value from zk1.
//
// The code compares both positions and times. A position is the index of an event in the history,
// such as op.Invoked, op.Completed, fault.Start and fault.Stop. op.Call and fault.From are times.

// ZooKeeper's read paths (ways to read). A server answers the local ones from its memory. The
// others send a write first.
var (
	zookeeperLocalPaths   = []string{"get", "sync"}
	zookeeperWritingPaths = []string{"write", "check"}
)

// maxWriteTime is the longest that a write is assumed to take without a fault. A write that was
// sent earlier than this before a fault cannot be what silenced the leader. The limit is needed
// because a write with an unknown outcome never completes in a history. Without it, such a write
// from an earlier failover would seem to be pending in all later ones.
const maxWriteTime = time.Second

// silencedLeaderDoubts returns at most one doubt, about the first failover in which a pending
// write silenced the old leader. It returns none if the old leader of any failover did answer a
// read while it was deposed, because the run has then tested stale-leader reads after all.
func silencedLeaderDoubts(info *runs.Info, h *histories.History, t *verdicts.Tested) []verdicts.Note {
	version := info.Versions["zookeeper"]
	if info.System != "zookeeper" || !fourletter.WriteBlocksReads(version) {
		return nil
	}
	terms := histories.Terms(h.Faults)
	faults := histories.FaultSpans(h.Faults)
	var warning []verdicts.Note
	for _, change := range t.LeaderChanges {
		// The old leader can serve stale reads from its successor's first write until it resigns.
		// Skip the failovers that have no such period.
		if change.FirstWriteEvent == nil {
			continue
		}
		firstWrite := int32(*change.FirstWriteEvent)
		resigned := resignationPosition(terms, change.Old, firstWrite)
		if resigned < firstWrite {
			continue
		}
		if answeredLocalReadBetween(h, change.Old, firstWrite, resigned) {
			return nil
		}
		fault := lastCutOrPause(faults, change.Old, firstWrite)
		// The old leader answered nothing in that period. Blame a write only if the leader was cut
		// off or paused, and a client did try to read from it. If there is a warning already, the
		// loop goes on only to look for an answered read.
		if fault == nil || warning != nil || !gotLocalReadDuring(h, change.Old, fault) {
			continue
		}
		if write := findBlockingWrite(h, change.Old, fault, firstWrite); write != nil {
			text := fmt.Sprintf("the run's own write silenced the old leader %s, so no stale-leader read was tested: ZooKeeper %s answers no read "+
				"while a write is pending, and the write at event %d could not be committed. Runs keep writes away in two of three failovers, so run again with a longer --time",
				change.Old, version, write.Invoked)
			warning = []verdicts.Note{newNote(verdicts.CodeLeaderSilenced, text)}
		}
	}
	return warning
}

// lastCutOrPause returns the last fault that hit node before the given position, provided that this
// fault cut off or paused the node. Otherwise it returns nil.
func lastCutOrPause(faults []histories.FaultSpan, node string, before int32) *histories.FaultSpan {
	for _, f := range slices.Backward(faults) {
		if f.Start > before || !slices.Contains(f.Targets, node) {
			continue
		}
		if f.Traits.Any(histories.Cuts | histories.Pauses) {
			return &f
		}
		return nil
	}
	return nil
}

// resignationPosition looks at the last term that node began before the given position. It returns
// the position at which the node resigned from that term, or histories.Open if it never did.
func resignationPosition(terms []histories.Term, node string, before int32) int32 {
	for _, term := range slices.Backward(terms) {
		if term.Node != node || term.Began.Position > before {
			continue
		}
		if term.Resigned == nil {
			break
		}
		return term.Resigned.Position
	}
	return histories.Open
}

// answeredLocalReadBetween reports whether node served a local read that was both sent and answered
// between two positions. The checker's own count, LeaderChange.Answered, is too generous for this:
// it includes reads that waited in the client until the node had become a follower.
func answeredLocalReadBetween(h *histories.History, node string, from, to int32) bool {
	return slices.ContainsFunc(h.Operations, func(op histories.Operation) bool {
		isBetween := op.Invoked > from && op.Completed < to
		return isBetween && op.Outcome == histories.Happened && isLocalRead(h, &op, node)
	})
}

func isLocalRead(h *histories.History, op *histories.Operation, node string) bool {
	return h.Nodes[op.Node] == node && slices.Contains(zookeeperLocalPaths, h.Paths[op.Path])
}

// findBlockingWrite returns a write that may have been pending at the old leader during the fault,
// or nil. The write must have been sent before the successor's first write was acknowledged, at the
// position firstWrite, and must not have succeeded.
func findBlockingWrite(h *histories.History, old string, fault *histories.FaultSpan, firstWrite int32) *histories.Operation {
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.Invoked > firstWrite {
			break
		}
		isWrite := h.Functions[op.F] != "read" || slices.Contains(zookeeperWritingPaths, h.Paths[op.Path])
		if !isWrite || op.Outcome == histories.Happened {
			continue
		}
		// A write reaches the old leader directly, or through a follower that forwards it. A
		// follower can do that only until the fault is in force.
		sentBeforeCut := op.Call <= fault.From+fault.Beginning // Beginning is how long the injection took
		reachedOld := h.Nodes[op.Node] == old || sentBeforeCut
		pendingDuringFault := op.Completed > fault.Start && op.Call > fault.From-int64(maxWriteTime)
		if reachedOld && pendingDuringFault {
			return op
		}
	}
	return nil
}

// gotLocalReadDuring reports whether a local read was in progress at node during the fault.
func gotLocalReadDuring(h *histories.History, node string, fault *histories.FaultSpan) bool {
	return slices.ContainsFunc(h.Operations, func(op histories.Operation) bool {
		duringFault := op.Completed > fault.Start && op.Invoked < fault.Stop
		return duringFault && isLocalRead(h, &op, node)
	})
}
