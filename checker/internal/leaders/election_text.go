package leaders

import (
	"cmp"
	"fmt"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file puts the overlaps of an application's election into words: the story that a report tells
// about one overlap, and the clauses that the answers to conditions use.
//
// An overlap is a time in which two instances (processes) of the application both acted as leader. A
// typical story is: "At 1 s n1 was cut off. At 3 s n2 took over. From 3 s to 5 s n1 went on as leader:
// two leaders for 2 s." A last step says whether the old leader did a leader's work in that time.
//
// The story is told from a leaderPair, in which pair.old is n1's time as leader, and pair.next is
// n2's. A Takeover has the figures that the verdict keeps about such a pair. An Overlap embeds a
// Takeover.

// describeOverlap returns the steps of an overlap: its causes, the takeover, what the old leader did,
// and what the work and its tokens show.
func (pair *leaderPair) describeOverlap(o *Overlap) []words.Step {
	if o.OfLock {
		return pair.describeLockOverlap(o)
	}
	steps := pair.describeCauses()
	from := words.Instant{Time: o.From, Position: o.FirstEvent}
	end := words.Instant{Time: pair.endOfPair(o), Position: o.LastEvent}
	wrongLeader := o.Old
	behaviour := pair.oldLeaderClause(end.Time) + pair.old.end.inPlace()
	worker, work := describeWork(&o.Takeover)
	if pair.nextWasCutOff { // it took the lead although it could not reach its store, so it is to blame
		wrongLeader = o.New
		behaviour = "went on as leader" + pair.healClause(end.Time)
		if pair.next.isOngoing() {
			behaviour = "never gave up the lead"
		}
		worker = o.New
		work = workedClause(pair.reversed().countOldWorkBesideNext())
	}
	outcome := ": two leaders " + o.LengthText()
	if o.Crowd != nil && !pair.nextWasCutOff {
		outcome = fmt.Sprintf(", and two or more of %s acted as leader until %s", words.Nodes(o.Crowd.Nodes), timeText(o.To))
	}
	steps = append(steps,
		pair.next.electionStep(words.Essential, pair.takeoverClause()+pair.next.first.inPlace()),
		words.NewStep(words.Essential, from, words.Node(wrongLeader), behaviour+outcome).Spanning(words.During, end))
	if work != "" {
		step := words.NewStep(words.Essential, end, words.Node(worker), work)
		step.Timing = words.By
		steps = append(steps, step)
	}
	return steps
}

func (t *instanceTenure) electionStep(rank words.Rank, predicate string) words.Step {
	return words.NewStep(rank, words.Instant{Time: t.began.Latest, Position: t.began.Position}, words.Node(t.name), predicate)
}

// takeoverClause says how the next leader began. It follows the name of that leader.
func (pair *leaderPair) takeoverClause() string {
	switch {
	case pair.nextWasCutOff:
		return "took the lead, while it was cut off and " + words.Node(pair.old.name) + " still led"
	case pair.next.isUnelected:
		return "worked as leader, without having said that it leads"
	case pair.next.keepsEarlierToken():
		return "came back as leader, with the token of its last term"
	}
	return "took over as leader"
}

// describeCauses returns the steps about the faults that led to an overlap.
func (pair *leaderPair) describeCauses() []words.Step {
	steps := xslices.ConvertAll(pair.faults, func(f *recorded.Fault) words.Step { return f.Step(nil) })
	if partition := pair.next.partitionAtElection(); partition != nil {
		steps = append(steps, partition.Step(nil))
	}
	if len(pair.faults) > 0 {
		return steps
	}
	// No fault hit the old leader while it led. But an instance may have been cut off or paused
	// earlier, while it was waiting to be elected.
	// If that happened to both, the trouble began one change of leader earlier. So also tell when
	// the old leader came to lead.
	remark := " while it waited to lead"
	if pair.old.faultWhileWaiting() != nil && pair.next.faultWhileWaiting() != nil {
		remark += ", so its lease may have expired"
		steps = append(steps, pair.old.electionStep(words.Takeover, "took over as leader"))
	}
	for _, t := range []*instanceTenure{pair.old, pair.next} {
		if f := t.faultWhileWaiting(); f != nil {
			at := words.Instant{Time: f.From, Position: f.Start}
			step := words.NewStep(words.Fault, at, words.Node(t.name), f.Effect()+remark)
			steps = append(steps, step.Spanning(words.During, words.Instant{Time: f.To}))
		}
	}
	return steps
}

// endOfPair returns when these two instances stopped acting as leader together. That may be before
// o.To, if a third instance kept the overlap going.
func (pair *leaderPair) endOfPair(o *Overlap) int64 {
	return max(o.From, min(o.To, pair.old.lastedUntil(), pair.next.lastedUntil()))
}

// healClause returns a clause that says when the fault was healed, if the heal may have ended an
// overlap that lasted until end. Otherwise it returns "".
func (pair *leaderPair) healClause(end int64) string {
	if pair.truncation.by != verdicts.CutByHeal || pair.truncation.at > end+verdicts.Reaction {
		return ""
	}
	return ", and stopped only after the fault had ended at " + timeText(min(pair.truncation.at, end))
}

// workedClause says how often an instance worked during an overlap. It is "" if it never did.
func workedClause(pieces int) string {
	switch pieces {
	case 0:
		return ""
	case 1:
		return "had worked once during the overlap"
	}
	return "had worked " + words.Plural(pieces, "time") + " during the overlap"
}

// keepsEarlierToken reports whether an instance became leader again with the fencing token from its
// previous tenure (its previous time as leader). A real election gives a new token, so the instance
// was probably not elected again.
func (t *instanceTenure) keepsEarlierToken() bool {
	hasBothTokens := t.earlier != nil && t.earlier.tokens.highest != nil && t.tokens.first != nil
	return hasBothTokens && *t.earlier.tokens.highest == *t.tokens.first
}

// oldLeaderClause says what the old leader did after the takeover. It follows the name of the old
// leader. end is when the two stopped acting as leader together.
func (pair *leaderPair) oldLeaderClause(end int64) string {
	old := pair.old
	woke := ""
	if _, found := pair.pauseAtTakeover(); found {
		woke = "was awake again, and "
	}
	switch {
	case old.isUnelected:
		return "worked as leader, without having said that it leads"
	case old.endedBy < end: // only work without the role made the overlap last until end
		return fmt.Sprintf("had given up at %s, but still worked as leader at %s", timeText(old.endedBy), timeText(max(end, old.surelyDisturbed)))
	case old.isOngoing() && pair.next.isOngoing() && !pair.next.keepsEarlierToken():
		// Neither leader ever stopped. If the next leader only came back with an old token, the old
		// leader had no reason to give up, so this wording is avoided.
		return woke + "never gave up the lead"
	case old.heldUntil > end+verdicts.Reaction: // the old leader outlasted the overlap
		return woke + "went on as leader beside it"
	}
	return woke + "went on as leader" + pair.healClause(end)
}

// describeWork says what work was done in the overlap, as an instance and a clause about it. The clause may be "".
//
// Work may carry a fencing token, a number that rises with each election. A resource can refuse
// work whose token is lower than one it has seen, and the overlap is then Fenced. If the tokens do
// not allow that, the overlap is Unfenced.
func describeWork(t *verdicts.Takeover) (instance, clause string) {
	old, next := words.Node(t.Old), words.Node(t.New)
	did := cmp.Or(workedClause(t.Work), "had last worked")
	hasBoth := t.OldToken != nil && t.NewToken != nil
	newTokenIsLower := hasBoth && *t.NewToken < *t.OldToken
	onlyNewLeaderWorked := t.Work == 0 && t.IsDoubleWork()
	switch {
	case t.Fencing == verdicts.Fenced && newTokenIsLower:
		// The tokens show that the two leaders were elected in the opposite order to the recorded
		// one.
		return t.New, fmt.Sprintf("had token %d, and %s had %d, so %s was the old leader, and a resource could refuse it", *t.NewToken, old, *t.OldToken, next)
	case t.Fencing == verdicts.Unfenced && newTokenIsLower && onlyNewLeaderWorked:
		// The old leader has no work in the overlap to describe, so describe the new leader's.
		return t.New, fmt.Sprintf("had worked with token %d, although %s had shown %d", *t.NewToken, old, *t.OldToken)
	case t.Fencing == verdicts.Fenced && hasBoth:
		return t.Old, fmt.Sprintf("%s with token %d, and %s had %d, so a resource could refuse the old leader", did, *t.OldToken, next, *t.NewToken)
	case t.Fencing == verdicts.Unfenced && hasBoth && *t.OldToken >= *t.NewToken:
		return t.Old, fmt.Sprintf("%s with token %d, and %s had %d, so no resource could refuse the old leader", did, *t.OldToken, next, *t.NewToken)
	case t.Fencing == verdicts.Unfenced && t.NewToken == nil && t.DoubleWork != nil:
		// In this case and the next, the overlap is Unfenced because tokens are missing.
		return t.New, "had worked without a token"
	case t.Fencing == verdicts.Unfenced:
		return t.Old, "or " + next + " had worked without a token"
	case t.IsKeptRole() && t.Work == 0:
		return t.Old, "had done no work during the overlap"
	}
	return t.Old, workedClause(t.Work)
}

func timeText(at int64) string { return words.Moment(at, 0) }
