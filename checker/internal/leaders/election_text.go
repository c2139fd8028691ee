package leaders

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
)

// This file puts the overlaps of an application's election into words: the story that a report tells
// about one overlap, and the clauses that the answers to conditions use.
//
// An overlap is a time in which two instances (processes) of the application both acted as leader. A
// typical story is: "n1 was cut off at 1 s. n2 took over at 3 s. n1 went on as leader until 5 s: two
// leaders for 2 s." A last sentence says whether the old leader did a leader's work in that time.
//
// The story is told from a leaderPair, in which pair.old is n1's time as leader, and pair.next is
// n2's. A Takeover has the figures that the verdict keeps about such a pair. An Overlap embeds a
// Takeover.

// maxFaultsInStory limits the faults that the story of an overlap names as its causes. The latest are
// kept.
const maxFaultsInStory = 3

// describeOverlap returns the story of an overlap: its causes, the takeover, what the old leader did,
// and what the work and its tokens show.
func (pair *leaderPair) describeOverlap(o *Overlap) string {
	sentences := pair.describeCauses()
	if pair.nextWasCutOff {
		return strings.Join(append(sentences, pair.describeCutOffSuccessor(o)...), " ")
	}
	began := "took over"
	if pair.next.isUnelected {
		began = "worked as leader, without having said that it leads,"
	} else if pair.next.keepsEarlierToken() {
		began = "came back as leader, with the token of its last term,"
	}
	outcome := ": two leaders " + o.lengthText()
	if o.Crowd != nil {
		outcome = fmt.Sprintf(". From %s to %s, two or more of %s acted as leader", timeText(o.From), timeText(o.To), words.Nodes(o.Crowd.Nodes))
	}
	sentences = append(sentences,
		fmt.Sprintf("%s %s at %s.", words.Node(o.New), began, timeText(pair.next.began.Latest)),
		fmt.Sprintf("%s %s%s.", words.Node(o.Old), pair.oldLeaderClause(o), outcome))
	return strings.Join(sentences, " ") + words.Prefixed(" ", o.workSentence())
}

// describeCauses returns the sentences about the faults that led to an overlap.
func (pair *leaderPair) describeCauses() (sentences []string) {
	for _, f := range pair.faults[max(0, len(pair.faults)-maxFaultsInStory):] {
		sentences = append(sentences, faultSentence(f))
	}
	if partition := pair.next.partitionAtElection(); partition != nil && !slices.Contains(pair.faults, partition) {
		sentences = append(sentences, faultSentence(partition))
	}
	if len(pair.faults) > 0 {
		return sentences
	}
	// No fault hit the old leader while it led. But an instance may have been cut off or paused
	// earlier, while it was waiting to be elected.
	for _, t := range []*instanceTenure{pair.old, pair.next} {
		if f := t.faultWhileWaiting(); f != nil {
			sentences = append(sentences, fmt.Sprintf("While it waited, %s %s between %s and %s.", words.Node(t.name), f.Effect(), timeText(f.From), timeText(f.To)))
		}
	}
	// If that happened to both, the trouble began one change of leader earlier. So also tell how
	// the old leader came to lead.
	if pair.old.faultWhileWaiting() != nil && pair.next.faultWhileWaiting() != nil {
		sentences = append(sentences, "Both leases may have expired in that time.")
		for _, f := range pair.earlierFaults[max(0, len(pair.earlierFaults)-maxFaultsInStory):] {
			sentences = append(sentences, faultSentence(f))
		}
		sentences = append(sentences, fmt.Sprintf("%s took over at %s.", words.Node(pair.old.name), timeText(pair.old.began.Latest)))
	}
	return sentences
}

// describeCutOffSuccessor returns the sentences about an instance that took the lead although it
// could not reach its store.
func (pair *leaderPair) describeCutOffSuccessor(o *Overlap) []string {
	rightful, intruder := words.Node(o.Old), words.Node(o.New)
	end := pair.endOfPair(o)
	wentOn := "went on until " + timeText(end)
	if pair.next.isOngoing() {
		wentOn = "never gave up the lead"
	}
	sentences := []string{
		fmt.Sprintf("It took the lead at %s, while it was cut off and %s still led.", timeText(pair.next.began.Latest), rightful),
		fmt.Sprintf("%s %s%s: two leaders %s.", intruder, wentOn, pair.healClause(end), o.lengthText()),
	}
	if work := pair.reversed().countOldWorkBesideNext(); work > 0 {
		sentences = append(sentences, workedClause(intruder, work)+".")
	}
	return sentences
}

