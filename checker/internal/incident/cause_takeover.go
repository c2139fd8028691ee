package incident

import (
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file finds the injected faults that may have caused a takeover, in which one node replaces
// another as leader. A fault qualifies if it hit the old leader after that node was last seen to
// work, and before the takeover.
// A term is the time during which one node led.

// causesOfTakeover returns the faults that may have ended a term.
//
// A committed write shows that the leader still worked, so the faults after its last committed write
// are preferred. But a node may still acknowledge writes while it is being replaced. So if no fault
// follows that write, all faults of the term are considered.
func (c *Cluster) causesOfTakeover(term *leaders.Term, takeover histories.Moment) []*recorded.Fault {
	lastWriteStart := c.lastCommittedWriteStart(term, takeover.Position)
	if causes := c.faultsThatMayHaveEnded(term, lastWriteStart, takeover.Position); len(causes) > 0 {
		return causes
	}
	return c.faultsThatMayHaveEnded(term, term.Began.Position, takeover.Position)
}

// faultsThatMayHaveEnded returns the faults that affected the leader of a term between two
// positions, except for the faults that its leadership evidently survived.
func (c *Cluster) faultsThatMayHaveEnded(term *leaders.Term, from, to int32) []*recorded.Fault {
	faults := faultsAffecting(term.Node, c.Faults, from, to)
	lastKnownToLead := term.ReplacedBy.Began.Earliest
	return slices.DeleteFunc(slices.Clone(faults), func(f *recorded.Fault) bool {
		if f.To < lastKnownToLead-verdicts.LongestElection {
			return true // any election that this fault caused would have been over by then
		}
		return slices.ContainsFunc(faults, func(later *recorded.Fault) bool { return wasTooShort(term, f, later) })
	})
}

// wasTooShort reports whether the fault f was too short to end a term. For example, n1 is paused for
// 100 ms at 2.0 s, is cut off at 2.2 s, and still leads at 2.8 s. Its leadership survived 600 ms of
// absence, so an absence of 100 ms cannot have ended it. In general, f was too short if the node still
// led after a later fault had kept it unavailable for longer than f lasted.
func wasTooShort(term *leaders.Term, f, later *recorded.Fault) bool {
	// The effect of a kill, or of an instantaneous fault, does not depend on its length.
	if !f.Lasts() || f.Kills() {
		return false
	}
	// A fault's Start and Stop are positions in the history, and its From and To are times. Verb is ""
	// unless the fault takes its targets out of the cluster at once.
	wasUnavailableLater := f.Stop < later.Start && later.Verb() != "" && later.Hits(term.Node)
	lastKnownToLead := term.ReplacedBy.Began.Earliest
	survivedAbsence := min(later.To, lastKnownToLead) - later.From
	return wasUnavailableLater && survivedAbsence > f.To-f.From
}

// lastCommittedWriteStart finds the last write that the term's node must have committed before a
// position, and returns the position at which that write began. The node committed a write if it
// acknowledged the write itself, or still led after the acknowledgement.
//
// The search goes backwards, and stops 1 s (leaders.LongestElection) before the node was last known to
// lead. If it finds no write, the result is the beginning of the term.
func (c *Cluster) lastCommittedWriteStart(term *leaders.Term, before int32) int32 {
	ops := c.History.Operations
	scopes := c.Timeline().Scopes
	lastKnownToLead := term.ReplacedBy.Began.Earliest
	for i := sort.Search(len(ops), func(i int) bool { return ops[i].Invoked > before }) - 1; i >= 0; i-- {
		op := &ops[i]
		if op.Invoked < term.Began.Position || op.Call < lastKnownToLead-verdicts.LongestElection {
			break
		}
		isWrite := order.Writes(op) && c.Roles.Writes(op)
		isAcknowledged := op.Outcome == histories.Happened && op.Completed < before
		if !isWrite || !isAcknowledged {
			continue
		}
		wasCommittedByNode := op.Return < lastKnownToLead || c.History.Nodes[op.Node] == term.Node
		// A term without a key belongs to the leader of the whole cluster, which commits all writes.
		if wasCommittedByNode && (term.Key.IsNil() || term.Key == scopes.LedKeyOf(op)) {
			return op.Invoked
		}
	}
	return term.Began.Position
}
