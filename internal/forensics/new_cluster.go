package forensics

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/kafkalogs"
)

// ZooKeeper counts the controller epoch, and gives the epoch 1 only once. So an election in epoch 1, long after
// another controller has led, shows that ZooKeeper was emptied. A zombie is not elected again: it only goes on.
//
// epochRestarts sees this in the lines of one node. But the new cluster's first controller may have no earlier lines.
// This file covers that case. It has to compare the clocks of different nodes, so it also looks for signs against it.

// controllerTerm is one controller in one epoch.
type controllerTerm struct{ controller, epoch int32 }

// termOf returns the term in which a controller was elected, acted or was obeyed, according to a line with a time.
func termOf(f *kafkalogs.Fact) (term controllerTerm, at time.Time, ok bool) {
	switch f.Kind {
	case kafkalogs.Elected, kafkalogs.Decided, kafkalogs.SentRole, kafkalogs.SentCache,
		kafkalogs.Received, kafkalogs.Cached, kafkalogs.Dropped, kafkalogs.Commanded:
	default:
		return term, at, false
	}
	if f.OfQuorum || f.Controller == kafkalogs.Unknown || f.ControllerEpoch < 1 {
		return term, at, false
	}
	at, ok = timeOf(f)
	return controllerTerm{f.Controller, f.ControllerEpoch}, at, ok
}

// termLines describes the lines about one term.
type termLines struct {
	first, last time.Time
	elected     time.Time // of its last election, or zero
}

func linesByTerm(facts []kafkalogs.Fact) map[controllerTerm]termLines {
	terms := map[controllerTerm]termLines{}
	for i := range facts {
		term, at, ok := termOf(&facts[i])
		if !ok {
			continue
		}
		lines, isKnown := terms[term]
		if !isKnown || at.Before(lines.first) {
			lines.first = at
		}
		if at.After(lines.last) {
			lines.last = at
		}
		if facts[i].Kind == kafkalogs.Elected && at.After(lines.elected) {
			lines.elected = at
		}
		terms[term] = lines
	}
	return terms
}

// beganBefore reports whether a term began before a time, even if the clocks differ.
func (l termLines) beganBefore(at time.Time) bool { return l.first.Before(at.Add(-assumedClockSkew)) }

// outlasts reports whether a term began before a time and went on after it, without another election.
func (l termLines) outlasts(at time.Time) bool {
	return l.beganBefore(at) && l.last.After(at.Add(assumedClockSkew)) && l.elected.Before(at)
}

// lateFirstElections returns the elections in epoch 1 that came long after another term had begun. It leaves one out
// if another controller of epoch 1 went on, since that epoch then really has two.
func lateFirstElections(facts []kafkalogs.Fact) (found []*kafkalogs.Fact) {
	isFirstElection := func(f kafkalogs.Fact) bool { return f.Kind == kafkalogs.Elected && f.ControllerEpoch == 1 }
	if !slices.ContainsFunc(facts, isFirstElection) {
		return nil
	}
	terms := linesByTerm(facts)
	for i := range facts {
		if !isFirstElection(facts[i]) {
			continue
		}
		own, at, ok := termOf(&facts[i])
		isLate, hasRival := false, false
		for term, lines := range terms {
			if term != own {
				isLate = isLate || lines.beganBefore(at)
				hasRival = hasRival || (term.epoch == 1 && lines.outlasts(at))
			}
		}
		if ok && isLate && !hasRival {
			found = append(found, &facts[i])
		}
	}
	return found
}

// doubtIfOldClusterWentOn doubts that a late election began a new cluster, if an earlier term went on after it. The
// winner's clock may just be hours ahead, and a split at its election could then hide a zombie.
func (a *analysis) doubtIfOldClusterWentOn(facts []kafkalogs.Fact, election *kafkalogs.Fact) {
	own, at, _ := termOf(election)
	terms := linesByTerm(facts)
	// If the winner's term has earlier lines, but no earlier election, they may be about this very election.
	wasElectedBefore := slices.ContainsFunc(facts, func(f kafkalogs.Fact) bool {
		term, then, ok := termOf(&f)
		return ok && f.Kind == kafkalogs.Elected && term == own && then.Before(at)
	})
	isDoubtful := terms[own].beganBefore(at) && !wasElectedBefore
	for term, lines := range terms {
		// A higher epoch without an election may as well be the old cluster's, even if its first line comes later.
		isUnexplained := term.epoch > 1 && lines.last.After(at.Add(assumedClockSkew)) && lines.elected.Before(at)
		isDoubtful = isDoubtful || (isUnexplained && hasEarlierTermFrom(terms, term.epoch, at))
	}
	if isDoubtful {
		a.doubt("%s was elected in controller epoch 1 (%s:%d), but only its clock shows that this began a new cluster, and other lines speak against that; if it did, judge the lines of each cluster alone",
			nodeName(election.Controller), election.File, election.Line)
	}
}

// hasEarlierTermFrom reports whether a term of at least some epoch began before a time.
func hasEarlierTermFrom(terms map[controllerTerm]termLines, epoch int32, at time.Time) bool {
	for term, lines := range terms {
		if term.epoch >= epoch && lines.beganBefore(at) {
			return true
		}
	}
	return false
}
