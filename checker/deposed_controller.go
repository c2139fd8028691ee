package checker

import (
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
)

// warnOfDeposedController warns if a controller (the leader of the whole cluster, as in Kafka)
// still claimed its role for unusually long after its successor had taken over. It names the
// longest such overlap.
//
// The warning is needed because in the model Leadership brokers may answer all reads, so that no
// read can expose a deposed controller. If some reads did reach an old controller, the failovers
// already report on it, and there is no warning.
func (v *Verdict) warnOfDeposedController(h *histories.History) {
	if slices.ContainsFunc(v.Failovers, func(f Failover) bool { return f.Key == "" && f.Reads > 0 }) {
		return
	}
	// A term is a period in which one node led. Terms without a key are about the whole cluster.
	// Claimed is when the node last said that it led, and Resigned is when it stepped down. Each such
	// time is known only as a range, from Earliest to Latest.
	terms := slices.DeleteFunc(h.Terms(), func(t histories.Term) bool { return !t.Key.IsNil() })
	longest := leaders.OrdinaryOverlap // an overlap up to this length is not reported
	text := ""
	for i := 1; i < len(terms); i++ {
		old := terms[i-1]
		next := terms[i]
		if old.Claimed == nil || old.Node == next.Node || next.Began.Latest == histories.UnknownTime {
			continue
		}
		// Use the earliest possible end and the latest possible takeover, so that the overlap is
		// certain.
		until := old.Claimed.Earliest
		if old.Resigned != nil {
			until = max(until, old.Resigned.Earliest)
		}
		if overlap := time.Duration(until - next.Began.Latest); overlap > longest {
			longest = overlap
			text = fmt.Sprintf("the deposed controller %s stayed active for %s after %s took over, which no read can show", old.Node, timetext.Length(overlap), next.Node)
		}
	}
	if text != "" {
		v.Warn(CodeDeposedController, text)
	}
}
