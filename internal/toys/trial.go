package toys

import (
	"context"
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

// The workloads of a Trial.
const (
	Leadership = "leadership"
	Data       = "data"
)

// Trial is one run of a workload on one system under faults.
type Trial struct {
	Config
	// Workload is Leadership, the default, or Data.
	Workload string
	// Schedule returns the faults for a cluster.
	Schedule func(*Cluster) []sim.Fault
	// Warmup is how long the cluster runs alone at first. Load is how long clients and
	// faults follow. Settle is the time between the end of all faults and the final reads.
	Warmup, Load, Settle time.Duration
	// Clients and Think are as in leadership.Options.
	Clients int
	Think   time.Duration
	// ReadPaths, if not nil, are the only paths on which clients ask who leads.
	ReadPaths []protocol.ReadPath
	// RereadAfter, if positive, is how long after the end of all faults the final reads are repeated.
	// The history stays the same until then, but only the second attempt counts as final.
	RereadAfter time.Duration
}

// finalReadsPeriod is how long the simulation goes on after the final reads have begun.
const finalReadsPeriod = 2 * time.Second

// Outcome is the result of a trial.
type Outcome struct {
	Verdict *verdicts.Verdict
	Events  []histories.Event
	Trace   []sim.Entry
	Truth   []protocol.Change
	Faults  []sim.Fault
	// Broken is as in Cluster.Broken.
	Broken error
	// Simulated is how much virtual time passed.
	Simulated time.Duration
}

// Promises returns what each read path of a system promises about leaders.
func Promises(system string) map[string]verdicts.Level {
	if system == "kraft" {
		return map[string]verdicts.Level{
			string(protocol.ReadBroker): verdicts.OrderedLag,
			string(protocol.ReadLeader): verdicts.OrderedLag,
			string(protocol.ReadQuorum): verdicts.Linearizable,
		}
	}
	return map[string]verdicts.Level{
		string(protocol.ReadBroker): verdicts.OrderedLag,
		string(protocol.ReadLeader): verdicts.OrderedLag,
	}
}

// Run runs the trial and checks its history. If Trace is set, anomalies have causes.
func (t Trial) Run(ctx context.Context) (*Outcome, error) {
	o, err := t.Simulate(ctx)
	if err != nil {
		return nil, err
	}
	if o.Verdict, err = judge(ctx, o.Events, t.Options()); err != nil {
		return nil, fmt.Errorf("%s, seed %d: %w", t.System, t.Seed, err)
	}
	t.Explain(o.Verdict, o)
	return o, nil
}

// Simulate is like Run, but does not check the history. The outcome has no Verdict. If ctx is done
// before the end, it returns that error.
func (t Trial) Simulate(ctx context.Context) (*Outcome, error) {
	k, err := New(t.Config)
	if err != nil {
		return nil, err
	}
	k.recordControllers()
	heal := t.Warmup + t.Load
	o := &Outcome{}
	readAgain, err := t.addClients(k, heal)
	if err != nil {
		return nil, err
	}
	if t.Schedule != nil {
		o.Faults = t.Schedule(k)
	}
	if err := k.Schedule(o.Faults, heal); err != nil {
		return nil, err
	}
	k.runUnlessDone(ctx, heal+t.Settle+finalReadsPeriod)
	if t.RereadAfter > 0 {
		k.runUnlessDone(ctx, heal+t.RereadAfter)
		if err := readAgain(); err != nil {
			return nil, err
		}
		k.runUnlessDone(ctx, k.Now()+finalReadsPeriod)
	}
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	o.Simulated = k.Now()
	o.Broken, o.Trace = k.Broken(), k.Trace()
	if o.Truth, err = k.Truth(); err != nil {
		return nil, fmt.Errorf("seed %d: %w", t.Seed, err)
	}
	if o.Events = k.History(); t.Workload != Data {
		// Only clients write values, but the system itself also changes leaders.
		o.Events = leadership.Merge(o.Events, o.Truth)
	} else {
		o.Events = withPartitionLeaders(o.Events, o.Truth)
	}
	return o, nil
}

// runUnlessDone is like Run, but returns early if ctx is done. Running in slices does not change what happens.
func (k *Cluster) runUnlessDone(ctx context.Context, until time.Duration) {
	const slice = 100 * time.Millisecond
	for k.Now() < until && ctx.Err() == nil {
		k.Run(min(until, k.Now()+slice))
	}
}

// Explain sets the causes of a verdict's anomalies. v is a verdict on the history of o.
func (t *Trial) Explain(v *verdicts.Verdict, o *Outcome) {
	switch {
	case t.Workload == Data:
		ExplainData(v, o.Truth)
	case t.Trace:
		Explain(t.System, v, o.Trace, o.Truth)
		matchTroubleToStory(v, o)
	}
}

// Options returns the options for checking the trial's history.
func (t *Trial) Options() checker.Options {
	if t.Workload == Data {
		// In both systems, a deposed leader continues to serve old values.
		return checker.Options{Model: checker.Register, Promises: map[string]verdicts.Level{protocol.FetchPath: verdicts.OrderedLag}}
	}
	return checker.Options{Model: checker.Leadership, Promises: Promises(t.System)}
}

func judge(ctx context.Context, events []histories.Event, o checker.Options) (*verdicts.Verdict, error) {
	h, err := histories.FromEvents(events)
	if err != nil {
		return nil, err
	}
	return checker.Check(ctx, h, o)
}
