package incident

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// A wrong read is a deposed leader's if its node had been replaced, and still acted as leader when it got the read. It is
// not if the account rules out either. Otherwise it is open.

// blame is the answer about one wrong read. It is zero if the read is not a deposed leader's.
type blame struct {
	// lost is the term that the node still acted on, and evidence what shows that.
	lost     *leaderTerm
	evidence Evidence
	// doubt is set if the read is open.
	doubt doubt
}

func openFor(missing Missing, r *leaderTerm) blame { return blame{doubt: doubt{missing, r}} }

// blameFor returns whether a wrong read is a deposed leader's. missed is the operation that outdated its answer.
func (a *Account) blameFor(read, missed *histories.Operation) (worst blame) {
	if len(a.terms) == 0 {
		return blame{}
	}
	var room [4]histories.Value
	led := a.scopes.appendLedKeys(room[:0], read)
	for _, key := range led {
		b := a.blameUnder(key, read, missed)
		if len(led) > 1 && b != (blame{}) {
			b = a.narrowToKey(b, key, read, missed)
		}
		if b.lost != nil {
			return b
		}
		if worst == (blame{}) {
			worst = b
		}
	}
	return worst
}

// narrowToKey corrects the blame for a transaction with several leaders, which may have been stale only under another.
func (a *Account) narrowToKey(b blame, key histories.Value, read, missed *histories.Operation) blame {
	if a.lacksWriteUnder(key, read) {
		return b
	}
	if !slices.Contains(a.scopes.appendLedKeys(nil, missed), key) {
		return blame{}
	}
	if b.lost != nil {
		return openFor(MissingShard, b.lost)
	}
	return b
}

// lacksWriteUnder reports whether a transaction returned an overwritten value for a key with some leader.
func (a *Account) lacksWriteUnder(key histories.Value, txn *histories.Operation) bool {
	for read := range accessesOf(a.h, txn) {
		if read.Changes() || a.scopes.ledKeyFor(read.key) != key {
			continue
		}
		written := int32(-1)
		if source := a.written().sourceOf(read); source != nil {
			written = source.Completed
		}
		overwrites := func(write *histories.Operation) bool { return write.Invoked > written }
		if slices.ContainsFunc(completedBetween(a.written().acks[read.key], written, txn.Invoked), overwrites) {
			return true
		}
	}
	return false
}

// blameUnder is blameFor for one leadership: a key, a shard, or with Nil the cluster.
func (a *Account) blameUnder(key histories.Value, read, missed *histories.Operation) blame {
	l := a.leaderships[key]
	switch {
	case key.IsNil() && a.scopes.ledAreShards:
		return openFor(MissingShard, nil)
	case l == nil && a.scopes.ofLeaders:
		return blame{}
	case l == nil:
		return openFor(MissingLeader, nil)
	case read.Node != 0:
		return a.blameNode(l, a.nodeOf(read), read, missed)
	}
	for _, node := range append(slices.Collect(maps.Keys(l.nodes)), "") {
		if a.blameNode(l, node, read, missed) != (blame{}) {
			return openFor(MissingNode, nil)
		}
	}
	return blame{}
}

// blameNode is blameUnder if the read was answered by some node.
func (a *Account) blameNode(l *leadership, node string, read, missed *histories.Operation) blame {
	n := l.nodes[node]
	if n == nil {
		n = &nodeRecord{name: node, of: l}
	}
	role, evidence := a.roleFor(n, read)
	r, next := termsAround(n.terms, read.Invoked)
	switch {
	case role == following && !a.mayLeadUnrecorded(n, read):
		return blame{}
	case role == following || r == nil:
		return openFor(MissingLeader, nil)
	case r.successor == nil || read.Completed < r.successor.knownFrom():
		return a.blameLeader(r, read, missed)
	case r.successor.mayBeOldClaim:
		return openFor(MissingEpoch, nil)
	case n.mayHaveLedUnrecorded(r.successor.Began.Position, read):
		return openFor(MissingLeader, r)
	case role == unknownRole || read.Completed > next.recordedAt():
		return openFor(MissingRole, r)
	}
	return blame{lost: r, evidence: evidence}
}

// mayLeadUnrecorded reports whether a node that seems to follow may have answered a read in a term that is not recorded.
func (a *Account) mayLeadUnrecorded(n *nodeRecord, read *histories.Operation) bool {
	_, next := termsAround(n.terms, read.Invoked)
	if a.paths[read.Path].declared && read.Node != 0 && a.roles.Reads(read) && !next.mayHaveBegun(read) {
		return true
	}
	lastSign := int32(-1)
	if i := n.signsUpTo(a.returned(read)); i > 0 {
		lastSign = n.signs[i-1].at.position
	}
	return n.mayHaveLedUnrecorded(lastSign, read)
}

// blameLeader is blameNode for the leader of a term that is not known to be over. It may have had a successor already if
// another node knew more than it did.
func (a *Account) blameLeader(r *leaderTerm, read, missed *histories.Operation) blame {
	hasGap := slices.ContainsFunc(r.of.gaps, func(g gap) bool { return g.after == r && g.from < read.Completed })
	switch {
	case a.nodeOf(missed) == r.Node:
		return blame{}
	case r.mayBeOldClaim:
		return openFor(MissingEpoch, nil)
	case missed.Completed < r.Began.Position || a.wasAtLeader(r.of, missed):
		return blame{}
	case r.successor.mayHaveBegun(read):
		return openFor(MissingTakeover, r)
	case hasGap || !a.excludesOtherTerms(r):
		return openFor(MissingTakeover, nil)
	}
	return blame{}
}
