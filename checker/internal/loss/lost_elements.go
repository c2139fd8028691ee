package loss

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/incident"
	"github.com/stalemate-io/stalemate/checker/internal/loss/missed"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file says which nodes acknowledged the lost elements of sets, and which faults may have caused the loss.

// describeLostElements completes the proven losses of sets.
func (s Finder) describeLostElements(found Proven, misses *missed.Account) Proven {
	if slices.ContainsFunc(misses.Lost, func(e *missed.Entry) bool { return e.Read.Invoked > recorded.FinalReads(s.h) }) {
		found.Remarks = describeLostAddsByNode(s.h, found.Writes)
		found.IsLowerBound = false
		found.Writes = nil // the stale final read tells that story, and has its proof
	}
	return found
}

// describeLostAddsByNode returns one warning for each of the first few nodes that acknowledged lost
// elements of sets. It names the faults that may have caused that node's first loss. The result is
// empty if the history names no nodes.
func describeLostAddsByNode(h *histories.History, lost []int32) (texts []string) {
	var firstLosses []*histories.Operation // the first lost addition of each node
	counts := map[int16]int{}
	final := recorded.FinalReads(h)
	for _, i := range lost {
		op := &h.Operations[i]
		if op.Node == 0 {
			continue
		}
		if counts[op.Node] == 0 {
			firstLosses = append(firstLosses, op)
		}
		counts[op.Node]++
	}
	faults := recorded.Faults(h)
	for _, add := range firstLosses[:min(len(firstLosses), incident.MaxNamed)] {
		node := h.Nodes[add.Node]
		// The element was lost between its addition and the first read that lacks it, so the cause
		// is among the faults that touched the node in that period.
		period := incident.OnsetBetween(add.Invoked, firstMiss(h, add, final), node)
		texts = append(texts, fmt.Sprintf("%s acknowledged %d of the lost writes, the first at %s%s",
			words.Node(node), counts[add.Node], words.MomentIn(h, add.Return, add.Completed), lossCauseClause(period.Candidates(faults), add)))
	}
	return texts
}

// firstMiss returns the position at which the node that acknowledged an addition first returned a
// set without the element. It returns end if the node never did.
func firstMiss(h *histories.History, add *histories.Operation, end int32) int32 {
	element := h.Data.Unpack(add.Argument)
	later := recorded.InvokedAfter(h, add.Completed)
	for i := range later {
		read := &later[i]
		isAnsweredRead := read.F == histories.Read && read.Outcome == histories.Happened
		if !isAnsweredRead || read.Key != add.Key || read.Node != add.Node {
			continue
		}
		has := false
		h.Data.Unpack(read.Result).EachElement(func(e histories.Value) { has = has || e == element })
		if !has {
			return read.Completed
		}
	}
	return end
}

// lossCauseClause names the faults that may have caused the loss of a write. Unlike
// incident.CauseClause, it allows for a fault that began only after the write, and then undid it.
func lossCauseClause(candidates []*recorded.Fault, write *histories.Operation) string {
	if len(candidates) == 1 && candidates[0].Start > write.Completed {
		return "; before " + candidates[0].Phrase()
	}
	return incident.CauseClause(candidates, write)
}
