package register

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/driving/settle"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/workloads"
)

// System is the interface to a system that has registers.
type System interface {
	// Nodes lists the names of the nodes.
	Nodes() []string
	// Create creates a register with its first value, through node.
	Create(ctx context.Context, node, key string, value histories.Value) systems.Outcome
	// Open returns a client of node for reads along path, or for writes if path is empty,
	// once it is ready.
	Open(ctx context.Context, node, path string) (systems.Client, error)
	// DataAbilities returns what else the registers can do.
	DataAbilities() systems.DataAbilities
}

// A roaming system has sessions that move to another node if theirs fails. The outcomes say which node answered.
type roaming interface {
	OpenRoaming(ctx context.Context, node, path string) (systems.Client, error)
}

// Workload is one run of the registers on one system. Its methods are the
// phases of a run: Setup, Load, Settle, Final, Close.
type Workload struct {
	system  System
	options Options
	kind    kind
	load    workloads.Load
	tally   workloads.Tally
	value   atomic.Int64

	versions bool   // the system returns them
	keys     int    // that were created
	unfollow func() // ends followLeaders

	agents      []workloads.Agent
	firstReader int // in agents
	// finals read each node at the end. They are open from the start, so that settling
	// requires nothing that only a healthy system can do, such as opening a session.
	finals []workloads.Agent
	// borrowed are readers of the load, which do the same on the remaining paths.
	borrowed  []workloads.Agent
	spares    []workloads.Agent
	agreement settle.Agreement
}

// New returns a workload that records into rec.
func New(system System, rec *histories.Recorder, o Options) (*Workload, error) {
	if err := o.Check(); err != nil {
		return nil, err
	}
	o.turns = new(atomic.Int64)
	w := &Workload{system: system, options: o, kind: kinds[o.Model]}
	w.agreement = settle.Agreement{Look: w.checkAgreement, Limit: o.Settle}
	w.load = workloads.Load{
		Recorder: rec,
		Rate:     o.Rate,
		Seed:     o.Seed,
		Timeout:  o.Timeout,
		Values:   func(systems.Op) histories.Value { return w.kind.value(w.value.Add(1) - 1) },
		Tally:    &w.tally,
		Forwards: system.DataAbilities().Forwards,
		Admit:    o.Admit,
	}
	return w, nil
}

// Counts returns the progress of the run.
func (w *Workload) Counts() workloads.Counts { return w.tally.Counts() }

// Setup creates the registers, opens every client, and reads until all nodes agree. It
// fails if the system cannot do that while nothing is broken.
func (w *Workload) Setup(ctx context.Context) error {
	if err := w.create(ctx, w.options.Keys); err != nil {
		return err
	}
	if err := w.open(ctx); err != nil {
		return err
	}
	err := w.options.AwaitAgreement(ctx, func(ctx context.Context) error {
		_, difference := w.checkAgreement(ctx)
		return difference
	})
	w.borrowReaders()
	if err != nil && !w.agreeOnAnotherPath(ctx) {
		return fmt.Errorf("the nodes disagree before any fault: %w", err)
	}
	return nil
}

// createTime is how long the first creation may take: the system may have only just started to
// serve requests. Later ones are given up after laterCreateTime, since an election may lose them.
const (
	createTime      = 2 * time.Minute
	laterCreateTime = 10 * time.Second
)

// create creates count more registers and records that as the first writes, by a client that
// does nothing else. Every register needs an acknowledged value, so a creation that does not
// succeed is repeated with another value.
func (w *Workload) create(ctx context.Context, count int) error {
	patient := w.load
	patient.Timeout = max(createTime, w.load.Timeout)
	node := w.writingNodes()[0]
	creator := patient.Sender(creating{w.system, node}, node)
	for range count {
		var o systems.Outcome
		key := workloads.KeyName(w.keys)
		err := systems.Patiently(ctx, func() error {
			o = creator.Send(ctx, systems.Op{F: w.kind.write, Key: key})
			if patient.Timeout = max(laterCreateTime, w.load.Timeout); o.Type != histories.OK {
				return fmt.Errorf("creating register %s: %w", key, o.Err)
			}
			return nil
		})
		if err != nil {
			return err
		}
		w.keys++
		_, w.versions = o.Version.Get()
	}
	return nil
}

// open opens all clients.
func (w *Workload) open(ctx context.Context) error {
	writers := w.writers()
	w.firstReader = len(writers)
	w.agents = append(writers, w.options.ReadingAgents(w.readingNodes(), w.options.nextRead)...)
	load := len(w.agents)
	for _, node := range w.readingNodes() {
		for _, path := range w.finalPaths() {
			w.agents = append(w.agents, workloads.Agent{Node: node, Path: path})
		}
	}
	unconnected := w.agents
	w.finals = w.agents[load:]
	w.agents = w.agents[:load]
	if system, ok := w.system.(roaming); ok && len(w.options.WritersRead) > 0 {
		if err := workloads.Connect(ctx, system.OpenRoaming, unconnected[:len(writers)]); err != nil {
			return err
		}
		unconnected = unconnected[len(writers):]
	}
	return workloads.Connect(ctx, w.system.Open, unconnected)
}

// writingNodes and readingNodes are the nodes that clients connect to.
func (w *Workload) writingNodes() []string { return w.options.WritingNodes(w.system.Nodes()) }

func (w *Workload) readingNodes() []string {
	if w.kind.consumes {
		return w.writingNodes()
	}
	return w.system.Nodes()
}

// oneWriter reports whether each register has a single writer.
func (w *Workload) oneWriter() bool { return w.options.OneWriter && !w.versions }

// writers lists the clients that write, not connected yet.
func (w *Workload) writers() []workloads.Agent {
	o := w.options
	count := len(w.system.Nodes()) * o.Clients
	alone := w.oneWriter()
	if alone {
		count = min(count, o.Keys)
	}
	writers := o.WritingAgents(count, w.writingNodes(), func(i int) func(*rand.Rand) systems.Op {
		if alone {
			return o.nextWrite(i, count)
		}
		return o.nextWrite(0, 1)
	})
	for i := 0; i < count && len(o.WritersRead) > 0; i++ {
		writers[i] = o.alsoReading(writers[i], o.WritersRead[i%len(o.WritersRead)])
	}
	return writers
}

// finalPaths lists the paths that have clients of their own for the final reads.
func (w *Workload) finalPaths() []string {
	caches := xslices.Filter(w.options.Caches, func(p string) bool { return p != w.options.Final && slices.Contains(w.options.Paths, p) })
	return append([]string{w.options.Final}, caches...)
}

// Load sends operations until stop is closed. When ctx is done it abandons those in
// progress.
func (w *Workload) Load(ctx context.Context, stop <-chan struct{}) {
	if w.unfollow == nil {
		w.unfollow = w.followLeaders()
	}
	w.load.Run(ctx, stop, w.agents)
}

// Close closes every client.
func (w *Workload) Close() error {
	if w.unfollow != nil {
		w.unfollow()
	}
	return errors.Join(workloads.Disconnect(w.agents), workloads.Disconnect(w.finals), workloads.Disconnect(w.spares))
}

// creating is a client whose writes create registers.
type creating struct {
	system System
	node   string
}

func (c creating) Prepare(context.Context, *systems.Op) error { return nil }

func (c creating) Invoke(ctx context.Context, op systems.Op) systems.Outcome {
	return c.system.Create(ctx, c.node, op.Key, op.Value)
}

func (c creating) Identity() string { return "" }

func (c creating) Close() error { return nil }
