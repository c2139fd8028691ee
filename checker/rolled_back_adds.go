package checker

import (
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/histories"
)

// lostAdds counts the acknowledged adds to sets or counters that no final read of a settled
// system includes. For counters it is the smallest number that explains what is missing.
func lostAdds(h *histories.History, s *model.Spec, g growth) (lost Lost) {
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
			o.shrinks = o.shrinks || op.F != histories.Add || g.shrinks(added)
			if op.Completed <= final { // an event that a reader adds shares the position before it
				o.adds = append(o.adds, added)
			}
		case op.Outcome == histories.Happened && op.Invoked > final && !model.SkipsRead(s, op, model.ActRead):
			o.finals = append(o.finals, h.Data.Unpack(op.Result))
		}
	}
	for key, o := range objects {
		lost.Acknowledged += len(o.adds)
		if !o.shrinks && len(o.finals) > 0 {
			lost.Writes += g.missing(h.Data.Unpack(s.Start(int32(key))), o.adds, o.finals)
		}
	}
	return lost
}
