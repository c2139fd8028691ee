package verdicts

import (
	"fmt"

	"github.com/stalemate-io/stalemate/internal/text/timetext"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file describes the overlap of a Takeover in words. That is the time in which two instances (processes) of an
// application both acted as leader. election.go explains the terms.

// Summary says in a clause what happened in an overlap. t.Crowd is set if more than two instances
// took part.
func (t *Takeover) Summary() string {
	switch {
	case t.OfLock:
		return t.lockSummary()
	case t.Crowd != nil && t.Crowd.AtOnce > 2:
		return fmt.Sprintf("two or more of %s %s %s, up to %d of them at once%s", words.Nodes(t.Crowd.Nodes), t.Deed(), t.LengthText(), t.Crowd.AtOnce, t.crowdWorkClause())
	case t.Crowd != nil:
		return fmt.Sprintf("two of %s %s %s%s", words.Nodes(t.Crowd.Nodes), t.Deed(), t.LengthText(), t.crowdWorkClause())
	case t.NewWasCutOff:
		return fmt.Sprintf("%s took the lead while it was cut off, and acted beside %s %s", words.Node(t.New), words.Node(t.Old), t.LengthText())
	case t.IsKeptRole():
		return fmt.Sprintf("%s kept the role beside %s %s, without doing any work", words.Node(t.Old), words.Node(t.New), t.LengthText())
	case t.IsDoubleWork():
		return fmt.Sprintf("%s both %s %s, and both worked", t.bothNames(), t.Deed(), t.LengthText())
	case t.Work > 0:
		return fmt.Sprintf("%s both %s %s, and %s went on working", t.bothNames(), t.Deed(), t.LengthText(), words.Node(t.Old))
	}
	return fmt.Sprintf("%s both %s %s", t.bothNames(), t.Deed(), t.LengthText())
}

// crowdWorkClause returns the end of the summary of a Crowd. It names the old and the new leader if both worked, and is
// empty otherwise.
func (t *Takeover) crowdWorkClause() string {
	if t.IsDoubleWork() {
		return ", and " + t.bothNames() + " both worked"
	}
	return ""
}

// possibleOverlapText describes in a clause an overlap that the history allows, but does not prove.
func (t *Takeover) possibleOverlapText() string {
	if t.isOpenEnded() {
		return fmt.Sprintf("%s may both have %s from %s on, and beyond the end of the history", t.bothNames(), t.Deed(), timetext.Time(timetext.FromMS(t.AtMS)))
	}
	return fmt.Sprintf("%s may both have %s for up to %s, around %s", t.bothNames(), t.Deed(), OverlapLength(t.MostOverlapMS), timetext.Time(timetext.FromMS(t.AtMS)))
}

func (t *Takeover) bothNames() string { return words.Node(t.Old) + " and " + words.Node(t.New) }

// LengthText says how long the overlap lasted. It says "at least" if the overlap may have been
// clearly longer.
func (t *Takeover) LengthText() string {
	const tolerance = 1.1 // an upper bound within 10 %, plus the nodes' reaction time, is close enough
	mayBeClearlyLonger := t.MostOverlapMS > tolerance*t.OverlapMS+words.MS(Reaction)
	switch {
	case t.OverlapMS < 1:
		return "for a moment"
	case t.CutShort || mayBeClearlyLonger:
		return "for at least " + OverlapLength(t.OverlapMS)
	}
	return "for " + OverlapLength(t.OverlapMS)
}

// OverlapLength formats the length of an overlap. It shows anything shorter than 1 ms as 1 ms.
func OverlapLength(ms float64) string { return timetext.Length(timetext.FromMS(max(ms, 1))) }
