package incident

import (
	"slices"
	"sort"
	"strings"

	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
)

// leaderTerm is a term, and how it ended.
type leaderTerm struct {
	*histories.Term
	// dated is set if the history says how early it may have begun. Otherwise it may have been noticed late.
	dated         bool
	before, after *leaderTerm     // over the same key, if any
	successor     *leaderTerm     // after, unless that is of the same node
	fault         *recorded.Fault // the one that deposed it, if any
	succeeds      bool            // another node led before
	next          *leaderTerm     // the node's next one over the same key, if any

	// The rest is set only in an Account.

	of *leadership
	// claims are those that its node repeated.
	claims []histories.RoleReport
	// firstWrite is the first that is known to have been acknowledged under the successor, and earliestWrite the
	// first that may have been. Either may be nil.
	firstWrite, earliestWrite *histories.Operation
	// mayBeOldClaim is set if the node may only have repeated its claim to an earlier term.
	mayBeOldClaim bool
}

// nodeAndKey is a node as the leader of a key, or with Nil of the cluster.
type nodeAndKey struct {
	node string
	key  histories.Value
}

// termsByNodeAndKey lists the terms of each node and key, in order.
type termsByNodeAndKey map[nodeAndKey][]*leaderTerm

// findTerms returns all terms, in the order in which they began.
func findTerms(h *histories.History, faults []recorded.Fault) (all []*leaderTerm) {
	last := map[histories.Value]*leaderTerm{}
	lastHeld := map[nodeAndKey]*leaderTerm{}
	elections := slices.DeleteFunc(h.RoleReports(), func(r histories.RoleReport) bool { return r.Kind != histories.ElectionReport })
	for i, t := range h.Terms() {
		old := last[t.Key]
		r := &leaderTerm{Term: &t, dated: elections[i].Dated, before: old, succeeds: old != nil && old.Node != t.Node}
		if old != nil {
			old.after = r
		}
		if r.succeeds {
			old.successor = r
			old.fault = old.deposedBy(faults, t.Began)
		}
		if earlier := lastHeld[nodeAndKey{t.Node, t.Key}]; earlier != nil {
			earlier.next = r
		}
		last[t.Key] = r
		lastHeld[nodeAndKey{t.Node, t.Key}] = r
		all = append(all, r)
	}
	return all
}

// keyName returns what was led, as verdicts name it. It is empty for the cluster.
func (r *leaderTerm) keyName() string {
	if r.Key.IsNil() {
		return ""
	}
	return words.Short(r.Key)
}

// mayHaveBegun reports whether the term may have begun when an operation returned. r may be nil. A term that is not
// dated began after the fault that took out the last leader, or else at any time in that one's term.
func (r *leaderTerm) mayHaveBegun(op *histories.Operation) bool {
	switch {
	case r == nil:
		return false
	case r.before == nil || op.Completed > r.Began.Position:
		return true
	case r.dated && op.Return != histories.UnknownTime:
		return op.Return > r.Began.Earliest
	case r.before.wasTakenOut():
		return op.Completed > r.before.fault.Start
	}
	return op.Completed > r.before.Began.Position
}

// seemsBegun is like mayHaveBegun, but takes a term to be recorded in time if nothing bounds its beginning.
func (r *leaderTerm) seemsBegun(op *histories.Operation) bool {
	return r.mayHaveBegun(op) && (r.hasLowerBound() || op.Completed > r.Began.Position)
}

func (r *leaderTerm) hasLowerBound() bool {
	return r.dated || r.before == nil || r.before.wasTakenOut()
}

// knownFrom returns the position from which the term is known to have begun. Its first write may show that
// before it is noticed.
func (r *leaderTerm) knownFrom() int32 {
	if r.succeeds && r.before.firstWrite != nil {
		return min(r.Began.Position, r.before.firstWrite.Completed)
	}
	return r.Began.Position
}

// wasTakenOut reports whether the term ended after its node was killed, paused or cut off.
// A fault from before the term cannot have done that, even if its end is not recorded.
func (r *leaderTerm) wasTakenOut() bool {
	return r.lostToFault() && takesOut(r.fault) && r.fault.Start > r.Began.Position
}

// takesOut reports whether the targets of a fault cannot commit anything.
func takesOut(f *recorded.Fault) bool { return f.Acted() && !f.Leaked && f.Verb() != "" }

