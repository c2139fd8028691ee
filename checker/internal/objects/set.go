package objects

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/explain"
	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/checker/internal/incident"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// element records what is known about one element of a set.
type element struct {
	add                     int32 // operation, or noOp
	known                   int32 // operation whose completion made it known
	lastPresent, lastAbsent int32 // reads, the latest by invocation; noOp if none
	// unadded is the value of an element that has no add.
	unadded *histories.Value
}

// setResult combines the results of all keys.
type setResult struct {
	verdicts.Elements
	lost      []element
	repeating []int32 // reads that returned an element twice
}

// accountSet follows the elements of every key of a view whose model is a set. Its cost
// is linear in its input: each read lists its elements.
func accountSet(v *order.View, spec *model.Spec) setResult {
	var out setResult
	var latencies []float64
	for _, list := range v.Keys {
		for _, e := range out.elementsOf(v.History, spec, list) {
			out.classify(v.History, e, &latencies)
		}
	}
	out.StableMS, out.repeating = findings.SpreadOf(latencies), slices.Compact(out.repeating)
	return out
}

// elementsOf follows every element of one key through the reads.
func (s *setResult) elementsOf(h *histories.History, spec *model.Spec, list []int32) []element {
	var adds, reads []int32
	var added []histories.Datum
	for _, i := range list {
		switch op := &h.Operations[i]; {
		case op.F == histories.Add && op.Outcome != histories.Failed:
			adds = append(adds, i)
			added = append(added, op.Argument)
		case op.F == histories.Read && !model.SkipsRead(spec, op, model.ActRead):
			reads = append(reads, i)
		}
	}
	index, _ := model.NewElementIndex(h, added)
	var elements []element
	at := func(n int32) *element {
		for int(n) >= len(elements) {
			elements = append(elements, element{model.NoOp, model.NoOp, model.NoOp, model.NoOp, nil})
		}
		return &elements[n]
	}
	know := func(e *element, i int32) {
		if e.known == model.NoOp || h.Operations[i].Completed < h.Operations[e.known].Completed {
			e.known = i
		}
	}
	for _, i := range adds {
		e := at(index.Added.Find(h.Operations[i].Argument))
		e.add = i
		if h.Operations[i].Outcome == histories.Happened {
			know(e, i)
		}
	}
	for _, i := range reads {
		h.Data.Unpack(h.Operations[i].Result).EachElement(func(v histories.Value) {
			e := at(index.Number(v))
			if e.lastPresent == i {
				s.repeating = append(s.repeating, i)
			}
			if e.add == model.NoOp && e.unadded == nil {
				e.unadded = new(v)
			}
			e.lastPresent = i
			know(e, i)
		})
	}
	markAbsent(h, elements, reads, index)
	// The numbers of an element's later adds are unused.
	return slices.DeleteFunc(elements, func(e element) bool { return e.add == model.NoOp && e.lastPresent == model.NoOp })
}

// markAbsent finds the latest read that missed each element, going back from the latest
// read until every element was missed once.
func markAbsent(h *histories.History, elements []element, reads []int32, index *model.ElementIndex) {
	left := make([]int32, len(elements))
	present := make([]int32, len(elements)) // the last read that contained each
	for n := range left {
		left[n], present[n] = int32(n), model.NoOp
	}
	for _, i := range slices.Backward(reads) {
		if len(left) == 0 {
			return
		}
		h.Data.Unpack(h.Operations[i].Result).EachElement(func(v histories.Value) { present[index.Find(v)] = i })
		kept := left[:0]
		for _, n := range left {
			if present[n] == i {
				kept = append(kept, n)
			} else {
				elements[n].lastAbsent = i
			}
		}
		left = kept
	}
}

func (s *setResult) classify(h *histories.History, e element, latencies *[]float64) {
	s.Attempted++
	missed := e.known != model.NoOp && e.lastAbsent != model.NoOp && h.Operations[e.lastAbsent].Invoked > h.Operations[e.known].Completed
	switch {
	case e.lastPresent > e.lastAbsent:
		s.Stable++
		if !missed {
			return
		}
		s.Stale++
		if l := order.Lag(h, e.known, e.lastAbsent); l >= 0 {
			*latencies = append(*latencies, words.MS(l))
		}
	case missed:
		s.Lost++
		s.lost = append(s.lost, e)
	default:
		s.NeverRead++
	}
}

// countMissingAsLate is for a set whose reads lag explains. An element that the last read lacks is then not known to be lost.
func (s *setResult) countMissingAsLate() {
	s.NeverRead += s.Lost
	s.Lost = 0
	s.lost = nil
}

// describeLostElement describes a lost element.
func describeLostElement(x *explain.Explainer, e element) verdicts.Anomaly {
	ops := []int32{e.known, e.lastAbsent}
	var value histories.Value
	if e.add == model.NoOp {
		value = *e.unadded
	} else {
		value = x.History.Data.Unpack(x.History.Operations[e.add].Argument)
		ops = append(ops, e.add)
	}
	missed := &x.History.Operations[e.lastAbsent]
	loss := incident.OnsetOfLoss(x.History, x.Faults, incident.LostElement{Add: e.add, Known: e.known, LastPresent: e.lastPresent, LastAbsent: e.lastAbsent})
	where := ""
	if len(recorded.ReadPaths(x.History)) > 1 {
		where = " on that path"
	}
	return verdicts.Anomaly{
		Kind: verdicts.KindLost, Key: x.Key(missed.Key), Node: x.History.Nodes[missed.Node],
		Text: fmt.Sprintf("the element %s was there and is gone: %s; a read by %s%s did not return it, nor did any later one%s%s",
			x.History.Label(value), x.Text(e.known), x.History.DescribeClient(missed.Process), x.At(", asked at ", missed.Call, missed.Invoked), where, incident.CauseClause(loss.Candidates(x.Faults), missed)),
		Witness: x.Witness(ops...),
	}
}
