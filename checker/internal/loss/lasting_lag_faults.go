package loss

import (
	"sort"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file decides for how long a recorded fault explains the lag of a node.

// period is the last part of a lag, in which no fault held the node.
type period struct {
	// to is the time at which the node last showed the lag.
	to     int64
	length time.Duration
	// followsFault is set if the lag is older than the period.
	followsFault bool
	// hasOtherFault is set if the links of other nodes were cut during the period, which may have hit this node too. It
	// is also set if a fault hit the node after the period.
	hasOtherFault bool
}

func (p period) clause() string {
	if p.followsFault {
		return " since the last fault that held it"
	}
	return ""
}

// periodWithoutFault measures the lag of a node between two times. The empty name stands for any node.
func (f lagFinder) periodWithoutFault(node string, from, to int64) period {
	p := period{to: to}
	since := from
	for i := range f.faults {
		fault := &f.faults[i]
		switch {
		case !fault.Acted() || fault.To <= since:
		case fault.From > to:
			p.hasOtherFault = p.hasOtherFault || fault.MayHit(node)
		default:
			since = max(since, min(f.endOfHold(fault, node), to))
			p.hasOtherFault = p.hasOtherFault || (fault.Traits.Any(histories.Cuts) && fault.To > since)
		}
	}
	p.followsFault = since > from
	p.length = time.Duration(to-since) - f.h.ClockError
	return p
}

// endOfHold returns the time up to which a fault may have kept a node behind. A node that was killed has restarted once
// it answers. The loss of other nodes holds it only until the remaining nodes acknowledge a write.
func (f lagFinder) endOfHold(fault *recorded.Fault, node string) int64 {
	disables := fault.Kills() || fault.Traits.Any(histories.Cuts|histories.Pauses)
	switch {
	case node == "" || len(fault.Targets) == 0 || !disables:
		return fault.To
	case fault.Hits(node) && fault.Kills() && fault.To == histories.OpenTime:
		return min(fault.To, firstCallAfter(f.answers()[node], fault.DeadFrom()))
	case fault.Hits(node):
		return fault.To
	}
	end := fault.To
	for name, acks := range f.acks() {
		if name != "" && !fault.Hits(name) {
			end = min(end, firstCallAfter(acks, fault.Start))
		}
	}
	return end
}

// firstCallAfter returns when the first of some operations began after a position, or histories.OpenTime.
func firstCallAfter(ops []*histories.Operation, position int32) int64 {
	if n := sort.Search(len(ops), func(i int) bool { return ops[i].Invoked > position }); n < len(ops) {
		return ops[n].Call
	}
	return histories.OpenTime
}

// successesByNode returns the successful operations that a function accepts, by the names of their nodes.
func successesByNode(h *histories.History, accepts func(*histories.Operation) bool) map[string][]*histories.Operation {
	all := map[string][]*histories.Operation{}
	for i := range h.Operations {
		if op := &h.Operations[i]; op.Outcome == histories.Happened && accepts(op) {
			all[h.Nodes[op.Node]] = append(all[h.Nodes[op.Node]], op)
		}
	}
	return all
}
