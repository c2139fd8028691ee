package checker

import (
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/histories"
)

// warnOfDeposedController names the controller that kept its role longest after it was replaced, if brokers answered all reads.
// No read can then show that it was deposed.
func (v *Verdict) warnOfDeposedController(h *histories.History) {
	if slices.ContainsFunc(v.Failovers, func(f Failover) bool { return f.Key == "" && f.Reads > 0 }) {
		return
	}
	terms := slices.DeleteFunc(h.Terms(), func(t histories.Term) bool { return !t.Key.IsNil() })
	longest := leaders.OrdinaryOverlap
	text := ""
	for i := 1; i < len(terms); i++ {
		old := terms[i-1]
		next := terms[i]
		if old.Claimed == nil || old.Node == next.Node || next.Began.Latest == histories.UnknownTime {
			continue
		}
		until := old.Claimed.Earliest
		if old.Resigned != nil {
			until = max(until, old.Resigned.Earliest)
		}
		if overlap := time.Duration(until - next.Began.Latest); overlap > longest {
			longest = overlap
			text = fmt.Sprintf("the deposed controller %s stayed active for %.1f s after %s took over, which no read can show", old.Node, overlap.Seconds(), next.Node)
		}
	}
	if text != "" {
		v.Warn(CodeDeposedController, text)
	}
}
