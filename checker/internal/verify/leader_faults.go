package verify

import (
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// faultIndex finds the faults that may have hit a leader.
type faultIndex struct {
	// spans are in order of their start. lastStop has the latest Stop of each span and of all before it.
	spans    []histories.FaultSpan
	lastStop []int32
}

func newFaultIndex(h *histories.History) *faultIndex {
	x := &faultIndex{spans: h.FaultSpans()}
	stop := int32(0)
	for i := range x.spans {
		stop = max(stop, x.spans[i].Stop)
		x.lastStop = append(x.lastStop, stop)
	}
	return x
}

// find returns the first fault that matches, may have hit a node, and was in force at some point between two positions.
// It returns nil if there is none.
func (x *faultIndex) find(node string, from, to int32, matches func(*histories.FaultSpan) bool) *histories.FaultSpan {
	return x.findAnywhere(from, to, func(f *histories.FaultSpan) bool {
		mayHaveHitNode := len(f.Targets) == 0 || slices.Contains(f.Targets, node)
		return mayHaveHitNode && matches(f)
	})
}

// findAnywhere is like find, for faults on any node.
func (x *faultIndex) findAnywhere(from, to int32, matches func(*histories.FaultSpan) bool) *histories.FaultSpan {
	first := sort.Search(len(x.spans), func(i int) bool { return x.lastStop[i] > from })
	for i := first; i < len(x.spans) && x.spans[i].Start < to; i++ {
		if f := &x.spans[i]; f.Stop > from && matches(f) {
			return f
		}
	}
	return nil
}

// wasDeadAt reports whether a node had surely been killed at a moment, and was restarted only later.
func (x *faultIndex) wasDeadAt(node string, at histories.Moment) bool {
	return nil != x.find(node, at.Position, at.Position, func(f *histories.FaultSpan) bool {
		isKill := f.Traits.Any(histories.Kills) && (f.Declared || f.Name == "kill") // other names are only guessed to be kills
		isRestartedLater := f.Stop != histories.Open && at.Latest < f.To-f.Healing
		hadExited := len(f.Targets) > 0 && f.NoEffect == "" && f.Exited < at.Position
		return isKill && isRestartedLater && hadExited
	})
}

// atTakeover returns a fault with one of some traits that kept the leader of an office from the winner of a later term
// when that term was shown, or nil. later may be nil.
func (x *faultIndex) atTakeover(o *office, later *Term, traits histories.Traits) *histories.FaultSpan {
	if later == nil || o.began == beforeHistory {
		return nil
	}
	return x.find(o.node, later.Began.Position, later.Began.Position, func(f *histories.FaultSpan) bool {
		tookEffect := f.Traits.Any(traits) && f.NoEffect == ""
		sparesWinner := len(f.Targets) > 0 && !slices.Contains(f.Targets, later.Node)
		return tookEffect && sparesWinner && o.began < f.Start
	})
}

// separationAtTakeover returns a fault that may have kept the leader of an office from hearing of its successor when the
// successor was shown, or nil. That is any fault on one of the two nodes which lets it go on running.
func (x *faultIndex) separationAtTakeover(o *office) *histories.FaultSpan {
	shown := o.successor.Began.Position
	return x.findAnywhere(shown, shown, func(f *histories.FaultSpan) bool {
		tookEffect := !f.Traits.Any(killingTraits|histories.Pauses) && f.NoEffect == ""
		separates := slices.Contains(f.Targets, o.node) != slices.Contains(f.Targets, o.successor.Node)
		return tookEffect && separates && o.began < f.Start
	})
}

// interruptionOf returns a pause or a kill that hit a node while an operation was under way, or nil. The node may then have
// served the operation before the fault, and only the answer came late.
func (x *faultIndex) interruptionOf(node string, op *histories.Operation) *histories.FaultSpan {
	return x.find(node, op.Invoked, op.Completed, func(f *histories.FaultSpan) bool {
		injectedAt := f.From + f.Beginning
		return f.Traits.Any(killingTraits|histories.Pauses) && op.Call <= injectedAt
	})
}
