package leaders

import (
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// A fencing token is a number that a leader gets with its election, and sends with its work. A
// resource that refuses tokens below the highest that it has seen shuts out the old leader as soon as
// the new one has worked:
//
//	n1 works with token 5, n2 with 6, and n1 again with 5    fenced: the resource can refuse n1
//	n1 works with token 5, n2 with 5, and n1 again with 5    unfenced
//
// This file decides for two overlapping tenures whether their tokens would have protected that resource.
// A tenure is a time in which one instance of an application takes itself for the leader. In a
// tenurePair, old was seen to begin before next. Events are noticed late, so a tenure began between
// began.Earliest and began.Latest, surely went on up to lastedUntil, and was surely over from idleFrom.

// Fencing says whether a resource could have refused the old leader's work by its tokens.
type Fencing string

const (
	// Fenced means that all the old leader's work had a lower token than the new leader's.
	Fenced Fencing = "fenced"
	// Unfenced means that some work had no token, or that the old leader's token was not lower.
	Unfenced Fencing = "unfenced"
	// MaybeFenced means that the history does not decide it.
	MaybeFenced Fencing = "unknown"
)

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

// highestOfFirst returns the highest token among the given number of first pieces of work. If these have
// no token, it returns the tenure's first token, because it was only luck that the leader did not use
// that token earlier.
func (t *tenureTokens) highestOfFirst(pieces int) *int64 {
	if pieces == 0 || t.highestAt[pieces-1] == nil {
		return t.first
	}
	return t.highestAt[pieces-1]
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

func lacksToken(s instanceEvent) bool { return s.token == histories.Version{} }

// compareTokens sets OldToken, NewToken and Fencing of a takeover. OldToken is the highest token that the
// old leader may have used by the end of the next tenure, and NewToken is the next leader's lowest.
func (p tenurePair) compareTokens(t *Takeover) {
	old, next := p.old, p.next
	concurrentWork := p.oldWorkBesideNext() // the old leader's work that may lie within the next tenure
	t.OldToken = old.tokens.highestOfFirst(old.countNoticedBefore(next.began.Earliest) + len(concurrentWork))
	t.NewToken = next.tokens.lowest
	// OldToken includes work that may have come after the next tenure. Only work that surely came before
	// the end of that tenure can prove a violation.
	sureOldToken := old.tokens.highestOfFirst(old.countNoticedBefore(max(next.began.Earliest, next.lastedUntil())))
	isSurelyWithoutToken := func(work instanceEvent) bool { return lacksToken(work) && p.isSurelyBesideNext(work) }
	switch {
	case p.hasLowerSuccessor():
		t.Fencing = p.fencingOfLowerSuccessor()
	case slices.ContainsFunc(concurrentWork, isSurelyWithoutToken):
		t.Fencing = Unfenced
	case t.NewToken == nil && len(next.work) > 0: // the resource saw no token by which to refuse the old leader
		t.Fencing = Unfenced
	case t.OldToken == nil || t.NewToken == nil:
		t.Fencing = MaybeFenced
	case *sureOldToken >= *t.NewToken:
		t.Fencing = Unfenced
	case *t.OldToken >= *t.NewToken || slices.ContainsFunc(concurrentWork, lacksToken):
		t.Fencing = MaybeFenced // some work was unfenced, but it may lie outside the overlap
	default:
		t.Fencing = Fenced
	}
}

// hasLowerSuccessor reports whether the later tenure has only lower tokens than the earlier one.
func (p tenurePair) hasLowerSuccessor() bool {
	old, next := &p.old.tokens, &p.next.tokens
	return old.lowest != nil && next.highest != nil && !next.lacksSome && *next.highest < *old.lowest
}

// fencingOfLowerSuccessor judges a pair whose later tenure has only lower tokens. There are two
// explanations:
//
//   - The later instance was in truth elected first, and learned of that only when it had been replaced.
//     Then it is the one that gives up, and the leaders after it have higher tokens again. Its work is
//     fenced.
//   - The tokens do not grow. Then the later instance outlasts the earlier one, whose work is unfenced.
//
// A kill does not show which of the two would have given up.
func (p tenurePair) fencingOfLowerSuccessor() Fencing {
	old, next := p.old, p.next
	nextStoppedByItself := (next.hasResigned || next.isUnelected) && !next.wasKilled
	nextStoppedFirst := next.idleFrom() < old.heldUntil
	laterTokensStayLow := next.tokens.lowestLater != nil && *next.tokens.lowestLater < *old.tokens.lowest
	if nextStoppedByItself && nextStoppedFirst && !laterTokensStayLow {
		return Fenced
	}
	nextSurelyBeganLater := next.began.Earliest >= old.began.Latest
	nextOutlastedOld := next.isOngoing() || old.endedBy <= next.lastedUntil()
	if nextSurelyBeganLater && nextOutlastedOld && !old.wasKilled {
		return Unfenced
	}
	return MaybeFenced
}
