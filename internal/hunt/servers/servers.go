// Package servers runs the trials of a hunt on real servers: processes, containers or pods.
package servers

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"

	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/hunt/lab"
	"github.com/stalemate-io/stalemate/internal/places"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/own"
)

// Lab implements lab.Lab.
type Lab struct {
	// New returns the experiment that is hunted, with a system of its own.
	New func() (experiment.Experiment, error)
	// Hold is given each cluster that has started. release is called when its trial has ended.
	Hold func(cluster io.Closer) (release func())
}

func (l *Lab) Prepare(flags []lab.Flag) (lab.Experiment, error) {
	x, err := l.New()
	if err != nil {
		return lab.Experiment{}, err
	}
	x.Faults = "none"
	x.Schedule = ""
	x.CrashImage = ""
	settings := x.Settings() // once, as the command line does
	if err := lab.Apply(settings, flags); err != nil {
		return lab.Experiment{}, err
	}
	return lab.Experiment{
		System: x.System, Place: x.Place, Adopts: x.Adopts(), Workload: x.Workload, Clients: x.Clients, Rate: x.Rate,
		Load: x.Load, Settle: x.Settle, Timeout: x.Timeout, UsualTimeout: experiment.New(x.System).Timeout,
		Settings: settings, Check: x.Check, Shape: x.Shape,
		Open:     func(setting string) bool { return isOpen(x, setting) },
		HasDisks: func(ctx context.Context) bool { return places.FindDisks(ctx, x.Place) == nil },
		Run:      func(ctx context.Context, job lab.Job) lab.Ended { return l.run(ctx, x, job) },
	}, nil
}

func (*Lab) Clean(store string) error {
	return experiment.Clean(context.Background(), store, io.Discard)
}

// isOpen reports whether a setting has its default, and was not given.
func isOpen(x experiment.Experiment, setting string) bool {
	_, inFile := x.System.(*own.System)
	hasKeyLeaders := func(w systems.Workload) bool { return w.Name == x.Workload && w.KeyLeaders }
	if inFile && setting == "keys" && slices.ContainsFunc(x.System.Describe().Workloads, hasKeyLeaders) {
		return false // a command runs for each key
	}
	usual := experiment.New(x.System)
	now, ok := lab.Find(x.Settings(), setting)
	before, _ := lab.Find(usual.Settings(), setting)
	isGiven := now.Given != nil && *now.Given
	return ok && !isGiven && now.String() == before.String()
}

func (l *Lab) run(ctx context.Context, x experiment.Experiment, job lab.Job) (ended lab.Ended) {
	x.Store = job.Store
	x.Schedule = job.Schedule
	x.Load = job.Load
	x.Settle = job.Settle
	x.Timeout = job.Timeout
	x.Healthy = cmp.Or(job.Healthy, x.Healthy)
	x.CheckTimeout = job.CheckTimeout
	x.Required = job.Required
	if job.Schedule != "" {
		x.Load = x.System.Describe().Usual.Load
		x.FitLoad()
	}
	if job.Recovery != nil {
		x = x.Recovering(*job.Recovery)
	}
	release := func() {}
	r, err := experiment.Run(ctx, x, experiment.Watch{
		Fault: job.Fault, Overdue: job.Overdue, Enough: job.Enough, Images: job.Images, Load: ended.Loaded, Skipped: ended.Skipped,
		Started: func(c io.Closer) {
			release = l.Hold(c)
			ended.Started = true
		},
	})
	release()
	ended.Run = r.Run
	ended.Verdict = r.Verdict
	ended.Failure = err
	ended.Images = r.Images
	ended.MajorityServed = r.MajorityServed
	if m, ok := errors.AsType[*own.PreflightError](err); ok {
		ended.Mistaken = !m.Unserved
	}
	return ended
}
