package leaders

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// Blame returns whether a wrong read is a deposed leader's. missed is the operation that outdated its answer.
func (a *Account) Blame(read, missed *histories.Operation) (worst Blame) {
	if len(a.terms) == 0 {
		return Blame{}
	}
	var room [4]histories.Value
	keys := a.Scopes.appendLedKeys(room[:0], read)
	for _, key := range keys {
		b := a.blameUnder(key, read, missed)
		if len(keys) > 1 && !b.IsCleared() {
			b = a.narrowToKey(b, key, read, missed)
		}
		if b.Deposed != nil {
			return b
		}
		if worst.IsCleared() {
			b.Assumes |= worst.Assumes
			worst = b
		}
	}
	return worst
}

// narrowToKey corrects the blame for a transaction whose keys have several leaders. Its node may be the deposed leader
// of x, while only its read of y was stale. The blame stands if the values show a stale read under this leadership. The
// transaction is cleared if the operation that it missed did not touch this leadership. Otherwise it is open.
func (a *Account) narrowToKey(b Blame, key histories.Value, txn, missed *histories.Operation) Blame {
	for read := range written.Accesses(a.h, txn) {
		if newer := a.values.Missed(txn, read); newer != nil && newer.Precedes(txn) && a.Scopes.LedKeyFor(read.Key) == key {
			return b
		}
	}
	if !slices.Contains(a.Scopes.appendLedKeys(nil, missed), key) {
		return Blame{}
	}
	if b.Deposed != nil {
		return openFor(MissingShard, b.Deposed)
	}
	return b
}

// blameUnder is Blame for one leadership: a key, a shard, or with Nil the cluster.
func (a *Account) blameUnder(key histories.Value, read, missed *histories.Operation) Blame {
	l := a.leaderships[key]
	switch {
	case key.IsNil() && a.Scopes.ledAreShards:
		return openFor(MissingShard, nil)
	case l == nil && a.Scopes.ofLeaders:
		return Blame{}
	case l == nil:
		return openFor(MissingLeader, nil)
	case read.Node == 0:
		return a.blameAnyNode(l, func(n *node) Blame { return a.blameOutdated(n, read, missed) })
	}
	return a.blameOutdated(l.nodes[a.nodeOf(read)], read, missed)
}

// blameOutdated is blameNode for a read that missed an operation. The miss is evidence in two ways. A leader that lacks
// another node's write may have been replaced unnoticed, which turns a no into open. And an old answer to a request that
// waited at a leader turns open into yes, by held-request.
func (a *Account) blameOutdated(n *node, read, missed *histories.Operation) Blame {
	b := a.blameNode(n, read)
	t := n.tenureAt(read.Invoked)
	switch {
	case t == nil || t.term == nil || a.accepts(a.done(&t.gaveUp, a.sent(read))):
		// The node had no recorded term to act on, so the miss adds nothing.
	case b.IsCleared() && a.isTraceOfTakeover(t, read, missed):
		return openFor(MissingTakeover, nil)
	case b.Doubt == Doubt{MissingRole, t.term}:
		role, evidence := a.heldInRole(t, read)
		if proof := role | a.wasReplaced(t, read); a.accepts(proof) {
			return Blame{Deposed: t.term, Evidence: evidence, Assumes: a.toName(proof)}
		}
	}
	return b
}

// isTraceOfTakeover reports whether a leader that is only assumed to be rightful lacked what another node learned
// during its term.
func (a *Account) isTraceOfTakeover(t *tenure, read, missed *histories.Operation) bool {
	term := t.term
	if a.wasRightful(t, read) != allTakeovers {
		return false
	}
	if a.nodeOf(missed) == term.Node { // its own write is no trace, but the read may have missed more
		missed = a.firstMissedElsewhere(read)
		if missed == nil || !missed.Precedes(read) {
			return false
		}
	}
	if a.nodeOf(missed) == term.Node || missed.Completed < term.Began.Position {
		return false
	}
	other := a.LastTerm(a.nodeOf(missed), term.Key, missed.Invoked)
	if other != nil && a.WasServedIn(other, missed) {
		return false // a rightful leader does lack what a deposed one took
	}
	return !term.seemsComplete() || a.mayHaveBegun(term.ReplacedBy, read)
}

// heldInRole proves that a node served a request in the role which it had when the request arrived, or when it was
// paused.
func (a *Account) heldInRole(t *tenure, read *histories.Operation) (Assumptions, Evidence) {
	if t.resigned().before(a.returned(read)) || a.laterTermShown(t.node, read) != nil {
		return unproven, ""
	}
	same := a.inSameTenure(t, read)
	arrived := a.instant(read.Call+int64(a.h.ClockError), read.Invoked)
	if proof, evidence := a.notYet(&t.gaveUp, arrived); a.accepts(proof) {
		return proof | same | heldRequest, evidence
	}
	return provenIf(a.sleptThrough(t.term, read), same|heldRequest), Paused
}
