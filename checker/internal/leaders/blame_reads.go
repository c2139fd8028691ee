package leaders

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file decides whether a deposed leader served a read that is known to be wrong. A node "has the
// role" while it takes itself for the leader. It is deposed if it has been replaced, but still has the
// role. The result is a Blame, which is one of:
//
//	yes         the field Deposed is set
//	undecided   the field Doubt says which evidence is missing; openFor makes such a result
//	no          neither is set, and IsCleared returns true
//
// blameOperation decides the same for any operation, from the roles of its node alone. A wrong read
// gives further evidence, and this file adds it. For example, if the recorded leader n1 lacks a write
// that n2 acknowledged, then n2 may have taken over without the recorder noticing.
//
// A function named proveX returns the set of assumptions under which X is true, or the constant
// unproven. prover.accepts reports whether such a result can be used: X is proven, and the history
// contradicts none of the assumptions.

// Blame decides whether a deposed leader served a wrong read. missed is the operation that had shown a
// newer value than the read returned.
//
// A transaction may read keys with different leaders, and is then judged once for each. Any yes makes
// the result yes. Otherwise, any undecided result makes it undecided.
func (b *Blamer) Blame(read, missed *histories.Operation) (combined Blame) {
	if len(b.terms.all) == 0 || b.h.RoleAnswerOf(read).Role == histories.FollowerRole {
		return Blame{}
	}
	var buffer [4]histories.Value // saves an allocation, since few reads concern more leaderships
	// A leadership is the lead of the cluster, of a key or of a shard. keys has one entry for each
	// leadership that the read concerns.
	keys := b.scopes.appendLedKeys(buffer[:0], read)
	for _, key := range keys {
		blame := b.strict.blameUnderLeadership(key, read, missed)
		if len(keys) > 1 && !blame.IsCleared() {
			blame = b.narrowToLeadership(blame, key, read, missed)
		}
		if blame.Deposed != nil {
			return blame
		}
		// Keep the first undecided result. Until there is one, collect the assumptions of each no.
		if combined.IsCleared() {
			blame.Assumes |= combined.Assumes
			combined = blame
		}
	}
	return combined
}

// narrowToLeadership corrects the blame for a transaction whose keys have several leaders. For example,
// a transaction at n1 reads x and y. n1 is the deposed leader of x, but perhaps only the read of y was
// stale. With x as key:
//
//   - If the values show that the read of x was stale, the blame stands.
//   - Otherwise, if the missed operation did not touch x, the result is no.
//   - Otherwise it is unknown which read was stale, and the result is undecided.
func (b *Blamer) narrowToLeadership(blame Blame, key histories.Value, txn, missed *histories.Operation) Blame {
	for read := range written.Accesses(b.h, txn) {
		if newer := b.values.Missed(txn, read); newer != nil && newer.Precedes(txn) && b.scopes.LedKeyFor(read.Key) == key {
			return blame
		}
	}
	if !slices.Contains(b.scopes.appendLedKeys(nil, missed), key) {
		return Blame{}
	}
	if blame.Deposed != nil {
		return openFor(verdicts.MissingShard, blame.Deposed)
	}
	return blame
}

// blameUnderLeadership is Blame for the leaders of one key or shard, or of the cluster if key is Nil.
func (b *Blamer) blameUnderLeadership(key histories.Value, read, missed *histories.Operation) Blame {
	l := b.terms.leaderships[key]
	switch {
	case key.IsNil() && b.scopes.ledAreShards: // shards have leaders, but the read names no shard
		return openFor(verdicts.MissingShard, nil)
	case l == nil && b.scopes.valuesAreLeaders: // the model Leadership requires a record of every leader
		return Blame{}
	case l == nil:
		return openFor(verdicts.MissingLeader, nil)
	case read.Node == 0: // the read names no node
		return blameAtEveryNode(l, func(n *node) Blame { return b.blameOutdatedRead(n, read, missed) })
	}
	return b.blameOutdatedRead(b.nodeIn(l, read), read, missed)
}

