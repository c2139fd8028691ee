package simulator

import (
	"context"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/workloads"
)

// playUntilSettled is like playTrial, but does not let a short Settle make a slow node look stuck. If
// a final read is stale, it repeats the final reads after the system's default time to settle:
//
//   - If none is stale then, the nodes settled late, and the run is undecided, as with real nodes.
//   - If fewer are stale, the second attempt shows which nodes are really stuck.
//   - Otherwise the first attempt was right, and the history ends with it.
func playUntilSettled(ctx context.Context, p *plan.Plan, o trialOptions) (playedTrial, error) {
	usual := p.Site.System.Describe().Usual.Settle
	once, err := playTrial(ctx, p, o)
	if err != nil || p.Settle >= usual {
		return once, err
	}
	staleAtFirst, err := once.countStaleFinalReads(ctx)
	if err != nil || staleAtFirst == 0 {
		return once, err
	}
	o.rereadAfter = usual
	twice, err := playTrial(ctx, p, o)
	if err != nil {
		return once, err
	}
	staleLater, err := twice.countStaleFinalReads(ctx)
	if err != nil || staleLater >= staleAtFirst {
		return once, err
	}
	if staleLater == 0 {
		markAsUnsettled(twice.outcome.Events)
		text := fmt.Sprintf("some nodes were still behind after --settle %s, but caught up later; use a longer one, such as the default of %s", p.Settle, usual)
		twice.warnings = folder.Notes(verdicts.CodeSettledLate, text)
	}
	return twice, nil
}

func (t playedTrial) countStaleFinalReads(ctx context.Context) (int, error) {
	h, err := histories.FromEvents(t.outcome.Events)
	if err != nil {
		return 0, err
	}
	v, err := checker.Check(ctx, h, t.trial.Options())
	if err != nil {
		return 0, err
	}
	stale := v.AnomalyCounts[verdicts.KindStuck] // a verdict with several read paths counts them by path
	for _, path := range v.Paths {
		stale += path.AnomalyCounts[verdicts.KindStuck]
	}
	return stale, ctx.Err()
}

// markAsUnsettled makes the last attempt at final reads say that the nodes did not agree in time.
func markAsUnsettled(events []histories.Event) {
	unsettled := workloads.FinalReads(false)
	for i, e := range slices.Backward(events) {
		if e.F == unsettled.F {
			events[i].Extra = slices.Concat(unsettled.Extra, e.Extra)
			return
		}
	}
}
