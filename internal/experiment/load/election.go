package load

import (
	"context"
	"errors"
	"time"

	"github.com/stalemate-io/stalemate/internal/driving/roles"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/workloads"
)

// electionWorkload is the workload without clients. The run has Env.Election follow the instances, so all that is left to
// do here is to wait.
type electionWorkload struct{ *Env }

// minFinalLeadTime is for how long the last leader must have led at the end. An old one that has just woken shows itself
// in that time.
const minFinalLeadTime = time.Second

func checkElection(*Spec) error { return nil }

func beginElection(_ context.Context, e *Env) (Work, error) {
	if e.Cluster.Can.RoleSigns == nil {
		return nil, errors.New("the nodes show no roles")
	}
	e.Election = &roles.Election{Instances: e.Cluster.Nodes(), Look: e.Cluster.Can.RoleSigns, Now: e.Recorder.Now}
	return electionWorkload{e}, nil
}

func (e electionWorkload) Setup(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, e.System.Describe().Usual.Settle)
	defer cancel()
	return systems.Await(ctx, e.Cluster, "an instance to lead", func() error {
		_, err := e.Cluster.Leader(ctx)
		return err
	})
}

func (electionWorkload) Load(ctx context.Context, length time.Duration) error {
	sleep.For(ctx, length)
	return nil
}

func (e electionWorkload) Settle(ctx context.Context) error {
	until := e.Recorder.Now() + int64(minFinalLeadTime)
	ctx, cancel := context.WithTimeout(ctx, e.Options.Settle)
	defer cancel()
	for (e.Election.Steady() < minFinalLeadTime || !e.Election.HasLeaderAt(until)) && sleep.For(ctx, minFinalLeadTime/20) {
	}
	if !e.Election.HasLeader() {
		return errors.New("no instance leads")
	}
	return nil
}

func (e electionWorkload) Final(_ context.Context, settled bool) error {
	e.Recorder.Note(workloads.FinalReads(settled))
	return nil
}

func (electionWorkload) Counts() workloads.Counts { return workloads.Counts{} }
func (electionWorkload) Close() error             { return nil }

// Committed notes in run.json if the signs of the instances cannot be trusted, so that every check of the run knows it.
func (e electionWorkload) Committed(context.Context) (map[string]int64, error) {
	return nil, e.keepDoubtfulAnswers(e.Cluster.Can.DoubtfulSigns)
}