// lastBegun returns the last term of a node and key that had begun at a position, or nil.
func (all termsByNodeAndKey) lastBegun(at nodeAndKey, position int32) *leaderTerm {
	held := all[at]
	n := sort.Search(len(held), func(i int) bool { return held[i].Began.Position > position })
	if n == 0 {
		return nil
	}
	return held[n-1]
}

func groupByNodeAndKey(list []*leaderTerm) termsByNodeAndKey {
	all := termsByNodeAndKey{}
	for _, r := range list {
		at := nodeAndKey{r.Node, r.Key}
		all[at] = append(all[at], r)
	}
	return all
}

// tookOverAt reports whether a node replaced another leader within a moment of a time.
func (all termsByNodeAndKey) tookOverAt(of nodeAndKey, at int64) bool {
	held := all[of]
	n := sort.Search(len(held), func(i int) bool { return held[i].Began.Latest >= at-recorded.Reaction })
	return at != histories.UnknownTime && n < len(held) && held[n].succeeds && held[n].Began.Earliest <= at && held[n].Began.Latest <= at+recorded.Reaction
}

// deposedBy returns the fault that ended a term, among those that began before a takeover; nil if
// none can have.
func (r *leaderTerm) deposedBy(faults []recorded.Fault, takeover histories.Moment) *recorded.Fault {
	election := stretch{r.Began.Position, takeover.Position, r.successor.Began.Earliest - episodeGap, takeover.Latest}
	return mostFeltFault(faults, r.Node, election, func(f *recorded.Fault) bool {
		return f.MayHit(r.Node) && f.Overlaps(election.from, election.to) && f.To >= election.since
	})
}

// possibleCauses returns the faults that may have cost a node the lead. The takeover is the first bad
// observation. An election takes time, so the last good one is a second before the node was last seen
// to lead, or its last write since then. But a node may acknowledge writes while it is being replaced,
// so that write counts only if it leaves a candidate.
func (r *leaderTerm) possibleCauses(h *histories.History, faults []recorded.Fault, takeover histories.Moment) []*recorded.Fault {
	since := func(good int32) []*recorded.Fault {
		o := Between(good, takeover.Position, r.Node)
		found := o.Candidates(faults)
		return slices.DeleteFunc(slices.Clone(found), func(f *recorded.Fault) bool {
			return f.To < r.successor.Began.Earliest-episodeGap || slices.ContainsFunc(found, func(later *recorded.Fault) bool { return r.wasTooShort(f, later) })
		})
	}
	if found := since(r.lastWrite(h, takeover.Position)); len(found) > 0 {
		return found
	}
	return since(r.Began.Position)
}

// wasTooShort reports whether a fault was too short to cost the node the lead: it was still seen to lead
// after a later fault had kept it away for longer. A kill is never too short.
func (r *leaderTerm) wasTooShort(f, later *recorded.Fault) bool {
	away := min(later.To, r.successor.Began.Earliest) - later.From
	return f.Lasts() && !f.Kills() && f.Stop < later.Start && later.Verb() != "" && later.Hits(r.Node) && away > f.To-f.From
}

// lastWrite returns where the last write before a position began that the node must have committed: it
// acknowledged it, or was still seen to lead afterwards. Without a recent one, it returns the beginning
// of the term.
func (r *leaderTerm) lastWrite(h *histories.History, before int32) int32 {
	ops := h.Operations
	led := r.successor.Began.Earliest
	for i := sort.Search(len(ops), func(i int) bool { return ops[i].Invoked > before }) - 1; i >= 0; i-- {
		op := &ops[i]
		if op.Invoked < r.Began.Position || op.Call < led-episodeGap {
			break
		}
		if order.Writes(op) && op.Outcome == histories.Happened && op.Completed < before &&
			(op.Return < led || h.Nodes[op.Node] == r.Node) && (r.Key.IsNil() || r.Key == h.Keys[op.Key]) {
			return op.Invoked
		}
	}
	return r.Began.Position
}

// namedLeader returns the leader in a value of the model Leadership: b2 for "b2/5".
func namedLeader(h *histories.History, op *histories.Operation) string {
	value, _ := h.Data.Unpack(order.WroteOrSaw(op)).AsString()
	leader, _, _ := strings.Cut(value, "/")
	return leader
}
