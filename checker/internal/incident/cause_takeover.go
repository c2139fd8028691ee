package incident

import (
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// causesOfTakeover returns the faults that may have cost a node the lead. The takeover is the first bad
// observation. An election takes time, so the last good one is a second before the node was last seen
// to lead, or its last write since then. But a node may acknowledge writes while it is being replaced,
// so that write counts only if it leaves a candidate.
func (c *Cluster) causesOfTakeover(term *leaders.Term, takeover histories.Moment) []*recorded.Fault {
	since := func(good int32) []*recorded.Fault {
		o := OnsetBetween(good, takeover.Position, term.Node)
		found := o.Candidates(c.Faults)
		return slices.DeleteFunc(slices.Clone(found), func(f *recorded.Fault) bool {
			if f.To < term.ReplacedBy.Began.Earliest-leaders.LongestElection {
				return true // the node was seen to lead long after this fault
			}
			return slices.ContainsFunc(found, func(later *recorded.Fault) bool { return wasTooShort(term, f, later) })
		})
	}
	if found := since(c.lastCommittedWriteStart(term, takeover.Position)); len(found) > 0 {
		return found
	}
	return since(term.Began.Position)
}

// wasTooShort reports whether a fault was too short to cost the node the lead: the node was still seen to lead
// after a later fault had kept it away for longer. A kill is never too short.
//
//	2.0 s  a is paused for 100 ms    too short
//	2.2 s  a is cut off
//	2.8 s  a is last seen to lead    so 600 ms away did not cost it the lead
func wasTooShort(term *leaders.Term, f, later *recorded.Fault) bool {
	away := min(later.To, term.ReplacedBy.Began.Earliest) - later.From
	return f.Lasts() && !f.Kills() && f.Stop < later.Start && later.Verb() != "" && later.Hits(term.Node) && away > f.To-f.From
}

// lastCommittedWriteStart returns where the last write before a position began that the node must have committed: it
// acknowledged it, or was still seen to lead afterwards. Without a recent one, it returns the beginning
// of the term.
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
