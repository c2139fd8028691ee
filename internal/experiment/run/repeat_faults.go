package run

import (
	"context"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/nemesis"
)

// A fault that misses its aim makes a run undecided, and on a busy machine that is often only bad luck. So a run
// whose length the user left open repeats such faults after its planned end.

// repeatsMissedFaults reports whether the run may go on for that purpose.
func (r *activeRun) repeatsMissedFaults() bool {
	return r.Repeats() == runs.RepeatsUpToLimit && r.canElect()
}

// missedFaults is nemesis.Pace.Missed. It judges the history so far, so that it applies the same rules as the verdict.
func (r *activeRun) missedFaults(ctx context.Context) []nemesis.Fault {
	soFar := r.judgeSoFar(ctx)
	if soFar.Err != nil || r.hasSeenEnough(soFar) {
		return nil
	}
	missedFailover := hasMissedFailover(soFar.Verdict)
	idle := r.idleFaults(soFar.Verdict.Tested)
	missed := xslices.Filter(r.Pace.Faults, func(f nemesis.Fault) bool {
		return slices.Contains(idle, f.Name()) || (missedFailover && f.Deposes())
	})
	if len(missed) > 0 {
		names := english.List(xslices.ConvertAll(missed, nemesis.Fault.Name))
		r.watch.printProgress("going on, to try %s once more (at most %d times, within %v)", names, nemesis.MaxRepeats, nemesis.MaxRepeatTime)
	}
	return missed
}

// idleFaults names the faults of each requested word that has had no effect. For a group, any one fault is enough.
func (r *activeRun) idleFaults(tested *verdicts.Tested) (names []string) {
	for word := range strings.SplitSeq(r.Faults, ",") {
		faults, _ := nemesis.Parse(word, r.NemesisSettings()) // the plan has checked them
		meant := xslices.ConvertAll(faults, nemesis.Fault.Name)
		if name := strings.TrimSpace(word); slices.Contains(meant, name) && faults[0].Available(r.Site.Shape) == nil {
			meant = []string{name} // a fault at the leader of a key does not stand in for it
		}
		if !slices.ContainsFunc(tested.Faults, func(f verdicts.TestedFault) bool { return f.TookEffect && slices.Contains(meant, f.Name) }) {
			names = append(names, meant...)
		}
	}
	return names
}
