package run

import (
	"context"

	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/judging/runcheck"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/troubles"
)

// confirmTrouble records whether the moment of the run's trouble came, if it has one. The history must be complete.
func (r *activeRun) confirmTrouble() error {
	trouble, ok := r.RealTrouble()
	if !ok {
		return nil
	}
	events, err := folder.Events(r.run)
	if err != nil {
		return err
	}
	result := trouble.OnTopic(r.run.Info.SettingsInForce()).Confirm(events, troubles.FaultsIn(events), r.run.Info.Topic)
	if !result.MomentCame && r.writesTimedOut != "" {
		result.Text += runs.WithAdvice("; "+r.nameOfWrites()+" timed out", r.run.Info.AdviseRaising(runs.FlagOpTimeout))
	}
	return folder.UpdateInfo(r.run, func(info *runs.Info) { info.Trouble = &result })
}

// earlyEndCondition returns the function that tells the nemesis to leave out the rest of a schedule. A
// trouble needs no further round once its moment has come. What the system committed is read only at
// the end, so until then the changes that clients saw count.
func (r *activeRun) earlyEndCondition(ctx context.Context) func() bool {
	if !r.PlaysTrouble() {
		return r.watch.Enough
	}
	trouble, _ := r.RealTrouble()
	recoveries := 0
	return func() bool {
		recoveries++
		if recoveries%trouble.RecoveriesPerRound(r.Site.Shape) != 0 { // the round goes on
			return false
		}
		isTested, err := r.isTroubleTestedSoFar(ctx, trouble)
		if err != nil { // which the end of the run reports
			return true
		}
		if !isTested {
			r.watch.printProgress("the faults have missed the moment of %s; trying again", trouble.Name)
		}
		return isTested
	}
}

func (r *activeRun) isTroubleTestedSoFar(ctx context.Context, trouble troubles.Trouble) (bool, error) {
	events, err := folder.EventsSoFar(r.run)
	if err != nil {
		return false, err
	}
	info := r.run.Info
	info.Trouble = new(trouble.OnTopic(info.SettingsInForce()).Confirm(events, troubles.FaultsIn(events), ""))
	return runcheck.IsTroubleTested(ctx, info, events)
}
