package explore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/toys/node"
	"github.com/stalemate-io/stalemate/internal/toys/processes"
	"github.com/stalemate-io/stalemate/internal/toys/push"
	"github.com/stalemate-io/stalemate/internal/toys/repeat"
	"github.com/stalemate-io/stalemate/internal/toys/sim"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

// Plan determines everything in a run: the same plan gives the same history, byte for byte.
type Plan struct {
	// System is push or kraft.
	System string
	// Workload is as in toys.Trial.
	Workload                         string
	Controllers, Brokers, Partitions int
	Seed                             uint64
	// Hurried is as in toys.Config.
	Hurried bool
	// Session is the session timeout, or 0 for the default.
	Session time.Duration
	// Off and On switch guards of the system by name.
	Off, On []string
	Faults  []sim.Fault
	// Ops are the operations of the clients.
	Ops []leadership.Op
	// Heal is when all faults end, and Final when the final reads begin, after which a
	// stale read means that the node is stuck. 0 means never. End is when the run ends.
	Heal, Final, End time.Duration
	// Require is the level that each read path must keep.
	Require map[string]verdicts.Level
}

// Outcome is the result of a run.
type Outcome struct {
	Events []histories.Event
	// Verdict is nil if clients got no answers, or if the metadata log violated an
	// invariant.
	Verdict *verdicts.Verdict
	// Failures lists each failure once. Their causes are known only if the run was traced.
	Failures []Failure
}

// config returns the configuration of the cluster.
func (p *Plan) config(trace bool) toys.Config {
	return toys.Config{
		Settings: processes.Settings{
			System: p.System, Controllers: p.Controllers, Brokers: p.Brokers, Partitions: p.Partitions,
			SessionTimeout: p.Session, Off: p.Off, On: p.On,
		},
		Seed: p.Seed, Hurried: p.Hurried, Trace: trace,
	}
}

// Run runs the plan. With a trace, failures have causes.
func (p *Plan) Run(ctx context.Context, trace bool) (*Outcome, error) {
	k, err := toys.New(p.config(trace))
	if err != nil {
		return nil, err
	}
	clients, err := p.scripted(k)
	if err != nil {
		return nil, err
	}
	return p.play(ctx, k, clients)
}

// play runs a cluster with its clients under the faults of the plan.
func (p *Plan) play(ctx context.Context, k *toys.Cluster, clients []protocol.Client) (*Outcome, error) {
	if p.Final > 0 {
		k.At(p.Final, func() { k.Record(leadership.FinalReads()) })
	}
	for _, c := range clients {
		if err := k.AddClient(node.Client(c)); err != nil {
			return nil, err
		}
	}
	if err := k.Schedule(p.Faults, p.Heal); err != nil {
		return nil, err
	}
	var audit *push.Audit
	if p.System == "push" {
		audit = push.NewAudit(k.Now)
		k.OnTrace(audit.Note)
	}
	k.Run(p.End)
	o := &Outcome{}
	broken, err := invariants(k, audit)
	if err != nil {
		return nil, fmt.Errorf("%s, seed %d: %w", p.System, p.Seed, err)
	}
	if k.Broken() != nil {
		// If the log has violated its invariants, there is no single truth to check the
		// answers of clients against.
		o.Events, o.Failures = k.History(), broken
		return o, nil
	}
	truth, err := k.Truth()
	if err != nil {
		return nil, fmt.Errorf("%s, seed %d: %w", p.System, p.Seed, err)
	}
	if o.Events = k.History(); p.Workload != toys.Data {
		o.Events = leadership.Merge(o.Events, truth)
	}
	if o.Verdict, err = p.judge(ctx, o.Events); err != nil {
		return nil, fmt.Errorf("%s, seed %d: %w", p.System, p.Seed, err)
	}
	if o.Verdict != nil && k.Config.Trace {
		if p.Workload == toys.Data {
			toys.ExplainData(o.Verdict, truth)
		} else {
			toys.Explain(p.System, o.Verdict, k.Trace(), truth)
		}
	}
	o.Failures = append(broken, p.failures(o.Verdict, o.Events)...)
	slices.SortFunc(o.Failures, Failure.Compare)
	o.Failures = slices.Compact(o.Failures)
	return o, nil
}

// judge returns the verdict on a history, or nil if there is nothing to check.
func (p *Plan) judge(ctx context.Context, events []histories.Event) (*verdicts.Verdict, error) {
	h, err := histories.FromEvents(events)
	if err != nil {
		return nil, err
	}
	o := (&toys.Trial{Config: toys.Config{Settings: processes.Settings{System: p.System}}, Workload: p.Workload}).Options()
	o.Promises = p.Require
	v, err := checker.Check(ctx, h, o)
	if errors.Is(err, checker.ErrNothingChecked) {
		return nil, nil
	}
	return v, err
}

// Digest returns the SHA-256 of the events of clients and of the nemesis, as JSONL.
func (o *Outcome) Digest() (string, error) { return repeat.Digest(o.Events) }
