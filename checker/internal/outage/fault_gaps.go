package outage

import "github.com/stalemate-io/stalemate/checker/internal/recorded"

// faultGaps finds the longest time between two successes in which a fault was in force. It is told of the
// successes in the order of time.
type faultGaps struct {
	// later has the faults that had not begun at the last success, in the order in which they begin.
	later []recorded.Fault
	// end is when clients stopped. The pause from then until the final reads is no gap.
	end int64

	hasSuccess  bool
	lastSuccess int64
	// lastHeal is the latest end of the faults that have begun.
	lastHeal int64
	longest  int64
}

func (g *faultGaps) addSuccess(at int64) {
	if at > g.end {
		return
	}
	for ; len(g.later) > 0 && g.later[0].From < at; g.later = g.later[1:] {
		if g.later[0].Acted() {
			g.lastHeal = max(g.lastHeal, g.later[0].To)
		}
	}
	if g.hasSuccess && g.lastHeal > g.lastSuccess {
		g.longest = max(g.longest, at-g.lastSuccess)
	}
	g.hasSuccess = true
	g.lastSuccess = at
}