// endOfPair returns when these two instances stopped acting as leader together. That may be before
// o.To, if a third instance kept the overlap going.
func (pair *leaderPair) endOfPair(o *Overlap) int64 {
	return max(o.From, min(o.To, pair.old.lastedUntil(), pair.next.lastedUntil()))
}

// healClause returns a clause that says when the fault was healed, if the heal may have ended an
// overlap that lasted until end. Otherwise it returns "".
func (pair *leaderPair) healClause(end int64) string {
	if pair.truncation.by != CutByHeal || pair.truncation.at > end+recorded.Reaction {
		return ""
	}
	return ", after the fault had ended at " + timeText(min(pair.truncation.at, end))
}

func workedClause(node string, pieces int) string {
	if pieces == 1 {
		return "In that time " + node + " worked once"
	}
	return "In that time " + node + " worked " + words.Plural(pieces, "time")
}

// keepsEarlierToken reports whether an instance became leader again with the fencing token from its
// previous tenure (its previous time as leader). A real election gives a new token, so the instance
// was probably not elected again.
func (t *instanceTenure) keepsEarlierToken() bool {
	return t.earlier != nil && t.earlier.tokens.highest != nil && t.tokens.first != nil && *t.earlier.tokens.highest == *t.tokens.first
}

func faultSentence(f *recorded.Fault) string {
	if effect := f.Effect(); effect != "" && len(f.Targets) == 1 {
		return fmt.Sprintf("%s %s at %s.", words.Node(f.Targets[0]), effect, timeText(f.From))
	}
	return fmt.Sprintf("The fault %s began at %s.", f.Title(), timeText(f.From))
}

// oldLeaderClause says what the old leader did after the takeover. It follows the name of the old
// leader.
func (pair *leaderPair) oldLeaderClause(o *Overlap) string {
	old := pair.old
	end := pair.endOfPair(o)
	woke := ""
	if pause, found := pair.pauseAtTakeover(); found {
		woke = "woke at " + timeText(min(pause.to, end)) + ", and "
	}
	switch {
	case old.isUnelected:
		return "worked as leader at " + timeText(end) + ", without having said that it leads"
	case old.endedBy < end: // only work without the role made the overlap last until end
		return fmt.Sprintf("had given up at %s, but still worked as leader at %s", timeText(old.endedBy), timeText(max(end, old.surelyDisturbed)))
	case old.isOngoing() && pair.next.isOngoing() && !pair.next.keepsEarlierToken():
		// Neither leader ever stopped. If the next leader only came back with an old token, the old
		// leader had no reason to give up, so this wording is avoided.
		return woke + "never gave up the lead"
	case old.heldUntil > end+recorded.Reaction: // the old leader outlasted the overlap
		return woke + "went on as leader beside it until " + timeText(end)
	case timeText(o.From) == timeText(end): // the overlap is too short to print its end
		return woke + "still acted as leader"
	}
	return woke + "went on as leader until " + timeText(end) + pair.healClause(end)
}

