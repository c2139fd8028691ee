package runcheck

import (
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/fourletter"
	"github.com/stalemate-io/stalemate/runs"
)

// The read paths of ZooKeeper that a server answers from its memory, and those that send a write first.
var (
	zookeeperLocalPaths   = []string{"get", "sync"}
	zookeeperWritingPaths = []string{"write", "check"}
)

// maxWriteTime is how long a write takes at most without a fault. A write of unknown outcome never completes in a history, so
// one from an earlier failover would otherwise seem to be pending still.
const maxWriteTime = time.Second

// silencedLeaderWarnings returns a warning if the run saw no stale leader only because of its own writes. A leader of ZooKeeper
// before 3.6 answers no read while a write is pending, and a write at a cut-off leader stays pending. Reads that get no
// answer there say nothing about what an application without that write would have read.
func silencedLeaderWarnings(info *runs.Info, h *histories.History, t *checker.Tested) []checker.Note {
	version := info.Versions["zookeeper"]
	if info.System != "zookeeper" || !fourletter.WriteBlocksReads(version) {
		return nil
	}
	terms := histories.Terms(h.Faults)
	faults := histories.FaultSpans(h.Faults)
	var warning []checker.Note
	for _, change := range t.LeaderChanges {
		if change.FirstWriteEvent == nil {
			continue
		}
		firstWrite := int32(*change.FirstWriteEvent)
		resigned := resignationPosition(terms, change.Old, firstWrite)
		if resigned < firstWrite { // it would have refused reads anyway
			continue
		}
		if answeredLocalReadBetween(h, change.Old, firstWrite, resigned) {
			return nil
		}
		fault := lastCutOrPause(faults, change.Old, firstWrite)
		if fault == nil || warning != nil || !gotLocalReadDuring(h, change.Old, fault) {
			continue
		}
		if write := findBlockingWrite(h, change.Old, fault, firstWrite); write != nil {
			text := fmt.Sprintf("the run's own write silenced the old leader %s, so no stale-leader read was tested: ZooKeeper %s answers no read "+
				"while a write is pending, and the write at event %d could not be committed. Runs keep writes away in two of three failovers, so run again with a longer --time",
				change.Old, version, write.Invoked)
			warning = []checker.Note{newNote(checker.CodeLeaderSilenced, text)}
		}
	}
	return warning
}

// lastCutOrPause returns the last fault before a position that hit a node, if it cut off or paused that node.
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

// resignationPosition returns the position at which a node gave up the last term that it began before a position, or histories.Open.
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

// answeredLocalReadBetween reports whether a node answered a read from its memory that was sent and answered between two positions.
// LeaderChange.Answered does not do, since it includes reads that waited in the client until the node was a follower.
func answeredLocalReadBetween(h *histories.History, node string, from, to int32) bool {
	return slices.ContainsFunc(h.Operations, func(op histories.Operation) bool {
		return op.Invoked > from && op.Completed < to && op.Outcome == histories.Happened && isLocalRead(h, &op, node)
	})
}

func isLocalRead(h *histories.History, op *histories.Operation, node string) bool {
	return h.Nodes[op.Node] == node && slices.Contains(zookeeperLocalPaths, h.Paths[op.Path])
}

// findBlockingWrite returns a write that was pending at the old leader before its successor's first write, or nil.
// It was either sent there, or was on its way from a follower when the fault began.
func findBlockingWrite(h *histories.History, old string, fault *histories.FaultSpan, firstWrite int32) *histories.Operation {
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.Invoked > firstWrite {
			break
		}
		isWrite := h.Functions[op.F] != "read" || slices.Contains(zookeeperWritingPaths, h.Paths[op.Path])
		reachedOld := h.Nodes[op.Node] == old || op.Call <= fault.From+fault.Beginning
		pendingDuringFault := op.Completed > fault.Start && op.Call > fault.From-int64(maxWriteTime)
		if isWrite && reachedOld && pendingDuringFault && op.Outcome != histories.Happened {
			return op
		}
	}
	return nil
}

// gotLocalReadDuring reports whether a node got a read during a fault that it could have answered from its memory.
func gotLocalReadDuring(h *histories.History, node string, fault *histories.FaultSpan) bool {
	return slices.ContainsFunc(h.Operations, func(op histories.Operation) bool {
		duringFault := op.Completed > fault.Start && op.Invoked < fault.Stop
		return duringFault && isLocalRead(h, &op, node)
	})
}
