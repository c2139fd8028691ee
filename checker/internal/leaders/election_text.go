package leaders

import (
	"fmt"
	"strings"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/words"
)

// toldFaults is how many faults the story of an overlap begins with, at most.
const toldFaults = 3

// tell returns the story of an overlap.
func (m *meeting) tell(o *Overlap) string {
	var sentences []string
	for _, f := range m.faults[max(0, len(m.faults)-toldFaults):] {
		sentences = append(sentences, faultSentence(f))
	}
	for _, t := range []*instanceTenure{m.old, m.next} {
		if f := t.faultWhileWaiting(); f != nil && len(m.faults) == 0 {
			sentences = append(sentences, fmt.Sprintf("While it waited, %s %s between %s and %s.", words.Node(t.name), f.Effect(), timeText(f.From), timeText(f.To)))
		}
	}
	began := "took over"
	if m.next.isUnelected {
		began = "worked as leader, without having said that it leads,"
	} else if m.next.keepsEarlierToken() {
		began = "came back as leader, with the token of its last term,"
	}
	outcome := ": two leaders " + o.lengthText()
	if o.Crowd != nil {
		outcome = fmt.Sprintf(". From %s to %s, two or more of %s acted as leader", timeText(o.From), timeText(o.To), words.Nodes(o.Crowd.Nodes))
	}
	sentences = append(sentences,
		fmt.Sprintf("%s %s at %s.", words.Node(o.New), began, timeText(m.next.began.Latest)),
		fmt.Sprintf("%s %s%s.", words.Node(o.Old), m.oldLeaderClause(o), outcome))
	return strings.Join(sentences, " ") + words.Prefixed(" ", o.workSentence())
}

func (t *instanceTenure) keepsEarlierToken() bool {
	return t.earlier != nil && t.earlier.tokens.highest != nil && t.tokens.first != nil && *t.earlier.tokens.highest == *t.tokens.first
}

func faultSentence(f *recorded.Fault) string {
	if effect := f.Effect(); effect != "" && len(f.Targets) == 1 {
		return fmt.Sprintf("%s %s at %s.", words.Node(f.Targets[0]), effect, timeText(f.From))
	}
	return fmt.Sprintf("The fault %s began at %s.", f.Title(), timeText(f.From))
}

func (m *meeting) oldLeaderClause(o *Overlap) string {
	old := m.old
	end := max(o.From, min(o.To, old.lastedUntil(), m.next.lastedUntil())) // others may have gone on
	woke := ""
	if pause, found := old.maybePaused.around(span{m.next.began.Latest, m.next.began.Latest}); found {
		woke = "woke at " + timeText(min(pause.to, end)) + ", and "
	}
	switch {
	case old.isUnelected:
		return "worked as leader at " + timeText(end) + ", without having said that it leads"
	case old.endedBy < end:
		return fmt.Sprintf("had given up at %s, but still worked as leader at %s", timeText(old.endedBy), timeText(max(end, old.surelyDisturbed)))
	case old.isOpen() && m.next.isOpen() && !m.next.keepsEarlierToken():
		return woke + "never gave up the lead"
	case old.heldUntil > end+recorded.Reaction:
		return woke + "went on as leader beside it until " + timeText(end)
	case timeText(o.From) == timeText(end):
		return woke + "still acted as leader"
	}
	until := woke + "went on as leader until " + timeText(end)
	if f := m.healedAtEnd(); f != nil {
		return until + ", after the fault had ended at " + timeText(min(healingFrom(f), end))
	}
	return until
}

func (t *Takeover) workSentence() string {
	old, next := words.Node(t.Old), words.Node(t.New)
	did := old + " last worked"
	if t.Work > 0 {
		did = "In that time " + old + " worked " + words.Plural(t.Work, "time")
	}
	if t.Work == 1 {
		did = "In that time " + old + " worked once"
	}
	hasBoth := t.OldToken != nil && t.NewToken != nil
	switch {
	case t.Fencing == Fenced && hasBoth && *t.NewToken < *t.OldToken:
		return fmt.Sprintf("%s had token %d, and %s had %d. So %[1]s was the old leader, and a resource could refuse it.", next, *t.NewToken, old, *t.OldToken)
	case t.Fencing == Unfenced && hasBoth && *t.NewToken < *t.OldToken && t.Work == 0 && t.IsDoubleWork():
		return fmt.Sprintf("%s worked with token %d, although %s had shown %d.", next, *t.NewToken, old, *t.OldToken)
	case t.Fencing == Fenced && hasBoth:
		return fmt.Sprintf("%s with token %d, and %s had %d, so a resource could refuse the old leader.", did, *t.OldToken, next, *t.NewToken)
	case t.Fencing == Unfenced && hasBoth && *t.OldToken >= *t.NewToken:
		return fmt.Sprintf("%s with token %d, and %s had %d, so no resource could refuse the old leader.", did, *t.OldToken, next, *t.NewToken)
	case t.Fencing == Unfenced && t.NewToken == nil && t.DoubleWork != nil:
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

// Summary says in a clause what happened in an overlap.
func (t *Takeover) Summary() string {
	switch {
	case t.Crowd != nil && t.Crowd.AtOnce > 2:
		return fmt.Sprintf("two or more of %s acted as leader %s, up to %d of them at once%s", words.Nodes(t.Crowd.Nodes), t.lengthText(), t.Crowd.AtOnce, t.crowdWorkClause())
	case t.Crowd != nil:
		return fmt.Sprintf("two of %s acted as leader %s%s", words.Nodes(t.Crowd.Nodes), t.lengthText(), t.crowdWorkClause())
	case t.IsKeptRole():
		return fmt.Sprintf("%s kept the role beside %s %s, without doing any work", words.Node(t.Old), words.Node(t.New), t.lengthText())
	case t.IsDoubleWork():
		return fmt.Sprintf("%s both acted as leader %s, and both worked", t.both(), t.lengthText())
	case t.Work > 0:
		return fmt.Sprintf("%s both acted as leader %s, and %s went on working", t.both(), t.lengthText(), words.Node(t.Old))
	}
	return fmt.Sprintf("%s both acted as leader %s", t.both(), t.lengthText())
}

func (t *Takeover) crowdWorkClause() string {
	if t.IsDoubleWork() {
		return ", and " + t.both() + " both worked"
	}
	return ""
}

// possibility says in a clause what the history leaves open.
func (t *Takeover) possibility() string {
	if t.CutShort {
		return fmt.Sprintf("%s may both have acted as leader from %.1f s on, and beyond the end of the history", t.both(), t.AtMS/1000)
	}
	return fmt.Sprintf("%s may both have acted as leader for up to %s, around %.1f s", t.both(), lengthText(t.MostOverlapMS), t.AtMS/1000)
}

func (t *Takeover) both() string { return words.Node(t.Old) + " and " + words.Node(t.New) }

func (t *Takeover) lengthText() string {
	switch {
	case t.OverlapMS < 1:
		return "for a moment"
	case t.CutShort || t.MostOverlapMS > 1.1*t.OverlapMS+words.MS(recorded.Reaction):
		return "for at least " + lengthText(t.OverlapMS)
	}
	return "for " + lengthText(t.OverlapMS)
}

func lengthText(ms float64) string {
	if ms < 1000 {
		return fmt.Sprintf("%.0f ms", max(ms, 1))
	}
	return fmt.Sprintf("%.1f s", ms/1000)
}

func timeText(at int64) string { return words.Moment(at, 0) }