// workSentence says what work was done in the overlap. It may return "".
//
// Work may carry a fencing token, a number that rises with each election. A resource can refuse
// work whose token is lower than one it has seen, and the overlap is then Fenced. If the tokens do
// not allow that, the overlap is Unfenced.
func (t *Takeover) workSentence() string {
	old, next := words.Node(t.Old), words.Node(t.New)
	did := old + " last worked"
	if t.Work > 0 {
		did = workedClause(old, t.Work)
	}
	hasBoth := t.OldToken != nil && t.NewToken != nil
	newTokenIsLower := hasBoth && *t.NewToken < *t.OldToken
	switch {
	case t.Fencing == Fenced && newTokenIsLower:
		// The tokens show that the two leaders were elected in the opposite order to the recorded
		// one.
		return fmt.Sprintf("%s had token %d, and %s had %d. So %[1]s was the old leader, and a resource could refuse it.", next, *t.NewToken, old, *t.OldToken)
	case t.Fencing == Unfenced && newTokenIsLower && t.Work == 0 && t.IsDoubleWork():
		// The old leader has no work in the overlap to describe, so describe the new leader's.
		return fmt.Sprintf("%s worked with token %d, although %s had shown %d.", next, *t.NewToken, old, *t.OldToken)
	case t.Fencing == Fenced && hasBoth:
		return fmt.Sprintf("%s with token %d, and %s had %d, so a resource could refuse the old leader.", did, *t.OldToken, next, *t.NewToken)
	case t.Fencing == Unfenced && hasBoth && *t.OldToken >= *t.NewToken:
		return fmt.Sprintf("%s with token %d, and %s had %d, so no resource could refuse the old leader.", did, *t.OldToken, next, *t.NewToken)
	case t.Fencing == Unfenced && t.NewToken == nil && t.DoubleWork != nil:
		// In this case and the next, the overlap is Unfenced because tokens are missing.
		return "The work of " + next + " had no token."
	case t.Fencing == Unfenced:
		return "Some of their work had no token."
	case t.Work > 0:
		return did + "."
	case t.IsKeptRole():
		return old + " did no work in that time."
	}
	return ""
}

// Summary says in a clause what happened in an overlap. t.Crowd is set if more than two instances
// took part.
func (t *Takeover) Summary() string {
	switch {
	case t.Crowd != nil && t.Crowd.AtOnce > 2:
		return fmt.Sprintf("two or more of %s acted as leader %s, up to %d of them at once%s", words.Nodes(t.Crowd.Nodes), t.lengthText(), t.Crowd.AtOnce, t.crowdWorkClause())
	case t.Crowd != nil:
		return fmt.Sprintf("two of %s acted as leader %s%s", words.Nodes(t.Crowd.Nodes), t.lengthText(), t.crowdWorkClause())
	case t.NewWasCutOff:
		return fmt.Sprintf("%s took the lead while it was cut off, and acted beside %s %s", words.Node(t.New), words.Node(t.Old), t.lengthText())
	case t.IsKeptRole():
		return fmt.Sprintf("%s kept the role beside %s %s, without doing any work", words.Node(t.Old), words.Node(t.New), t.lengthText())
	case t.IsDoubleWork():
		return fmt.Sprintf("%s both acted as leader %s, and both worked", t.bothNames(), t.lengthText())
	case t.Work > 0:
		return fmt.Sprintf("%s both acted as leader %s, and %s went on working", t.bothNames(), t.lengthText(), words.Node(t.Old))
	}
	return fmt.Sprintf("%s both acted as leader %s", t.bothNames(), t.lengthText())
}

func (t *Takeover) crowdWorkClause() string {
	if t.IsDoubleWork() {
		return ", and " + t.bothNames() + " both worked"
	}
	return ""
}

// possibleOverlapText describes in a clause an overlap that the history allows, but does not prove.
func (t *Takeover) possibleOverlapText() string {
	if t.isOpenEnded() {
		return fmt.Sprintf("%s may both have acted as leader from %s on, and beyond the end of the history", t.bothNames(), timetext.Time(timetext.FromMS(t.AtMS)))
	}
	return fmt.Sprintf("%s may both have acted as leader for up to %s, around %s", t.bothNames(), lengthText(t.MostOverlapMS), timetext.Time(timetext.FromMS(t.AtMS)))
}

func (t *Takeover) bothNames() string { return words.Node(t.Old) + " and " + words.Node(t.New) }

// lengthText says how long the overlap lasted. It says "at least" if the overlap may have been
// clearly longer.
func (t *Takeover) lengthText() string {
	const tolerance = 1.1 // an upper bound within 10 %, plus the nodes' reaction time, is close enough
	mayBeClearlyLonger := t.MostOverlapMS > tolerance*t.OverlapMS+words.MS(recorded.Reaction)
	switch {
	case t.OverlapMS < 1:
		return "for a moment"
	case t.CutShort || mayBeClearlyLonger:
		return "for at least " + lengthText(t.OverlapMS)
	}
	return "for " + lengthText(t.OverlapMS)
}

func lengthText(ms float64) string { return timetext.Length(timetext.FromMS(max(ms, 1))) }

func timeText(at int64) string { return words.Moment(at, 0) }
