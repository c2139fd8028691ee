package leaders

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file tells an overlap in the words of locks, as election_text.go does in those of leaders.

// addLockFacts completes the takeover of a lock whose holders surely overlapped.
func (pair *leaderPair) addLockFacts(t *verdicts.Takeover) {
	if worker, _ := pair.workWithoutLock(); worker != nil {
		t.WorkedUnlocked = worker.name
	}
	grant := pair.next.first
	if lease := grant.cutsLease; lease != nil && lease.grant.node == pair.old.name && pair.old.end.isExpiry {
		t.EarlyGrant = &verdicts.EarlyGrant{LeaseMS: words.MS(lease.length), LeftMS: words.MS(lease.expiresAt - grant.recordedAt)}
	}
}

// workWithoutLock returns the first work that one of the two did while only the other had the lock. worker is nil if
// there is none, or if their holdings overlap anyway.
func (pair *leaderPair) workWithoutLock() (worker *instanceTenure, work *instanceEvent) {
	old, next := pair.old, pair.next
	if !old.isUnelected && !next.isUnelected && old.endedBy > next.began.Latest {
		return nil, work
	}
	for _, p := range []tenurePair{pair.tenurePair, pair.reversed()} {
		isStray := func(w *instanceEvent) bool {
			lacksLock := p.old.isUnelected || w.recordedAt >= p.old.endedBy
			return lacksLock && w.recordedAt >= p.next.noticedAt && w.recordedAt <= p.next.endedBy
		}
		if i := slices.IndexFunc(p.old.work, isStray); i >= 0 {
			return p.old, p.old.work[i]
		}
	}
	return nil, work
}

// describeLockOverlap returns the steps of an overlap: its causes, both grants, and how the two holdings went on.
func (pair *leaderPair) describeLockOverlap(o *Overlap) []words.Step {
	lock := verdicts.LockName(o.Key)
	steps := pair.describeCauses()
	for _, t := range []*instanceTenure{pair.old, pair.next} {
		if !t.isUnelected {
			steps = append(steps, t.first.step(words.Essential, t.first.grantClause(lock)))
		}
	}
	if worker, work := pair.workWithoutLock(); worker != nil {
		return append(append(steps, worker.endSteps()...), work.step(words.Essential, "worked without the lock"))
	}
	if lease := pair.next.first.cutsLease; o.EarlyGrant != nil && lease.grant.source != pair.old.first.source {
		steps = append(steps, lease.grant.step(words.Behaviour, "renewed its lease for "+verdicts.OverlapLength(o.EarlyGrant.LeaseMS)))
	}
	return slices.Concat(steps, pair.old.endSteps(), pair.next.endSteps())
}

func (s *instanceEvent) grantClause(lock string) string {
	clause := "got " + lock
	if s.kind == claimEvent {
		clause = "said that it had " + lock
	}
	if token, hasToken := s.token.Get(); hasToken {
		clause += fmt.Sprintf(" with token %d", token)
	}
	if lease := histories.GrantOf(s.source).Lease; lease > 0 {
		clause += ", for " + verdicts.OverlapLength(words.MS(lease))
	}
	return clause
}

// endSteps returns the step that ends a holding, if an event does.
func (t *instanceTenure) endSteps() []words.Step {
	switch {
	case t.end.isExpiry:
		return []words.Step{t.end.step(words.Behaviour, "reached the end of its lease")}
	case t.end.source != nil:
		return []words.Step{t.end.step(words.Behaviour, "gave up the lock")}
	}
	return nil
}

// step returns the step in which the instance of an event does something, with the event's place in the log.
func (s *instanceEvent) step(rank words.Rank, predicate string) words.Step {
	return words.NewStep(rank, words.Instant{Time: s.recordedAt, Position: s.at.Position}, words.Node(s.node), predicate+s.inPlace())
}

// inPlace returns a text such as " (line 4)", or "".
func (s *instanceEvent) inPlace() string {
	if s.source == nil {
		return ""
	}
	return verdicts.InPlace(histories.PlaceInLog(s.source))
}

// takeoverClause says who took over what.
func (s succession) takeoverClause(key string, isOfLock bool) string {
	taken := "the lead"
	if isOfLock {
		taken = verdicts.LockName(key)
	} else if key != "" {
		taken += " of " + key
	}
	return words.Node(s.next.node) + " took " + taken + s.next.inPlace()
}

// silenceDoubt says why the log does not decide a takeover from a holder that may have died.
func (s succession) silenceDoubt(key string, isOfLock bool) string {
	if !isOfLock && s.isByHigherTerm() {
		return fmt.Sprintf("%s had not stepped down when %s in a higher term, which Raft allows; %s",
			words.Node(s.old.node), s.takeoverClause(key, isOfLock), verdicts.FencedByTermAdvice)
	}
	return fmt.Sprintf("the log cannot show whether %[1]s had died when %[2]s, since %[1]s logged no release; "+
		"if it had a lease, name that field with --field lease=NAME, or else add a line crashed, expired or released, with the time at which %[1]s stopped",
		words.Node(s.old.node), s.takeoverClause(key, isOfLock))
}

// closenessDoubt says why the log does not decide a takeover in the last second of a lease.
func (s succession) closenessDoubt(key string, isOfLock bool) string {
	return fmt.Sprintf("%s in the last second of the lease of %s%s, and whole seconds cannot show whether that was too early; log fractions of seconds",
		s.takeoverClause(key, isOfLock), words.Node(s.old.node), s.old.inPlace())
}
