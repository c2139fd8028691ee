package leaders

import (
	"cmp"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// An epoch fences a leader only if no other leader has the same one. This file finds two nodes that both acknowledged
// writes as the leader of one epoch:
//
//	n1 leads in epoch 3; write 1 at n1; n2 leads in epoch 3; write 2 at n2

// DualLeader is an epoch in which two nodes acknowledged writes as leader.
type DualLeader struct {
	// Key is the key or shard that was led, as verdicts print it. It is empty for the cluster.
	Key   string
	Epoch int64
	// Writes has a write of the first node and one of the second. A further write of the first node may follow.
	Writes []*histories.Operation
	// IsProven is false if the epochs come from answers, and the first node took no write after the second. The number may
	// then count something else than elections, and the lead may have moved in the usual way.
	IsProven bool
}

// FindDualLeader returns the first proven DualLeader of a history, or else the first unproven one, or nil.
func FindDualLeader(h *histories.History, roles *recorded.Roles) *DualLeader {
	terms := h.Terms()
	if len(terms) < 2 {
		return nil
	}
	type epochOfKey struct {
		key   histories.Value
		epoch int64
	}
	const valuesAreLeaders = false
	scopes := ScopesOfTerms(h, terms, valuesAreLeaders)
	epochs := newEpochTracker(h, terms)
	writes := map[epochOfKey][]*histories.Operation{}
	var unproven *DualLeader
	var keys []histories.Value
	for i := range h.Operations {
		op := &h.Operations[i]
		if op.Outcome != histories.Happened || op.Node == 0 || !roles.Writes(op) {
			continue
		}
		keys = scopes.appendLedKeys(keys[:0], op)
		for _, key := range keys {
			version, isRecorded := epochs.ofLeaderThatServed(op, key)
			epoch, isLeader := version.Get()
			earlier := writes[epochOfKey{key, epoch}]
			if !isLeader || (len(earlier) > 0 && earlier[len(earlier)-1].Node == op.Node) || !scopes.writesUnder(op, key) {
				continue
			}
			// A third leader in turn shows no more than the second did.
			isReturning := len(earlier) > 1 && earlier[0].Node == op.Node
			if len(earlier) > 1 && !isReturning {
				continue
			}
			earlier = append(earlier, op)
			writes[epochOfKey{key, epoch}] = earlier
			if len(earlier) == 1 {
				continue
			}
			dual := &DualLeader{Epoch: epoch, Writes: earlier, IsProven: isRecorded || isReturning}
			if !key.IsNil() {
				dual.Key = h.KeyLabel(key)
			}
			if dual.IsProven {
				return dual
			}
			unproven = cmp.Or(unproven, dual)
		}
	}
	return unproven
}

// epochTracker follows the terms of a history while its operations are visited in order.
type epochTracker struct {
	h *histories.History
	// pending has the terms that have not begun yet.
	pending []histories.Term
	// current has the last term of each leadership, and own the last one of each node in it.
	current map[histories.Value]*histories.Term
	own     map[nodeOfKey]*histories.Term
}

// nodeOfKey is a node within one leadership.
type nodeOfKey struct {
	node string
	key  histories.Value
}

func newEpochTracker(h *histories.History, terms []histories.Term) *epochTracker {
	return &epochTracker{h: h, pending: terms, current: map[histories.Value]*histories.Term{}, own: map[nodeOfKey]*histories.Term{}}
}

// ofLeaderThatServed returns the epoch in which the node of an operation led a key when it served the operation. The
// result is empty if the node was not known to lead. isRecorded is false if the epoch comes from the answer.
func (e *epochTracker) ofLeaderThatServed(op *histories.Operation, key histories.Value) (epoch histories.Version, isRecorded bool) {
	for ; len(e.pending) > 0 && e.pending[0].Began.Position < op.Invoked; e.pending = e.pending[1:] {
		term := &e.pending[0]
		e.current[term.Key] = term
		e.own[nodeOfKey{term.Node, term.Key}] = term
	}
	answer := e.h.RoleAnswerOf(op)
	if _, hasEpoch := answer.Epoch.Get(); hasEpoch && answer.Role == histories.LeaderRole {
		return answer.Epoch, false
	}
	term := e.own[nodeOfKey{e.h.Nodes[op.Node], key}]
	if term == nil || answer.Role == histories.FollowerRole {
		return histories.Version{}, false
	}
	hasResigned := term.Resigned != nil && term.Resigned.Position < op.Completed
	claimsLater := term.Claimed != nil && term.Claimed.Position > op.Completed
	if hasResigned || (term != e.current[key] && !claimsLater) { // it may have forwarded the write as a follower
		return histories.Version{}, false
	}
	return term.Epoch, true
}
