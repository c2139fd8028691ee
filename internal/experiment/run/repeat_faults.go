package run

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/nemesis"
)

// A fault that misses its aim makes a run undecided, and on a busy machine that is often only bad luck. So a run
// whose length the user left open repeats such faults after its planned end.

// repeatsMissedFaults reports whether the run may go on for that purpose.
func (r *activeRun) repeatsMissedFaults() bool {
	isLengthOpen := r.Fitted && !r.LoadChosen && !r.UntilPlayed
	return isLengthOpen && r.Pace != nil && r.canElect()
}

// missedFaults is nemesis.Pace.Missed. It checks the history so far, so that it applies the same rules as the verdict.
func (r *activeRun) missedFaults(ctx context.Context) []nemesis.Fault {
	v, err := r.judgeSoFar(ctx)
	if err != nil || v.Answer() == verdicts.Violated {
		return nil
	}
	missedFailover := v.Warns(verdicts.CodeLeaderUnchanged) || v.Warns(verdicts.CodeOldLeaderUnasked)
	idle := r.idleFaults(v.Tested)
	missed := xslices.Filter(r.Pace.Faults, func(f nemesis.Fault) bool {
		return slices.Contains(idle, f.Name()) || (missedFailover && f.Deposes())
	})
	if len(missed) > 0 {
		r.watch.printProgress("going on, to try %s once more", english.List(xslices.ConvertAll(missed, nemesis.Fault.Name)))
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

// maxRepeatedLoads limits the time for repeating faults, as a multiple of the planned length of the load.
const maxRepeatedLoads = 2

// timeToRepeatFaults is nemesis.Pace.RepeatFor.
func (r *activeRun) timeToRepeatFaults() time.Duration { return maxRepeatedLoads * r.Load }
