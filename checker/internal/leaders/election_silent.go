package leaders

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// This file finds the holders that may have died. In a log that the instances write themselves, a death leaves no trace:
//
//	a acquired; b acquired; b released; a released   a held the lock all the time
//	a acquired; b acquired; b released               a may have died, and its lease expired
//	a acquired; b acquired; b released; a acquired   the same, and then a was restarted

// findSilentHolders returns the grants at which the previous holder may have been dead, in order. An instance that a fault
// has killed is left to the rules for faults.
func findSilentHolders(events []*instanceEvent, faults faultList) (silent []succession) {
	current := map[string]*instanceEvent{} // the latest event of each holder that has acted since the last takeover
	overtaken := map[string]succession{}
	for _, e := range events {
		s, wasOvertaken := overtaken[e.node]
		delete(overtaken, e.node)
		_, isCurrent := current[e.node]
		isRestart := wasOvertaken && e.isGrant() && len(current) == 0
		if isRestart {
			silent = append(silent, s)
		}
		if e.isGrant() && !isCurrent && !wasOvertaken {
			for node, last := range current {
				overtaken[node] = succession{last, e}
			}
			clear(current)
		}
		switch {
		case e.kind == resignationEvent || e.kind == downEvent:
			delete(current, e.node)
		case e.isGrant() || isCurrent || wasOvertaken:
			current[e.node] = e
		}
	}
	for _, s := range overtaken {
		silent = append(silent, s)
	}
	slices.SortFunc(silent, func(a, b succession) int {
		return cmp.Or(noticedFirst(a.next.at, b.next.at), noticedFirst(a.old.at, b.old.at))
	})
	return slices.DeleteFunc(silent, func(s succession) bool { return wasKilledDuring(s, faults) })
}

func wasKilledDuring(s succession, faults faultList) bool {
	for i := range faults {
		f := &faults[i]
		isInBetween := s.old.recordedAt <= f.From && f.From <= s.next.recordedAt
		if isInBetween && f.Acted() && f.Kills() && f.Hits(s.old.node) {
			return true
		}
	}
	return false
}

// resignation returns an event that ends the old holding just as the next one begins, so that no overlap is claimed.
func (s succession) resignation() *instanceEvent {
	at := s.next.recordedAt
	moment := histories.Moment{Earliest: at, Latest: at, Position: s.old.at.Position}
	return &instanceEvent{node: s.old.node, kind: resignationEvent, at: moment, noticed: at, recordedAt: at, isDated: true}
}
