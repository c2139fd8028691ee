package leaders

import (
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file finds two things that a deposed leader may do without serving any stale read: it never steps down, or it
// acknowledges writes.

// DeposedAtEnd is a node that still claimed the role long after another had taken over, and never resigned.
type DeposedAtEnd struct {
	// Term is the node's last term. Its field Claimed is set.
	Term, Successor *histories.Term
	// IsProven is false if the claim may belong to a new term, which only the order of answers rules out.
	IsProven bool
}

// FindDeposedAtEnd returns the nodes whose last claim came at least minLength after they had been replaced.
func FindDeposedAtEnd(h *histories.History, terms []histories.Term, minLength time.Duration) (all []DeposedAtEnd) {
	type nodeOfKey struct {
		node string
		key  histories.Value
	}
	hasLaterTerm := map[nodeOfKey]bool{}
	successors := map[histories.Value]*histories.Term{}
	for i := len(terms) - 1; i >= 0; i-- {
		term := &terms[i]
		successor := successors[term.Key]
		isLast := !hasLaterTerm[nodeOfKey{term.Node, term.Key}]
		successors[term.Key] = term
		hasLaterTerm[nodeOfKey{term.Node, term.Key}] = true
		if !isLast || successor == nil || term.Claimed == nil {
			continue
		}
		hasResigned := term.Resigned != nil && term.Resigned.Position >= term.Claimed.Position
		if !hasResigned && term.Claimed.Earliest-successor.Began.Latest >= int64(minLength) {
			_, hasEpoch := successor.Epoch.Get()
			all = append(all, DeposedAtEnd{Term: term, Successor: successor, IsProven: hasEpoch || !h.HasRoleAnswers()})
		}
	}
	return all
}

// UnfencedWrites are the writes that one deposed leader acknowledged. Each was sent after another node had acknowledged
// a write under the successor, so it is no late response to a write that was committed in time.
type UnfencedWrites struct {
	Term   *Term
	Writes []*histories.Operation
}

// UnfencedWrites returns an element for each term that has such writes. It rests on no assumption.
func (t *Timeline) UnfencedWrites() (all []UnfencedWrites) {
	for _, term := range t.Terms.replaced() {
		var writes []*histories.Operation
		for _, op := range term.operationsAfter(firstAckAfterTakeover(term)) {
			if op.Outcome != histories.Happened || !t.history.roles.Writes(op) || !t.Scopes.writesUnder(op, term.Key) {
				continue
			}
			if blame := t.Blamer.blameOperation(term.node, op); blame.Deposed == term && blame.Assumes == verdicts.NoAssumptions {
				writes = append(writes, op)
			}
		}
		if len(writes) > 0 {
			all = append(all, UnfencedWrites{Term: term, Writes: writes})
		}
	}
	return all
}

// firstAckAfterTakeover returns the position at which another node first acknowledged a write after a term was replaced,
// or histories.Open.
func firstAckAfterTakeover(term *Term) int32 {
	for _, write := range term.node.leadership.acksBetween(term.ReplacedBy.Began.Position, term.nextOfNode.recordedAt()) {
		if term.history.Nodes[write.Node] != term.Node {
			return write.Completed
		}
	}
	return histories.Open
}
