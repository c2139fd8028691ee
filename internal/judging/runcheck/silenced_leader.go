package runcheck

import (
	"fmt"
	"slices"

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

// silencedLeader returns a warning if the run saw no stale leader only because of its own writes. A leader of ZooKeeper
// before 3.6 answers no read while a write is pending, and a write at a cut-off leader stays pending. Reads that get no
// answer there say nothing about what an application without that write would have read.
func silencedLeader(info *runs.Info, h *histories.History, t *checker.Tested) []checker.Note {
	version := info.Versions["zookeeper"]
	if info.System != "zookeeper" || !fourletter.WriteBlocksReads(version) {
		return nil
	}
	if _, answered := t.OldLeaderReads(); answered > 0 {
		return nil
	}
	terms := histories.Terms(h.Faults)
	faults := histories.FaultSpans(h.Faults)
	for _, change := range t.LeaderChanges {
		if change.FirstWriteEvent == nil {
			continue
		}
		firstWrite := int32(*change.FirstWriteEvent)
		fault := lastFaultAt(faults, change.Old, firstWrite)
		if fault == nil || resignedBefore(terms, change.Old, firstWrite) {
			continue
		}
		if write := blockingWrite(h, change.Old, fault, firstWrite); write != nil && askedLocally(h, change.Old, fault) {
			text := fmt.Sprintf("the run's own write silenced the old leader %s, so no stale-leader read was tested: ZooKeeper %s answers no read "+
				"while a write is pending, and the one of event %d could not be committed. Runs keep writes away in two of three failovers, so run again with more of them",
				change.Old, version, write.Invoked)
			return []checker.Note{note(checker.CodeLeaderSilenced, text)}
		}
	}
	return nil
}

// lastFaultAt returns the last fault before a position that hit a node, if it cut off or paused that node.
func lastFaultAt(faults []histories.FaultSpan, node string, before int32) *histories.FaultSpan {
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

// resignedBefore reports whether a node had given up its last term by a position. It would then have refused reads anyway.
func resignedBefore(terms []histories.Term, node string, position int32) bool {
	for _, term := range slices.Backward(terms) {
		if term.Node == node && term.Began.Position < position {
			return term.Resigned != nil && term.Resigned.Position < position
		}
	}
	return false
}

// blockingWrite returns a write that was pending at the old leader before its successor's first write, or nil.
// It was either sent there, or was on its way from a follower when the fault began.
func blockingWrite(h *histories.History, old string, fault *histories.FaultSpan, firstWrite int32) *histories.Operation {
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.Invoked > firstWrite {
			break
		}
		writes := h.Functions[op.F] != "read" || slices.Contains(zookeeperWritingPaths, h.Paths[op.Path])
		reachedOld := h.Nodes[op.Node] == old || op.Call <= fault.From+fault.Beginning
		if writes && reachedOld && op.Outcome != histories.Happened && op.Completed > fault.Start {
			return op
		}
	}
	return nil
}

// askedLocally reports whether a node got a read during a fault that it could have answered from its memory.
func askedLocally(h *histories.History, node string, fault *histories.FaultSpan) bool {
	return slices.ContainsFunc(h.Operations, func(op histories.Operation) bool {
		duringFault := op.Completed > fault.Start && op.Invoked < fault.Stop
		return duringFault && h.Nodes[op.Node] == node && slices.Contains(zookeeperLocalPaths, h.Paths[op.Path])
	})
}
