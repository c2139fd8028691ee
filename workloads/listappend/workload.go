package listappend

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"

	"github.com/stalemate-io/stalemate/internal/driving/settle"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/workloads"
)

// fewestWriters is the minimum number of clients that write, for each one requested:
// isolation matters only between transactions that overlap.
const fewestWriters = 4

// System is the interface to a system's lists.
type System interface {
	Nodes() []string
	Open(ctx context.Context, node, path string) (systems.Client, error)
}

// Workload is one run of the transactions on one system. Its methods are the phases of a
// run: Setup, Load, Settle, Final, Close.
type Workload struct {
	system  System
	options workloads.Options
	load    workloads.Load
	tally   workloads.Tally
	lists   *lists

	agents, finals, spares []workloads.Agent
	agreement              settle.Agreement
}

// New returns a workload that records into rec.
func New(system System, rec *histories.Recorder, o workloads.Options) (*Workload, error) {
	if err := o.Check(); err != nil {
		return nil, err
	}
	w := &Workload{system: system, options: o, lists: newLists(o.Keys)}
	w.agreement = settle.Agreement{Look: w.agree, Limit: o.Settle}
	w.load = workloads.Load{Recorder: rec, Rate: o.Rate, Seed: o.Seed, Timeout: o.Timeout, Values: w.lists.fill, Tally: &w.tally}
	return w, nil
}

// Counts returns the progress of the run.
func (w *Workload) Counts() workloads.Counts { return w.tally.Counts() }

// Setup opens every client. Lists come into existence with the first append.
func (w *Workload) Setup(ctx context.Context) error {
	o, nodes := w.options, w.system.Nodes()
	w.agents = o.WritingAgents(max(len(nodes), fewestWriters)*o.Clients, o.WritingNodes(nodes), w.nextWrite)
	w.agents = append(w.agents, o.ReadingAgents(nodes, w.nextRead)...)
	load := len(w.agents)
	for _, node := range nodes {
		for _, path := range o.Paths {
			w.agents = append(w.agents, workloads.Agent{Node: node, Path: path})
		}
	}
	open := w.counting(w.system.Open)
	err := workloads.Connect(ctx, open, w.agents[:1]) // a problem of all clients is reported once
	if err == nil {
		err = workloads.Connect(ctx, open, w.agents[1:])
	}
	w.agents, w.finals = w.agents[:load], w.agents[load:]
	return err
}

func (w *Workload) nextWrite(int) func(*rand.Rand) systems.Op {
	return func(rng *rand.Rand) systems.Op {
		op := draw(rng, w.options.Keys)
		op.Path = w.options.WritePath
		return op
	}
}

func (w *Workload) nextRead(path string) func(*rand.Rand) systems.Op {
	return func(*rand.Rand) systems.Op { return snapshot(w.options.Keys, path) }
}

// Spares opens count more clients of each kind at each node, after Setup. They are not part of the
// load: the caller sends their operations. Close closes them.
func (w *Workload) Spares(ctx context.Context, count int, paths []string, open workloads.Opener) ([]workloads.Agent, error) {
	o, nodes := w.options, w.system.Nodes()
	o.Clients, o.Paths = count, paths
	writing := o.WritingNodes(nodes)
	w.spares = append(o.WritingAgents(count*len(writing), writing, w.nextWrite), o.ReadingAgents(nodes, w.nextRead)...)
	return w.spares, w.load.Connect(ctx, w.counting(open), w.spares)
}

// counting returns an Opener whose clients replace the lists that are full.
func (w *Workload) counting(open workloads.Opener) workloads.Opener {
	return func(ctx context.Context, node, path string) (systems.Client, error) {
		c, err := open(ctx, node, path)
		if err != nil {
			return nil, err
		}
		return client{c, w.lists}, nil
	}
}

// Load sends transactions until stop is closed. When ctx is done it abandons those in
// progress.
func (w *Workload) Load(ctx context.Context, stop <-chan struct{}) { w.load.Run(ctx, stop, w.agents) }

// Settle reads the newest lists on every node until all agree, or returns the remaining
// difference when the time is up.
func (w *Workload) Settle(ctx context.Context) error { return w.agreement.Await(ctx) }

// agree queries every node once and returns the common state, or the difference.
func (w *Workload) agree(ctx context.Context) (string, error) {
	reads := w.lists.reads(max(0, w.lists.count-2*w.options.Keys))
	seen := map[histories.Value]histories.Value{} // the answer of the first node, by list
	first := w.finals[0]
	for _, f := range w.finals {
		for _, txn := range reads {
			ctx, cancel := context.WithTimeout(ctx, w.load.Patience())
			o := f.Client.Invoke(ctx, systems.Op{F: "txn", Value: txn, Path: f.Path})
			cancel()
			if o.Type != histories.OK {
				return "", fmt.Errorf("%s on %s: %w", f.Path, f.Node, o.Err)
			}
			steps, _ := o.Value.AsTransaction()
			for _, s := range steps {
				if _, told := seen[s.Key]; !told {
					seen[s.Key] = s.Value
				}
				if a, b := seen[s.Key], s.Value; a != b {
					return "", fmt.Errorf("%s of %s gives %s on %s, %s gives %s on %s", first.Path, s.Key, size(a), first.Node, f.Path, size(b), f.Node)
				}
			}
		}
	}
	return fmt.Sprint(seen), nil
}

// size describes a list briefly.
func size(list histories.Value) string {
	all, _ := list.Elements()
	if len(all) == 0 {
		return "no element"
	}
	return fmt.Sprintf("%d elements up to %s", len(all), all[len(all)-1])
}

// Final reads every list on every node and records these as the run's last transactions.
// settled reports whether Settle succeeded.
func (w *Workload) Final(ctx context.Context, settled bool) {
	w.agreement.ReadFinally(ctx, settled, w.Settle, func(settled bool, fields ...histories.Field) { w.readFinally(ctx, settled, fields) })
}

func (w *Workload) readFinally(ctx context.Context, settled bool, fields []histories.Field) {
	event := workloads.FinalReads(settled)
	event.Extra = append(event.Extra, fields...)
	w.load.Recorder.Note(event)
	var wait sync.WaitGroup
	for _, f := range w.finals {
		wait.Go(func() {
			sender := w.load.Sender(f.Client, f.Node)
			for _, txn := range w.lists.reads(0) {
				sender.Send(ctx, systems.Op{F: "txn", Value: txn, Path: f.Path}, workloads.Final)
			}
		})
	}
	wait.Wait()
}

// Close closes every client.
func (w *Workload) Close() error {
	return errors.Join(workloads.Disconnect(w.agents), workloads.Disconnect(w.finals), workloads.Disconnect(w.spares))
}
