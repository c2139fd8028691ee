package leaders

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// This file decides whether a deposed leader served a read that is known to be wrong. A leader is deposed
// if it has been replaced, but still takes itself for the leader, that is, still has the role. The answer
// is yes, no ("cleared"), or undecided ("open"). blameOperation decides that for any operation, from the
// roles of its node alone. For a wrong read, the write that it missed is evidence too.
//
// A term runs from one recorded takeover to the next, and a tenure is the time in which a node has the
// role. A leadership is the lead of the cluster, of a key or of a shard. A function whose name begins
// with "prove" returns the Assumptions under which its statement is true, or unproven.

// Blame decides whether a deposed leader served a wrong read. missed is the operation that had shown a
// newer value than the read returned.
//
// A transaction may read keys with different leaders. The result is then yes if it is yes under any of
// them, and otherwise open if it is open under any of them.
func (b *Blamer) Blame(read, missed *histories.Operation) (worst Blame) {
	if len(b.terms.all) == 0 {
		return Blame{}
	}
	var buffer [4]histories.Value // saves an allocation, since few reads concern more leaderships
	keys := b.scopes.appendLedKeys(buffer[:0], read)
	for _, key := range keys {
		blame := b.blameUnderLeadership(key, read, missed)
		if len(keys) > 1 && !blame.IsCleared() {
			blame = b.narrowToLeadership(blame, key, read, missed)
		}
		if blame.Deposed != nil {
			return blame
		}
		if worst.IsCleared() {
			blame.Assumes |= worst.Assumes
			worst = blame
		}
	}
	return worst
}

// narrowToLeadership corrects the blame for a transaction whose keys have several leaders. Its node may
// be the deposed leader of x, while only its read of y was stale. So:
//
//   - The blame stands if the values show a stale read under the leadership of key.
//   - The transaction is cleared if the operation that it missed did not touch this leadership.
//   - Otherwise the transaction is open.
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
		return openFor(MissingShard, blame.Deposed)
	}
	return blame
}

// blameUnderLeadership is Blame for the leaders of one key or shard, or of the cluster if key is Nil.
func (b *Blamer) blameUnderLeadership(key histories.Value, read, missed *histories.Operation) Blame {
	l := b.terms.leaderships[key]
	switch {
	case key.IsNil() && b.scopes.ledAreShards: // shards have leaders, but the read names no shard
		return openFor(MissingShard, nil)
	case l == nil && b.scopes.valuesAreLeaders: // the model Leadership requires a record of every leader
		return Blame{}
	case l == nil:
		return openFor(MissingLeader, nil)
	case read.Node == 0: // the read names no node
		return blameAtEveryNode(l, func(n *node) Blame { return b.blameOutdatedRead(n, read, missed) })
	}
	return b.blameOutdatedRead(b.nodeIn(l, read), read, missed)
}

// blameOutdatedRead is blameOperation for a read that missed an operation. The miss can change the
// answer in two ways:
//
//   - A leader that lacks another node's write may have been replaced without anybody noticing. That
//     turns a no into open.
//   - An old answer to a request that waited at a leader turns open into yes: see proveHeldInRole.
func (b *Blamer) blameOutdatedRead(n *node, read, missed *histories.Operation) Blame {
	blame := b.blameOperation(n, read)
	t := b.tenures.at(n, read.Invoked)
	switch {
	case t == nil || t.term == nil || b.prover.accepts(b.proveGaveUp(t, b.sent(read))):
		// The node had no recorded term to act on, so the miss adds nothing.
	case blame.IsCleared() && b.isTraceOfTakeover(t, read, missed):
		return openFor(MissingTakeover, nil)
	case blame.Doubt == Doubt{MissingRole, t.term}:
		inRole, evidence := b.proveHeldInRole(t, read)
		if proof := inRole | b.proveReplacedByAnswer(t, read); b.prover.accepts(proof) {
			return Blame{Deposed: t.term, Evidence: evidence, Assumes: b.prover.withoutGuaranteed(proof)}
		}
	}
	return blame
}

// isTraceOfTakeover reports whether a stale read suggests that its node had been replaced unnoticed.
// That is so if the node is only assumed to be the rightful leader, and lacked a write that another
// node got during the node's term.
func (b *Blamer) isTraceOfTakeover(t *tenure, read, missed *histories.Operation) bool {
	term := t.term
	// The node must be rightful only by the assumption that no takeover went unnoticed.
	if b.proveRightful(t, read) != allTakeovers {
		return false
	}
	if b.nodeName(missed) == term.Node { // the leader's own write is no trace, but the read may have missed more
		missed = b.misses.firstMissedElsewhere(read)
		if missed == nil || !missed.Precedes(read) {
			return false
		}
	}
	if b.nodeName(missed) == term.Node || missed.Completed < term.Began.Position {
		return false
	}
	other := b.terms.LastTerm(b.nodeName(missed), term.Key, missed.Invoked)
	if other != nil && b.WasServedIn(other, missed) {
		return false // a rightful leader does lack the writes that a deposed leader accepted
	}
	// Either the recorder may have missed a term, or the recorded successor may have begun already.
	return !b.gaps.coverageOf(term).seemsComplete || b.tenures.mayHaveBegun(term.ReplacedBy, read)
}

// proveHeldInRole proves that a node served a read that had waited there in the role which the node
// had when the request arrived, or when the node was paused. The proof always includes heldRequest, the
// assumption that a leader answers waiting requests before it gives up the lead.
func (b *Blamer) proveHeldInRole(t *tenure, read *histories.Operation) (Assumptions, Evidence) {
	// The node answered as a follower if it had resigned, or if the answer has a later leader's write.
	if t.resigned.before(b.returned(read)) || b.laterWrites.laterTermShownBy(t.node, read) != nil {
		return unproven, ""
	}
	sameTenure := b.ends.proveSameTenure(t, read)
	arrived := b.instant(read.Call+b.clockError, read.Invoked)
	if hadRole, evidence := b.proveStillHadRole(t, arrived); b.prover.accepts(hadRole) {
		return hadRole | sameTenure | heldRequest, evidence
	}
	return provenIf(b.faults.waitedOutPause(t.term, read), sameTenure|heldRequest), Paused
}
