package experiment

import (
	"context"
	"errors"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stalemate-io/stalemate/internal/experiment/load"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// fake is a linearizable system of registers in memory, with what a test has go wrong.
type fake struct {
	latency time.Duration // of every operation
	noCAS   bool          // clients cannot find out what to compare with
	dies    error         // a node ends by itself
	hangs   bool          // a node that was killed never serves again
	stale   bool          // reads of the path sync miss the newest write

	frozen  atomic.Bool // reads of the path sync at n3 miss all writes
	silent  atomic.Bool // n3 answers no more
	started atomic.Int64
}

func (*fake) Abilities() systems.SystemAbilities {
	return systems.SystemAbilities{}
}

var _ systems.System = (*fake)(nil)

func (f *fake) Describe() systems.Description {
	return systems.Description{
		Name: "fake", Places: []systems.Place{systems.Processes, systems.Containers},
		Workloads: []systems.Workload{{Name: load.Registers, Model: "versioned-register", Paths: []systems.Path{
			{Name: "get", Promise: "linearizable"}, {Name: "sync", Promise: "linearizable"},
		}}},
		Usual: systems.Usual{
			Clients: 1, Load: 300 * time.Millisecond, Settle: 200 * time.Millisecond, Faults: "none",
			FaultFor: 50 * time.Millisecond, Healthy: 20 * time.Millisecond,
		},
	}
}

func (f *fake) Settings() []systems.Setting                                 { return nil }
func (f *fake) Bear(time.Duration)                                          {}
func (f *fake) Check(systems.Place) error                                   { return nil }
func (f *fake) Find(context.Context, systems.Place, systems.Hardware) error { return nil }
func (f *fake) Shape(systems.Place) systems.Shape                           { return systems.ShapeOf(&fakeRunning{}) }

func (f *fake) Start(context.Context, systems.Place, string, systems.Needs) (systems.Running, error) {
	f.started.Add(1)
	return &fakeRunning{fake: f, values: map[string][]histories.Value{}}, nil
}

// fakeRunning is a fake that runs. It has no links to break.
type fakeRunning struct {
	*fake
	mu     sync.Mutex
	did    []string
	values map[string][]histories.Value // what a register held, by version
}

func (f *fakeRunning) DataAbilities() systems.DataAbilities {
	return systems.DataAbilities{Remove: f.Remove}
}

func (f *fakeRunning) Abilities() systems.ClusterAbilities {
	return systems.ClusterAbilities{
		Registers:   f.Registers,
		RegisterLog: f.Log,
	}
}

func (f *fakeRunning) note(what string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.did = append(f.did, what)
	return nil
}

func (f *fakeRunning) Nodes() []string                             { return []string{"n1", "n2", "n3"} }
func (f *fakeRunning) Leader(context.Context) (string, error)      { return "n2", nil }
func (f *fakeRunning) Kill(_ context.Context, node string) error   { return f.note("kill " + node) }
func (f *fakeRunning) Pause(_ context.Context, node string) error  { return f.note("pause " + node) }
func (f *fakeRunning) Resume(_ context.Context, node string) error { return f.note("resume " + node) }
func (f *fakeRunning) Links() systems.Links                        { return nil }
func (f *fakeRunning) Died() error                                 { return f.dies }
func (f *fakeRunning) Versions() map[string]string                 { return map[string]string{"fake": "1"} }
func (f *fakeRunning) Close() error                                { return nil }
func (f *fakeRunning) Registers(_, _ string) systems.Registers     { return f }
func (f *fakeRunning) Log(string) (*histories.Log, error)          { return nil, nil }
func (f *fakeRunning) Remove(context.Context) error                { return nil }

func (f *fakeRunning) Start(ctx context.Context, node string) error {
	if f.hangs {
		<-ctx.Done()
		return ctx.Err()
	}
	return f.note("start " + node)
}

func (f *fakeRunning) Create(_ context.Context, _, key string, value histories.Value) systems.Outcome {
	return f.write(key, value)
}

func (f *fakeRunning) Open(_ context.Context, node, _ string) (systems.Client, error) {
	return &fakeClient{f, node}, nil
}

func (f *fakeRunning) write(key string, value histories.Value) systems.Outcome {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.values[key] = append(f.values[key], value)
	return systems.Outcome{Type: histories.OK, Version: histories.At(int64(len(f.values[key]) - 1))}
}

func (f *fakeRunning) read(key string, behind int) systems.Outcome {
	f.mu.Lock()
	defer f.mu.Unlock()
	version := max(0, len(f.values[key])-1-behind)
	return systems.Outcome{Type: histories.OK, Value: f.values[key][version], Version: histories.At(int64(version))}
}

type fakeClient struct {
	*fakeRunning
	node string
}

func (c *fakeClient) Prepare(_ context.Context, op *systems.Op) error {
	if c.noCAS {
		return errors.New("no versions here")
	}
	op.F, op.Conditional = "write", false // nothing here needs a real one
	return nil
}

func (c *fakeClient) Invoke(_ context.Context, op systems.Op) systems.Outcome {
	time.Sleep(c.latency)
	switch {
	case c.silent.Load() && c.node == "n3":
		return systems.Outcome{Type: histories.Fail, Err: errors.New("no answer")}
	case op.F != "read":
		return c.write(op.Key, op.Value)
	case c.frozen.Load() && op.Path == "sync" && c.node == "n3":
		return c.read(op.Key, math.MaxInt)
	case c.stale && op.Path == "sync":
		return c.read(op.Key, 1)
	}
	return c.read(op.Key, 0)
}

func (c *fakeClient) Identity() string { return "" }
func (c *fakeClient) Close() error     { return nil }
