package linear

import (
	"github.com/stalemate-io/stalemate/checker/internal/model"
)

// Each configuration of the windowed search knows the order in which it let calls take
// effect. This file builds from this the order that proves a history linearizable: it
// walks through the history again and adds what the search did not have to decide, which
// are matching reads and hidden writes.

// trailStep is the last call that took effect on the way to a configuration.
type trailStep struct {
	before *trailStep
	// call is the number of the call; for an open call, the number of the first call in its class.
	call       int32
	completion int32 // at which it took effect
}

// finalOrder returns the order that led to one of the final configurations, as indexes
// into History.Operations.
func (w *searchWindow) finalOrder() []int32 {
	calls := w.p.Calls
	r := trailReplay{
		searchWindow: w, order: make([]int32, 0, len(calls)), state: w.p.Machine.Start(),
		open: make([][]int32, len(w.open.classes)),
	}
	for i, class := range w.open.classOf {
		if class != forgotten {
			r.open[class] = append(r.open[class], calls[i].Op)
		}
	}
	var trail []*trailStep
	chosen := make([]bool, len(calls))
	for s := w.now[0].trail; s != nil; s = s.before {
		trail = append(trail, s)
		chosen[s.call] = true
	}
	next := 0
	for n, last := range w.returns {
		for ; next < len(calls) && calls[next].Invoked < calls[last].Completed; next++ {
			if calls[next].Known && !chosen[next] {
				r.pending = append(r.pending, &calls[next])
			}
		}
		r.takeReads()
		for ; len(trail) > 0 && trail[len(trail)-1].completion == int32(n); trail = trail[:len(trail)-1] {
			r.applyCall(trail[len(trail)-1].call)
		}
	}
	return r.order
}

// trailReplay follows the trail of a search.
type trailReplay struct {
	*searchWindow
	order   []int32
	state   uint64
	pending []*model.Call // calls without their own step that have no place yet
	open    [][]int32     // by class: the open calls that have not taken effect
}

// applyCall lets a call of the trail take effect, together with the writes that it hides.
func (r *trailReplay) applyCall(number int32) {
	c := &r.p.Calls[number]
	op := r.p.Calls[number].Op
	if class := r.searchWindow.open.classOf[number]; class != forgotten {
		op = r.open[class][0]
		r.open[class] = r.open[class][1:]
	}
	if r.use.hiddenWrites && r.p.IsBlind(c) {
		r.placePending(func(other *model.Call) bool { return !other.IsRead() })
	}
	r.state, _ = r.p.Machine.Step(r.state, c)
	r.order = append(r.order, op)
	r.takeReads()
}

// takeReads lets the pending reads that fit the state take effect.
func (r *trailReplay) takeReads() {
	r.placePending(func(c *model.Call) bool { return c.IsRead() && r.readFits(r.state, c) })
}

// placePending adds some of the pending calls to the order.
func (r *trailReplay) placePending(some func(*model.Call) bool) {
	left := r.pending[:0]
	for _, c := range r.pending {
		if some(c) {
			r.order = append(r.order, c.Op)
		} else {
			left = append(left, c)
		}
	}
	r.pending = left
}
