package leaders

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A fencing token is a number that a leader gets with its election, and sends with its work. A resource
// that refuses tokens below the highest that it has seen shuts out the old leader as soon as the new
// one has worked:
//
//	n1 works with token 5, n2 with 6, and n1 again with 5    fenced: the resource can refuse n1
//	n1 works with token 5, n2 with 5, and n1 again with 5    unfenced
//
// This file decides whether tokens would have protected that resource while two instances of an
// application both took themselves for the leader. A tenure is a period in which one instance takes
// itself for the leader. A tenurePair has two tenures that may overlap. Its field old is the tenure
// that was seen to begin first, the tenure of n1 above, and its field next is the tenure of n2.

// tenureTokens sums up the tokens of a tenure. Each pointer is nil if there is no such token.
type tenureTokens struct {
	first, lowest, highest *int64
	// highestAt has, for each piece of work, the highest token up to it.
	highestAt []*int64
	// lacksSome is set if some piece of work has no token.
	lacksSome bool
	// lowestLater is the lowest token of all tenures that began after this one.
	lowestLater *int64
}

// add notes the token of the next piece of work, which may have none.
func (t *tenureTokens) add(version histories.Version) {
	token, known := version.Get()
	switch {
	case !known:
		t.lacksSome = true
	case t.first == nil:
		t.first = new(token)
		t.lowest = t.first
		t.highest = t.first
	case token < *t.lowest:
		t.lowest = new(token)
	case token > *t.highest:
		t.highest = new(token)
	}
	t.highestAt = append(t.highestAt, t.highest)
}

// highestOfFirst returns the highest token in the first n pieces of work of the tenure.
//
// If these pieces have no token, or n is 0, it returns the first token that the tenure used later. A
// leader gets its token with its election, so it could have used that token earlier too.
func (t *tenureTokens) highestOfFirst(n int) *int64 {
	if n == 0 || t.highestAt[n-1] == nil {
		return t.first
	}
	return t.highestAt[n-1]
}

// setLowestLaterTokens sets lowestLater, and reports whether any tenure has a token.
func setLowestLaterTokens(tenures []*instanceTenure) (hasTokens bool) {
	var lowest *int64
	for _, t := range slices.Backward(tenures) {
		t.tokens.lowestLater = lowest
		if own := t.tokens.lowest; own != nil && (lowest == nil || *own < *lowest) {
			lowest = own
		}
	}
	return lowest != nil
}

func lacksToken(s *instanceEvent) bool { return s.token == histories.Version{} }

// compareTokens sets the fields OldToken, NewToken and Fencing of a takeover. The old leader is fenced
// if its highest token (OldToken) is below the new leader's lowest token (NewToken).
//
// Only the old leader's work up to the end of the new leader's tenure counts. Events are noticed late,
// so that end is uncertain, and the highest token is computed twice:
//
//   - OldToken includes all work that may have come before the end. The result Fenced needs this token
//     to be lower than NewToken.
//   - sureOldToken includes only the work that surely came before the end. If even this token is not
//     lower, the result is Unfenced.
func (p tenurePair) compareTokens(t *verdicts.Takeover) {
	old, next := p.old, p.next
	concurrentWork := p.oldWorkBesideNext() // the old leader's work that may lie within the next tenure
	// Count the pieces of work from before the next tenure, and those that may lie within it.
	t.OldToken = old.tokens.highestOfFirst(old.countNoticedBefore(next.began.Earliest) + len(concurrentWork))
	t.NewToken = next.tokens.lowest
	// lastedUntil returns a time at which the tenure surely still lasted.
	sureOldToken := old.tokens.highestOfFirst(old.countNoticedBefore(max(next.began.Earliest, next.lastedUntil())))
	isSurelyWithoutToken := func(work *instanceEvent) bool { return lacksToken(work) && p.isSurelyBesideNext(work) }
	switch {
	case p.hasLowerSuccessor():
		// The tokens suggest that the two were elected in the opposite order.
		t.Fencing = p.fencingOfLowerSuccessor()
	case slices.ContainsFunc(concurrentWork, isSurelyWithoutToken):
		// The old leader worked without a token during the overlap, so the resource could not judge that
		// work.
		t.Fencing = verdicts.Unfenced
	case t.NewToken == nil && len(next.work) > 0:
		// The new leader worked, but never with a token, so the resource had no reason to refuse the old
		// one.
		t.Fencing = verdicts.Unfenced
	case t.OldToken == nil || t.NewToken == nil:
		// One of the two showed no token, so there is nothing to compare.
		t.Fencing = verdicts.MaybeFenced
	case *sureOldToken >= *t.NewToken:
		// The resource refuses only lower tokens, so it would have accepted the old leader.
		t.Fencing = verdicts.Unfenced
	case *t.OldToken >= *t.NewToken || slices.ContainsFunc(concurrentWork, lacksToken):
		t.Fencing = verdicts.MaybeFenced // some work was unfenced, but it may lie outside the overlap
	default:
		t.Fencing = verdicts.Fenced
	}
}

