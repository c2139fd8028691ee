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
func (p tenurePair) tell(o *Overlap) string {
	var sentences []string
	for _, f := range p.faults[max(0, len(p.faults)-toldFaults):] {
		sentences = append(sentences, faultSentence(f))
	}
	began := "took over"
	if p.next.isUnelected {
		began = "worked as leader, without having said that it leads,"
	}
	sentences = append(sentences,
		fmt.Sprintf("%s %s at %s.", words.Node(o.New), began, timeText(p.next.began.Latest)),
		fmt.Sprintf("%s %s: two leaders %s.", words.Node(o.Old), p.oldLeaderClause(o), o.lengthText()))
	return strings.Join(sentences, " ") + words.Prefixed(" ", o.workSentence())
}

func faultSentence(f *recorded.Fault) string {
	if effect := f.Effect(); effect != "" && len(f.Targets) == 1 {
		return fmt.Sprintf("%s %s at %s.", words.Node(f.Targets[0]), effect, timeText(f.From))
	}
	return fmt.Sprintf("The fault %s began at %s.", f.Title(), timeText(f.From))
}

func (p tenurePair) oldLeaderClause(o *Overlap) string {
	old := p.old
	woke := ""
	if pause, found := old.maybePaused.around(span{p.next.began.Latest, p.next.began.Latest}); found {
		woke = "woke at " + timeText(min(pause.to, o.From)) + ", and "
	}
	switch {
	case old.isUnelected:
		return "worked as leader at " + timeText(o.To) + ", without having said that it leads"
	case old.endedBy < o.To:
		return fmt.Sprintf("had given up at %s, but still worked as leader at %s", timeText(old.endedBy), timeText(o.To))
	case old.isOpen && p.next.isOpen:
		return woke + "never gave up the lead"
	case old.heldUntil > o.To+recorded.Reaction:
		return woke + "went on as leader beside it until " + timeText(o.To)
	case timeText(o.From) == timeText(o.To):
		return woke + "still acted as leader"
	}
	until := woke + "went on as leader until " + timeText(o.To)
	if f := p.healedAtEnd(o.To); f != nil {
		return until + ", after the fault had ended at " + timeText(min(healingFrom(f), o.To))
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
	case t.Fencing == Fenced && hasBoth:
		return fmt.Sprintf("%s with token %d, and %s had %d, so a resource could refuse the old leader.", did, *t.OldToken, next, *t.NewToken)
	case t.Fencing == Unfenced && hasBoth && *t.OldToken >= *t.NewToken:
		return fmt.Sprintf("%s with token %d, and %s had %d, so no resource could refuse the old leader.", did, *t.OldToken, next, *t.NewToken)
	case t.Fencing == Unfenced:
		return "Some of the old leader's work had no token."
	case t.Work > 0:
		return did + "."
	}
	return ""
}

// Summary says in a clause what happened in an overlap.
func (t *Takeover) Summary() string {
	return fmt.Sprintf("%s both acted as leader %s", t.both(), t.lengthText())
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
