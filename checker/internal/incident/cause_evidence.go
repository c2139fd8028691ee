package incident

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A candidate has only hit the right node at the right time, and may still have done nothing. This file decides which
// faults a text names as causes. A fault that kills, pauses or cuts off the node itself is sure to keep writes from it.
// For any other fault there are three more questions:
//
//   - Was there anything to explain? Healthy nodes lag too, and a fault that meets such lag has not caused it.
//   - Did an earlier fault still have an effect? For example, a message is lost at 1 s, and its sender waits until 3 s
//     before it tries again. A write at 2 s is held up by that loss, and not by whatever else happened at 2.5 s.
//   - Did a later fault turn ordinary lag into a long one?

// takesOut reports whether a fault is sure to keep writes from a node.
func takesOut(f *recorded.Fault, node string) bool { return f.Verb() != "" && f.MayHit(node) }

// mayBeCoincidence reports whether there are faults, but none of them is sure to keep writes from a node.
func mayBeCoincidence(faults []*recorded.Fault, node string) bool {
	return len(faults) > 0 && !slices.ContainsFunc(faults, func(f *recorded.Fault) bool { return takesOut(f, node) })
}

// addLaterFaults is called for a read that shares the origin of the node's previous read, last. If that read lagged
// so little that the node may have been healthy, the trouble may have begun only after it.
func (finder *originFinder) addLaterFaults(r *WrongRead, last observedRead, node *nodeReads) {
	name := finder.h.Nodes[last.Node]
	mayHaveBeenHealthy := r.stale && r.Lag >= 0 && last.Call-last.missed.Return < maxUsualLag
	if mayHaveBeenHealthy && !r.origin.isContradiction && mayBeCoincidence(r.origin.causes, name) {
		const mayHaveGoneBack = false
		r.origin.causes = unionOfFaults(r.origin.causes, finder.causesOfLag(r, last, node, mayHaveGoneBack))
	}
}

// withEarlierFaults returns the candidates for a stale read, together with the earlier faults from which the node is not
// known to have recovered.
func (finder *originFinder) withEarlierFaults(candidates []*recorded.Fault, r *WrongRead, node *nodeReads) []*recorded.Fault {
	read := &finder.h.Operations[r.Op]
	name := finder.h.Nodes[read.Node]
	if !mayBeCoincidence(candidates, name) || !finder.hasRegisters {
		return candidates
	}
	healthy := finder.lastReceivedWrite(r, node)
	if healthy == nil {
		return candidates
	}
	o := OnsetBetween(healthy.Invoked, read.Completed, name)
	o.Sources = finder.terms.leadersDuring(read, healthy.Invoked, read.Completed)
	earlier := slices.DeleteFunc(o.Candidates(finder.faults), func(f *recorded.Fault) bool { return finder.hasHealedUnrecorded(f, r) })
	return unionOfFaults(candidates, earlier)
}

// maxReadsSearched limits how many of a node's latest right reads lastReceivedWrite looks at.
const maxReadsSearched = 32

// lastReceivedWrite returns the latest write that a node is known to have received before the write that a read missed,
// or nil. Faults that had ended before that write did not keep it from the node.
func (finder *originFinder) lastReceivedWrite(r *WrongRead, node *nodeReads) (latest *histories.Operation) {
	missed := &finder.h.Operations[r.Missed]
	count, _ := slices.BinarySearchFunc(node.rightReads, missed.Invoked, func(read *histories.Operation, at int32) int { return int(read.Invoked - at) })
	latest = finder.writeReturnedBy(&finder.h.Operations[r.Op], r.Missed, -1)
	for _, read := range node.rightReads[max(0, count-maxReadsSearched):count] {
		write := finder.index.Register(written.Key(read.Key)).LastWriteOf(read.Result, read.Invoked)
		if write != nil && (latest == nil || write.Invoked > latest.Invoked) {
			latest = write
		}
	}
	return latest
}

// unionOfFaults returns the faults of two lists, in the order in which they began.
func unionOfFaults(a, b []*recorded.Fault) []*recorded.Fault {
	all := slices.Concat(a, b)
	slices.SortFunc(all, func(x, y *recorded.Fault) int { return int(x.Start - y.Start) })
	return slices.Compact(all)
}

// dropCausesOfUsualLag takes the causes from each origin whose reads all lagged only slightly, compared with the reads
// of the same path that met no fault.
func dropCausesOfUsualLag(h *histories.History, wrong []WrongRead) {
	usualLag := make([]int64, len(h.Paths))
	for _, r := range wrong {
		path := h.Operations[r.Op].Path
		if len(r.origin.candidates) == 0 && r.Lag <= maxUsualLag {
			usualLag[path] = max(usualLag[path], r.Lag)
		}
	}
	isUnusual := map[*origin]bool{}
	for _, r := range wrong {
		maxSlightLag := max(verdicts.Reaction, slightLagFactor*usualLag[h.Operations[r.Op].Path])
		if r.origin.isContradiction || r.Lag < 0 || r.Lag > maxSlightLag {
			isUnusual[r.origin] = true
		}
	}
	for _, r := range wrong {
		if isUnusual[r.origin] {
			continue
		}
		read, missed := &h.Operations[r.Op], &h.Operations[r.Missed]
		r.origin.causes = xslices.Filter(r.origin.causes, func(f *recorded.Fault) bool {
			keepsWriteBack := takesOut(f, h.Nodes[missed.Node]) && f.Overlaps(read.Invoked, read.Completed)
			return keepsWriteBack || takesOut(f, h.Nodes[read.Node])
		})
	}
}
