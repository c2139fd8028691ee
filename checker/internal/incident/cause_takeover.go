package incident

import (
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// This file finds the faults that may have caused a takeover, in which one node replaces another as
// leader. It applies the rule of cause.go: a fault is a candidate if it hit the old leader between
// the last good observation and the first bad one. A term is the time during which one node led.
// The history gives only bounds for a takeover, and term.ReplacedBy.Began.Earliest is the last time
// at which the old leader is known to have led.

// causesOfTakeover returns the faults that may have ended a term. The takeover is the first bad
// observation. An election takes time, so the last good observation is leaders.LongestElection
// before the node was last known to lead, or its last committed write since then.
//
// A node may still acknowledge writes while it is being replaced. So if no fault follows that
// write, the write is ignored.
func (c *Cluster) causesOfTakeover(term *leaders.Term, takeover histories.Moment) []*recorded.Fault {
	since := func(good int32) []*recorded.Fault {
		o := OnsetBetween(good, takeover.Position, term.Node)
		found := o.Candidates(c.Faults)
		return slices.DeleteFunc(slices.Clone(found), func(f *recorded.Fault) bool {
			if f.To < term.ReplacedBy.Began.Earliest-leaders.LongestElection {
				return true // the node still led long after this fault had ended
			}
			return slices.ContainsFunc(found, func(later *recorded.Fault) bool { return wasTooShort(term, f, later) })
		})
	}
	if found := since(c.lastCommittedWriteStart(term, takeover.Position)); len(found) > 0 {
		return found
	}
	return since(term.Began.Position)
}

// wasTooShort reports whether the fault f was too short to end a term. That is the case if a later
// fault made the node unavailable for longer, and the node still led. A kill is never too short.
//
//	2.0 s  a is paused for 100 ms    too short
//	2.2 s  a is cut off
//	2.8 s  a is last seen to lead    so its leadership survived 600 ms of absence
func wasTooShort(term *leaders.Term, f, later *recorded.Fault) bool {
	away := min(later.To, term.ReplacedBy.Began.Earliest) - later.From
	return f.Lasts() && !f.Kills() && f.Stop < later.Start && later.Verb() != "" && later.Hits(term.Node) && away > f.To-f.From
}

// lastCommittedWriteStart finds the last write that the term's node must have committed before a
// position, and returns the position at which that write began. The node committed a write if it
// acknowledged the write itself, or still led after the acknowledgement. If no such write began
// shortly before the takeover, the result is the beginning of the term.
func (c *Cluster) lastCommittedWriteStart(term *leaders.Term, before int32) int32 {
	ops := c.History.Operations
	scopes := c.Timeline().Scopes
	led := term.ReplacedBy.Began.Earliest
	for i := sort.Search(len(ops), func(i int) bool { return ops[i].Invoked > before }) - 1; i >= 0; i-- {
		op := &ops[i]
		if op.Invoked < term.Began.Position || op.Call < led-leaders.LongestElection {
			break
		}
		isAcknowledged := order.Writes(op) && c.Roles.Writes(op) && op.Outcome == histories.Happened && op.Completed < before
		if !isAcknowledged {
			continue
		}
		isByNode := op.Return < led || c.History.Nodes[op.Node] == term.Node
		if isByNode && (term.Key.IsNil() || term.Key == scopes.LedKeyOf(op)) {
			return op.Invoked
		}
	}
	return term.Began.Position
}