// blameOutdatedRead decides whether the node n served a wrong read as a deposed leader. It starts from
// the result of blameOperation, and may change it in two ways:
//
//   - No becomes undecided if the read suggests an unrecorded takeover (isTraceOfTakeover), or that the
//     leaders were elected in another order.
//   - Undecided becomes yes if the request had waited at the node since a time when the node still had
//     the role (proveHeldInRole).
func (b *Blamer) blameOutdatedRead(n *node, read, missed *histories.Operation) Blame {
	blame := b.blameOperation(n, read)
	t := b.tenures.at(n, read.Invoked) // the period in which the node had the role
	switch {
	case t == nil || t.term == nil || b.prover.accepts(b.proveGaveUp(t, b.sent(read))):
		// Both changes are about a node that may have had the role when the read was sent. This node was
		// not recorded as leader, or had already given up the role. So keep the result.
	case blame.IsCleared() && b.isByAssumedOldLeader(n, missed):
		return openFor(verdicts.MissingEpoch, nil) // if that rival was elected last after all, n is the deposed leader
	case blame.IsCleared() && b.isTraceOfTakeover(t, read, missed):
		return openFor(verdicts.MissingTakeover, nil)
	case blame.Doubt == Doubt{verdicts.MissingRole, t.term}:
		// The result is undecided because nothing shows whether the node still had the role of this
		// term. For a yes, the node must have had the role, and must have been replaced before it
		// responded.
		inRole, evidence := b.proveHeldInRole(t, read)
		if proof := inRole | b.proveReplacedByAnswer(t, read); b.prover.accepts(proof) {
			return Blame{Deposed: t.term, Evidence: evidence, Assumes: b.prover.withoutGuaranteed(proof)}
		}
	}
	return blame
}

// isByAssumedOldLeader reports whether another node than n served an operation as a leader that counts as
// deposed only under the assumption answer-order.
func (b *Blamer) isByAssumedOldLeader(n *node, op *histories.Operation) bool {
	rival := b.nodeIn(n.leadership, op)
	if rival == nil || rival == n || b.h.RoleAnswerOf(op).Role != histories.LeaderRole {
		return false
	}
	blame := b.blameOperation(rival, op)
	return blame.Deposed != nil && blame.Assumes&verdicts.AssumeAnswerOrder != 0
}

// isTraceOfTakeover reports whether a stale read suggests that its node had been replaced unnoticed:
//
//	n1 leads
//	write 1 at n1
//	write 2 at n2
//	read 1 at n1
//
// By the record, n1 is still the rightful leader. But a rightful leader would have the write of 2. So
// n2 may have taken over, and n1 may be deposed.
func (b *Blamer) isTraceOfTakeover(t *tenure, read, missed *histories.Operation) bool {
	term := t.term
	// Ask why the node counts as the rightful leader. If that is a fact, a stale read cannot change it.
	// If it rests just on the assumption that every takeover was recorded (all-takeovers), the read may
	// be a sign that this assumption is wrong. Only that case is of interest.
	if b.proveRightful(t, read)&verdicts.AssumeAllTakeovers == 0 {
		return false
	}
	// If n1 missed a write that n1 itself acknowledged, no other leader is needed to explain that. So
	// look for a write at another node that the read missed too.
	if b.nodeName(missed) == term.Node {
		missed = b.misses.firstMissedElsewhere(read)
		if missed == nil || !missed.Precedes(read) {
			return false
		}
	}
	// Only a write at another node, and only since the start of this term, suggests a later leader.
	if b.nodeName(missed) == term.Node || missed.Completed < term.Began.Position {
		return false
	}
	// other is the latest term of the node that acknowledged the missed write, if that node ever led.
	other := b.terms.LastTerm(b.nodeName(missed), term.Key, missed.Invoked)
	if other != nil && b.WasServedIn(other, missed) {
		return false // a rightful leader does lack the writes that a deposed leader accepted
	}
	// An unnoticed takeover must also be possible. Either the recorder may have missed a term, or the
	// recorded successor may have taken over before it was noticed.
	return !b.gaps.coverageOf(term).seemsComplete || b.tenures.mayHaveBegun(term.ReplacedBy, read)
}

// proveHeldInRole decides whether a node served a waiting read as leader:
//
//	a read is sent to n1, which has the role
//	n2 takes over
//	n1 answers the read with an old value
//
// Nothing shows whether n1 gave up the role before it answered. The assumption held-request says that
// it did not: a leader answers waiting requests first. The same applies to a read that waited for a
// paused leader to wake up.
//
// The result has the assumptions that the conclusion needs, or is unproven.
func (b *Blamer) proveHeldInRole(t *tenure, read *histories.Operation) (verdicts.Assumptions, verdicts.Evidence) {
	// The node answered as a follower if it had resigned, or if the answer has a later leader's write.
	if t.resigned.before(b.returned(read)) || b.laterWrites.laterTermShownBy(t.node, read) != nil {
		return unproven, ""
	}
	// The node must not have been elected again in the meantime.
	sameTenure := b.ends.proveSameTenure(t, read)
	// Did the node have the role when the read was sent? If that is not known, the read may still have
	// waited at the paused leader.
	arrived := b.instant(read.Call+b.clockError, read.Invoked)
	if hadRole, evidence := b.proveStillHadRole(t, arrived); b.prover.accepts(hadRole) {
		return hadRole | sameTenure | verdicts.AssumeHeldRequest, evidence
	}
	return provenIf(b.faults.waitedOutPause(t.term, read), sameTenure|verdicts.AssumeHeldRequest), verdicts.EvidencePaused
}
