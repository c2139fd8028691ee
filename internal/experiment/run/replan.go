package run

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/nemesis"
)

// findLeaderTimeout is how long the leader is looked for, to say who it is.
const findLeaderTimeout = 5 * time.Second

// sayLeader says who leads the cluster that was found.
func (r *activeRun) sayLeader(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, findLeaderTimeout)
	defer cancel()
	leader, epoch, err := currentLeader(ctx, r.cluster.ClusterWithAbilities)
	switch n, known := epoch.Get(); {
	case err != nil:
		r.watch.printProgress("the leader is not known: %v", err)
	case known:
		r.watch.printProgress("%s leads, in epoch %d", leader, n)
	default:
		r.watch.printProgress("%s leads", leader)
	}
}

// fitToCluster fits the plan and run.json to the cluster that has started.
func (r *activeRun) fitToCluster(ctx context.Context) error {
	if remarks := r.cluster.Can.TopicRemarks; remarks != nil {
		for _, text := range remarks() { // such as what will stay behind
			r.watch.printProgress("%s", text)
		}
	}
	if r.cluster.Shape != nil {
		if err := r.planAgain(ctx); err != nil {
			return err
		}
	}
	if err := errors.Join(r.Script.CheckCluster(r.cluster.ClusterWithAbilities), r.Refresh()); err != nil {
		return err
	}
	now := r.job.Info(r.Plan)
	info := r.run.Info
	info.Settings = now.Settings
	if inherited := r.cluster.Can.InheritedSettings; inherited != nil {
		info.Inherited = inherited()
	}
	if trouble, ok := r.RealTrouble(); ok {
		if err := trouble.CheckTopic(info.SettingsInForce()); err != nil {
			return err
		}
	}
	if difference := r.cluster.Can.DifferenceFromDefaults; difference != nil && difference() != "" {
		info.Notes = append(info.Notes, folder.Notes(verdicts.CodeNotLikeDefaults, difference())...)
	}
	info.Promises = now.Promises
	info.Repeats = now.Repeats
	info.SessionTimeout = r.Usual(r.Site.System).Session
	info.Tmpfs = r.cluster.Tmpfs
	if aliases := r.cluster.Can.Aliases; aliases != nil {
		info.Brokers = aliases()
	}
	maps.Copy(info.Versions, r.cluster.Versions())
	return r.run.SetInfo(info)
}

// planAgain draws the faults again, now that the shape and the timeouts of the cluster are known.
func (r *activeRun) planAgain(ctx context.Context) error {
	r.sayLeader(ctx)
	again, err := r.Again(*r.cluster.Shape)
	if err != nil {
		return err
	}
	r.Plan = again
	if r.Schedule == "" { // otherwise the run has begun with that
		r.sayLeftOut()
	}
	r.sayTimes(r.Usual(r.Site.System))
	return nil
}

func (r *activeRun) sayLeftOut() {
	for _, left := range r.LeftOut {
		r.watch.printProgress("%s", left.Text)
	}
}

// sayTimes says how long the run and its faults will take, which follows from the cluster's timeouts.
func (r *activeRun) sayTimes(usual systems.Usual) {
	if len(r.Windows) == 0 {
		return
	}
	length := fmt.Sprintf("a fault lasts %v", r.FaultFor)
	longest := r.FaultFor
	if r.DeposeWithin > 0 && slices.ContainsFunc(r.Windows, func(w nemesis.Window) bool { return w.Fault.Deposes() }) {
		longest = min(r.DeposeWithin, r.Load-2*r.Healthy)
		length = fmt.Sprintf("a fault at a leader lasts until that is replaced, at most %v", longest)
	}
	if usual.Session > 0 {
		r.watch.printProgress("the cluster gives up a node after %v of silence", usual.Session)
	}
	r.watch.printProgress("%s, and clients run for %v", length, r.Load)
	if longest <= usual.Session {
		r.watch.printProgress("that is too short for a failover: leave out --time and --fault-for, or raise them")
	}
}
