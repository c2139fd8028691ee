package leaders

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file checks that each holding of a lock has a higher fencing token than all before it, and each leader a higher term:
//
//	a gets 41 and releases; b gets 42 and releases; a gets 41    the token went back
//	a gets 41 and releases; b gets 41                            it was given out twice
//	a gets 41; b gets 42; a renews with 41                       no new grant; the two holdings overlap instead
//
// Two grants are only compared if one surely came first. A holder that steps down may return with the same token or
// term, unless another one has held the lock since.

// A numberedGrant is an event that gave an instance a token or a term.
type numberedGrant struct {
	*instanceEvent
	number int64
}

func (g numberedGrant) forVerdict() verdicts.NumberedGrant {
	return verdicts.NumberedGrant{Node: g.node, Number: g.number, AtMS: words.MS(g.recordedAt), Place: histories.PlaceInLog(g.source)}
}

// findNumberedGrants returns the grants of one lock that have a token, or else a term, without those that only repeat
// the number of their holding.
func findNumberedGrants(events []*instanceEvent, ofTerm bool) (grants []numberedGrant) {
	held := map[string]histories.Version{}
	beforeExpiry := map[string]histories.Version{}
	for i := range events {
		e := events[i]
		if e.kind == resignationEvent {
			beforeExpiry[e.node] = held[e.node]
			delete(held, e.node)
		}
		if !e.isGrant() {
			continue
		}
		version := e.token
		if ofTerm {
			version = e.term
		}
		if e.resumes {
			held[e.node] = beforeExpiry[e.node]
		}
		if number, isKnown := version.Get(); isKnown && version != held[e.node] {
			held[e.node] = version
			grants = append(grants, numberedGrant{e, number})
		}
	}
	return grants
}

// findSetbacks returns the grants whose number is too low. The grants must be in the order of time.
func findSetbacks(grants []numberedGrant, key string, ofTerm bool) (setbacks []verdicts.Setback) {
	firstWith := make(map[int64]numberedGrant, len(grants))
	// highest[i] is the grant with the highest number in grants[:i+1].
	highest := make([]numberedGrant, 0, len(grants))
	for i, g := range grants {
		same, isRepeated := firstWith[g.number]
		isReturn := isRepeated && same.node == g.node
		surelyEarlier, _ := slices.BinarySearchFunc(grants[:i], g.earliestGrant, func(other numberedGrant, at int64) int {
			return cmp.Compare(other.at.Latest, at)
		})
		switch {
		case surelyEarlier > 0 && highest[surelyEarlier-1].number > g.number:
			setbacks = append(setbacks, verdicts.Setback{Key: key, OfTerm: ofTerm, Earlier: highest[surelyEarlier-1].forVerdict(), Later: g.forVerdict()})
		case isRepeated && !isReturn:
			setbacks = append(setbacks, verdicts.Setback{Key: key, OfTerm: ofTerm, Earlier: same.forVerdict(), Later: g.forVerdict()})
		}
		if !isRepeated {
			firstWith[g.number] = g
		}
		if i > 0 && highest[i-1].number >= g.number {
			g = highest[i-1]
		}
		highest = append(highest, g)
	}
	return setbacks
}

// copyTokensOfWork gives each grant without a token the token of the first work in its holding.
func copyTokensOfWork(events []*instanceEvent) {
	next := map[string]histories.Version{}
	for i := range slices.Backward(events) {
		e := events[i]
		switch {
		case e.kind == workEvent:
			next[e.node] = cmp.Or(e.token, next[e.node])
			continue
		case e.kind == electionEvent:
			e.token = cmp.Or(e.token, next[e.node])
		}
		delete(next, e.node)
	}
}

// addSetbacks compares the tokens and the terms of one lock.
func (m *MeasuredElection) addSetbacks(events []*instanceEvent, key string) {
	tokens := findNumberedGrants(events, false /* ofTerm */)
	terms := findNumberedGrants(events, true /* ofTerm */)
	for _, g := range tokens {
		if m.Tokens == 0 || g.number < m.LowestToken {
			m.LowestToken = g.number
		}
		m.Tokens++
	}
	m.Terms += len(terms)
	found := slices.Concat(findSetbacks(tokens, key, false /* ofTerm */), findSetbacks(terms, key, true /* ofTerm */))
	m.Setbacks = append(m.Setbacks, found...)
}
