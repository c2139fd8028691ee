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
	successor *histories.Term // nil if no other node followed
	fault     *recorded.Fault // the one that deposed it, if any
	restart   *recorded.Fault // the first that ended its process since then, if any
	succeeds  bool            // another node led before
	next      *leaderTerm     // the node's next one over the same key, if any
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
	for _, t := range h.Terms() {
		r := last[t.Key]
		succeeds := r != nil && r.Node != t.Node
		if succeeds {
			r.successor = &t
			r.fault = r.deposedBy(faults, t.Began)
			r.restart = r.restartedBy(faults)
		}
		last[t.Key] = &leaderTerm{Term: &t, succeeds: succeeds}
		all = append(all, last[t.Key])
		if earlier := lastHeld[nodeAndKey{t.Node, t.Key}]; earlier != nil {
			earlier.next = last[t.Key]
		}
		lastHeld[nodeAndKey{t.Node, t.Key}] = last[t.Key]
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

// mayLeadAgain reports whether the node may have been elected again when it answered an operation.
func (r *leaderTerm) mayLeadAgain(op *histories.Operation) bool {
	if r.next == nil {
		return false
	}
	elected := r.next.Began
	return op.Completed > elected.Position || (op.Return != histories.UnknownTime && op.Return > elected.Earliest)
}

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

// restartedBy returns the first fault that killed the node and had not ended at the takeover, or nil.
// It need not be the one that deposed it.
func (r *leaderTerm) restartedBy(faults []recorded.Fault) *recorded.Fault {
	for i := range faults {
		if f := &faults[i]; f.Stop > r.successor.Began.Position && f.Acted() && f.Kills() && f.Hits(r.Node) {
			return f
		}
	}
	return nil
}

// namedLeader returns the leader in a value of the model Leadership: b2 for "b2/5".
func namedLeader(h *histories.History, op *histories.Operation) string {
	value, _ := h.Data.Unpack(order.WroteOrSaw(op)).AsString()
	leader, _, _ := strings.Cut(value, "/")
	return leader
}
