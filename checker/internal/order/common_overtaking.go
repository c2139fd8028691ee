package order

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// findOvertaking returns two enqueues and two dequeues of a queue in which the later element left first, or nil. Real time
// or a client orders the enqueues, and likewise the dequeues. It leaves the case of real time alone to package linear.
func (f *commonFinder) findOvertaking() []int32 {
	if f.spec.Model != model.Queue {
		return nil
	}
	passages := f.findPassages()
	if proof := findOvertakingInClient(f.view.History, passages); proof != nil {
		return proof
	}
	for n := range passages {
		passages[n] = passage{own: passages[n].other, other: passages[n].own}
	}
	return findOvertakingInClient(f.view.History, passages)
}

// passage has the enqueue and the dequeue of an element, in either order, as indexes into History.Operations.
type passage struct{ own, other int32 }

// findPassages returns the passages of the elements that were enqueued once, each with its enqueue first.
func (f *commonFinder) findPassages() (passages []passage) {
	type element struct {
		key   int32
		value histories.Datum
	}
	enqueues := map[element][]int32{}
	for i, op := range f.view.Operations {
		if op.F == histories.Enqueue && op.Outcome != histories.Failed {
			e := element{op.Key, op.Argument}
			enqueues[e] = append(enqueues[e], i)
		}
	}
	for i, op := range f.view.Operations {
		sources := enqueues[element{op.Key, op.Result}]
		returnedElement := op.F == histories.Dequeue && op.Outcome == histories.Happened && op.Result != nilDatum
		if returnedElement && len(sources) == 1 && f.spec.Start(op.Key) == nilDatum {
			passages = append(passages, passage{own: sources[0], other: i})
		}
	}
	return passages
}

// findOvertakingInClient returns two passages whose own operations are of one client, and whose other operations are
// certainly in the opposite order.
func findOvertakingInClient(h *histories.History, passages []passage) []int32 {
	const anyClient = -1
	type clients struct{ key, own, other int32 }
	latest := map[clients]passage{} // the one whose other operation began last
	slices.SortFunc(passages, func(a, b passage) int { return int(a.own - b.own) })
	for _, p := range passages {
		own := &h.Operations[p.own]
		other := &h.Operations[p.other]
		for _, otherClient := range []int32{anyClient, other.Process} {
			id := clients{own.Key, own.Process, otherClient}
			earlier, exists := latest[id]
			if exists && (other.Precedes(&h.Operations[earlier.other]) || followsInClient(h, other, &h.Operations[earlier.other])) {
				return slices.Sorted(slices.Values([]int32{earlier.own, earlier.other, p.own, p.other}))
			}
			if own.Outcome == histories.Happened && (!exists || p.other > earlier.other) {
				latest[id] = p
			}
		}
	}
	return nil
}
