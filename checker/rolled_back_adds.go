package checker

import (
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/histories"
)

// lostAdds counts the acknowledged adds to sets or counters that no final read of a settled
// system includes. For counters it is the smallest number that explains what is missing.
func lostAdds(h *histories.History, s *model.Spec) (lost Lost) {
	final := finalReads(h)
	if final == histories.Open || !settled(h) {
		return lost
	}
	type object struct {
		adds, finals []histories.Value
		shrinks      bool // something else may explain what is missing
	}
	objects := make([]object, len(h.Keys))
	for i := range h.Operations {
		op := &h.Operations[i]
		switch o := &objects[op.Key]; {
		case op.Outcome == histories.Failed:
		case op.F != histories.Read:
			added := h.Data.Unpack(op.Argument)
			n, _ := added.AsInt()
			o.shrinks = o.shrinks || op.F != histories.Add || s.Model == model.Counter && n < 0
			if op.Completed < final {
				o.adds = append(o.adds, added)
			}
		case op.Outcome == histories.Happened && op.Invoked > final && !model.SkipsRead(s, op, model.ActRead):
			o.finals = append(o.finals, h.Data.Unpack(op.Result))
		}
	}
	for key, o := range objects {
		lost.Acknowledged += len(o.adds)
		switch {
		case o.shrinks || len(o.finals) == 0:
		case s.Model == model.Set:
			lost.Writes += missingElements(o.adds, o.finals)
		default:
			lost.Writes += missingAmounts(h.Data.Unpack(s.Start(int32(key))), o.adds, o.finals)
		}
	}
	return lost
}

func missingElements(adds, finals []histories.Value) (missing int) {
	there := map[histories.Value]bool{}
	for _, set := range finals {
		set.EachElement(func(e histories.Value) { there[e] = true })
	}
	for _, e := range adds {
		if !there[e] {
			missing++
		}
	}
	return missing
}

func missingAmounts(start histories.Value, adds, finals []histories.Value) int {
	sum, _ := start.AsInt()
	highest, largest := sum, int64(1)
	for _, add := range adds {
		n, _ := add.AsInt()
		sum, largest = sum+n, max(largest, n)
	}
	for _, final := range finals {
		n, _ := final.AsInt()
		highest = max(highest, n)
	}
	return int(max(0, sum-highest+largest-1) / largest)
}
