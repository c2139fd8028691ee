package loss

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/incident"
	"github.com/stalemate-io/stalemate/checker/internal/loss/missed"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file counts and describes the lost additions to sets and counters. These objects only grow, so an
// acknowledged addition is lost if no final read includes it. Final reads are the reads after the event
// "final-reads", which says that the system has settled.

// describeLostElements completes the proven losses of sets.
func (s Finder) describeLostElements(found Proven, misses *missed.Account) Proven {
	if slices.ContainsFunc(misses.Lost, func(e *missed.Entry) bool { return e.Read.Invoked > recorded.FinalReads(s.h) }) {
		found.Remarks = describeLostAddsByNode(s.h, found.Writes)
		found.IsLowerBound = false
		found.Writes = nil // the stale final read tells that story, and has its proof
	}
	return found
}

// countLostAmounts is countLosses for counters. A sum does not show which additions are missing.
func (s Finder) countLostAmounts() Proven {
	h := s.h.Fork()
	spec := prepare.SpecOf(h, s.model.Object, s.given)
	lost := countMissingAdds(h, &spec, s.model)
	if lost.Writes == 0 {
		return Proven{}
	}
	return Proven{Count: &lost, IsLowerBound: lost.Writes < lost.Acknowledged}
}

// countMissingAdds returns the smallest number of acknowledged additions that explains the amounts which the final
// reads lack. The result is zero if the history has no final reads, or if the system did not settle.
func countMissingAdds(h *histories.History, s *model.Spec, d *catalog.Descriptor) (lost verdicts.Lost) {
	final := recorded.FinalReads(h)
	if final == histories.Open || !recorded.Settled(h) {
		return lost
	}
	type object struct {
		adds, finals []histories.Value
		// shrinks is set if the key had a change that could explain a missing amount, such as a
		// subtraction.
		shrinks bool
	}
	objects := make([]object, len(h.Keys))
	for i := range h.Operations {
		op := &h.Operations[i]
		switch o := &objects[op.Key]; {
		case op.Outcome == histories.Failed:
		case op.F != histories.Read:
			added := h.Data.Unpack(op.Argument)
			o.shrinks = o.shrinks || op.F != histories.Add || isSubtraction(d, added)
			// Count the additions that were acknowledged before the final reads. The comparison is <=
			// because the reader of a file may have inserted the event "final-reads", which then has the
			// same position as the event before it.
			if op.Completed <= final {
				o.adds = append(o.adds, added)
			}
		case op.Outcome == histories.Happened && op.Invoked > final && !model.SkipsRead(s, op, model.ActRead):
			// This is a final read, and not a read of nil that the user has told us to ignore.
			o.finals = append(o.finals, h.Data.Unpack(op.Result))
		}
	}
	for key, o := range objects {
		lost.Acknowledged += len(o.adds)
		if !o.shrinks && len(o.finals) > 0 {
			lost.Writes += countMissingAmounts(h.Data.Unpack(s.Start(int32(key))), o.adds, o.finals)
		}
	}
	return lost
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

// isSubtraction reports whether an addition makes a counter smaller. No addition makes a set smaller.
func isSubtraction(d *catalog.Descriptor, added histories.Value) bool {
	n, _ := added.AsInt()
	return d.Values == written.Counters && n < 0
}

// countMissingAmounts returns how many additions, at least, are missing from the highest final read. Suppose
// that the additions make 20, the largest of them is 3, and the highest final read is 13. The gap of 7
// takes at least 3 additions. So the result is the gap divided by the largest addition, rounded up.
func countMissingAmounts(start histories.Value, adds, finals []histories.Value) int {
	sum, _ := start.AsInt()
	highest := sum
	largest := int64(1)
	for _, add := range adds {
		n, _ := add.AsInt()
		sum += n
		largest = max(largest, n)
	}
	for _, final := range finals {
		n, _ := final.AsInt()
		highest = max(highest, n)
	}
	return int(max(0, sum-highest+largest-1) / largest)
}