// fencingByTerms judges an overlap in the instances' own log of an election. It returns "" unless the old leader had a
// lower term, and only kept its role.
func (p tenurePair) fencingByTerms(x electionContext) verdicts.Fencing {
	onlyKeptRole := !p.old.isPolled && len(p.oldWorkBesideNext()) == 0
	switch {
	case !x.InstancesMayDie || x.IsOfLocks || !onlyKeptRole || !(succession{p.old.first, p.next.first}).isByHigherTerm():
		return ""
	case x.termsFence:
		return verdicts.Fenced
	}
	return verdicts.LowerTerm
}

// isByHigherTerm reports whether the next leader has a higher term than the old one, which has no lease.
func (s succession) isByHigherTerm() bool {
	old, hasOld := s.old.term.Get()
	next, hasNext := s.next.term.Get()
	return hasOld && hasNext && old < next && histories.GrantOf(s.old.source).Lease == 0
}

// hasLowerSuccessor reports whether the later tenure has only lower tokens than the earlier one.
func (p tenurePair) hasLowerSuccessor() bool {
	old, next := &p.old.tokens, &p.next.tokens
	areTokensKnown := old.lowest != nil && next.highest != nil && !next.lacksSome
	return areTokensKnown && *next.highest < *old.lowest
}

// fencingOfLowerSuccessor judges a pair in which the later tenure has only lower tokens. Suppose that
// n1 (p.old) works with token 6, and n2 (p.next) is then seen to lead with token 5. There are two
// explanations:
//
//   - n2 was really elected first, and learned of its election late. Then n2 soon gives up, and later
//     leaders have tokens of at least 6. The resource can refuse token 5, so the result is Fenced.
//   - The tokens do not grow. Then n2 really is the new leader, and outlasts n1. The resource cannot
//     refuse token 6, so the result is Unfenced.
//
// So the result depends on which of the two gave up first. A leader that was killed did not give up, so
// its end is no evidence. If neither explanation is certain, the result is MaybeFenced.
func (p tenurePair) fencingOfLowerSuccessor() verdicts.Fencing {
	old, next := p.old, p.next
	// Test the first explanation. A tenure without a recorded election (isUnelected) may consist only of
	// work, so it needs no resignation to end.
	nextStoppedByItself := (next.hasResigned || next.isUnelected) && !next.wasKilled
	// n2 neither led nor worked after idleFrom, and n1 surely had the role until heldUntil.
	nextStoppedFirst := next.idleFrom() < old.heldUntil
	laterTokensStayLow := next.tokens.lowestLater != nil && *next.tokens.lowestLater < *old.tokens.lowest
	if nextStoppedByItself && nextStoppedFirst && !laterTokensStayLow {
		return verdicts.Fenced
	}
	// Test the second explanation. n1 had surely lost the role by the time endedBy.
	nextSurelyBeganLater := next.began.Earliest >= old.began.Latest
	nextOutlastedOld := next.isOngoing() || old.endedBy <= next.lastedUntil()
	if nextSurelyBeganLater && nextOutlastedOld && !old.wasKilled {
		return verdicts.Unfenced
	}
	return verdicts.MaybeFenced
}
