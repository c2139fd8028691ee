package runcheck

import (
	"context"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/troubles"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A trouble is a named schedule of faults for one race, such as a controller that crashes between a
// write and its push to the brokers. The names of fields and codes call that race the "moment".

// addTroubleResult records in v whether the run has tested its trouble. If not, it gets a doubt, and so cannot pass.
func addTroubleResult(info *runs.Info, h *histories.History, v *verdicts.Verdict) {
	if info.Trouble == nil {
		return
	}
	t := troubleResult(*info.Trouble, h, v)
	switch {
	case !t.MomentCame:
		v.Doubt(verdicts.CodeMomentMissed, "the trouble "+t.Name+" was not tested: "+t.Text)
	case v.Incident != nil:
		// The run has described only the first moment, which need not be the one behind the story.
		t.Text = "for example, " + t.Text
	}
	v.Tested.Trouble = &t
}

// troubleResult adds to what the run has found out about its trouble that an old leader must also have been asked.
func troubleResult(found runs.Trouble, h *histories.History, v *verdicts.Verdict) verdicts.TestedTrouble {
	if !awaitsReadAtOldLeader(found) {
		return verdicts.TestedTrouble(found)
	}
	hitsOldLeader := func(f histories.FaultSpan) bool {
		isTarget := func(c verdicts.LeaderChange) bool { return slices.Contains(f.Targets, c.Old) }
		return f.Traits.Any(leavesNodeRunning) && slices.ContainsFunc(v.Tested.LeaderChanges, isTarget)
	}
	why := whyOldLeaderUntested(h, v, hitsOldLeader)
	if why == "" {
		return verdicts.TestedTrouble(found)
	}
	return verdicts.TestedTrouble{Name: found.Name, Text: why + ", although " + found.Text}
}

// awaitsReadAtOldLeader reports whether the faults of a trouble have hit, and the reads decide whether it was tested.
func awaitsReadAtOldLeader(found runs.Trouble) bool {
	trouble, _ := troubles.Named(found.Name)
	return found.MomentCame && trouble.AimsAtOldLeader
}

// IsTroubleTested reports whether the verdict on a run with these events would say that info.Trouble was tested. With it, a
// run decides whether to try again.
func IsTroubleTested(ctx context.Context, info runs.Info, events []histories.Event) (bool, error) {
	if !awaitsReadAtOldLeader(*info.Trouble) { // which saves the check
		return info.Trouble.MomentCame, nil
	}
	h, err := histories.FromEvents(events)
	if err != nil {
		return false, err
	}
	v, err := JudgeHistory(ctx, &info, h, nil, checker.Options{})
	if err != nil {
		return false, err
	}
	return v.Tested.Trouble.MomentCame, nil
}
