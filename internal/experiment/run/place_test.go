package run_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/experiment/load"
	"github.com/stalemate-io/stalemate/internal/experiment/place"
	"github.com/stalemate-io/stalemate/internal/experiment/place/placetest"
	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/experiment/run"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file is a whole place, with a system in it: three nodes that share their registers in memory.

type memory struct{}

var _ place.Deployment = memory{}

const inMemory systems.Place = "memory"

func (memory) Describe() plan.Site {
	return plan.Site{System: store{}, Kind: inMemory, Where: "in memory", Shape: systems.Shape{Nodes: 3}}
}

func (memory) Check() error                            { return nil }
func (memory) Schedule(p *plan.Plan) error             { return p.DrawFaults() }
func (memory) Find(context.Context, place.Needs) error { return nil }

// Start gives the cluster its abilities directly. It implements no optional interface.
func (memory) Start(context.Context, place.Needs) (*place.Cluster, error) {
	n := &nodes{values: map[string]histories.Value{}, down: map[string]bool{}}
	c := &place.Cluster{Warnings: func() []string { return []string{"nothing was written to a disk"} }}
	c.Running = n
	c.Can.Registers = func(_, _ string) systems.Registers { return n }
	return c, nil
}

// store only describes the system, since the place starts it.
type store struct{ systems.System }

func (store) Abilities() systems.SystemAbilities { return systems.SystemAbilities{} }

func (store) Settings() []systems.Setting { return nil }

func (store) Describe() systems.Description {
	return systems.Description{
		Name: "store", Places: []systems.Place{inMemory},
		Workloads: []systems.Workload{{Name: load.Registers, Model: "register", Paths: []systems.Path{{Name: "get", Promise: "linearizable"}}}},
		Usual:     systems.Usual{FaultFor: time.Second, Healthy: 50 * time.Millisecond},
	}
}

type nodes struct {
	mu     sync.Mutex
	values map[string]histories.Value
	down   map[string]bool
}

func (n *nodes) DataAbilities() systems.DataAbilities {
	return systems.DataAbilities{Remove: n.Remove}
}

func (*nodes) Abilities() systems.ClusterAbilities {
	return systems.ClusterAbilities{}
}

func (n *nodes) setDown(node string, down bool) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.down[node] = down
	return nil
}

func (n *nodes) Kill(_ context.Context, node string) error   { return n.setDown(node, true) }
func (n *nodes) Pause(_ context.Context, node string) error  { return n.setDown(node, true) }
func (n *nodes) Start(_ context.Context, node string) error  { return n.setDown(node, false) }
func (n *nodes) Resume(_ context.Context, node string) error { return n.setDown(node, false) }

func (*nodes) Nodes() []string                        { return []string{"n1", "n2", "n3"} }
func (*nodes) Leader(context.Context) (string, error) { return "n1", nil }
func (*nodes) Links() systems.Links                   { return nil }
func (*nodes) Died() error                            { return nil }
func (*nodes) Versions() map[string]string            { return nil }
func (*nodes) Remove(context.Context) error           { return nil }
func (*nodes) Close() error                           { return nil }

func (n *nodes) Open(_ context.Context, node, _ string) (systems.Client, error) {
	return client{n, node}, nil
}

func (n *nodes) Create(ctx context.Context, node, key string, value histories.Value) systems.Outcome {
	return client{n, node}.Invoke(ctx, systems.Op{F: "write", Key: key, Value: value})
}

type client struct {
	*nodes
	node string
}

func (client) Identity() string { return "" }

func (client) Prepare(_ context.Context, op *systems.Op) error {
	op.F = "write"
	op.Conditional = false
	return nil
}

func (c client) Invoke(_ context.Context, op systems.Op) systems.Outcome {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.down[c.node] {
		return systems.Outcome{Type: histories.Fail, Err: errors.New("it is down")}
	}
	if op.F != "read" {
		c.values[op.Key] = op.Value
	}
	return systems.Outcome{Type: histories.OK, Value: c.values[op.Key]}
}

var settings = plan.Settings{
	Options: load.Options{Workload: load.Registers, Clients: 1, Read: "all", Rate: 200, Keys: 2, Timeout: time.Second, Settle: time.Minute},
	Load:    300 * time.Millisecond, Faults: "none",
}

func TestANewPlaceRunsAWholeExperiment(t *testing.T) {
	needs.Declare(t, needs.Servers)
	asked := settings
	asked.Faults = "kill-follower"
	asked.FaultFor = 100 * time.Millisecond
	asked.Load = time.Second
	p, err := plan.Make(asked, memory{})
	if err != nil {
		t.Fatal(err)
	}
	info := func(*plan.Plan) runs.Info { return runs.Info{Name: "store", Versions: map[string]string{}} }
	r, err := run.Record(t.Context(), run.Job{Plan: p, Place: memory{}, Store: runtest.Store(t), Info: info})
	if err != nil {
		t.Fatal(err)
	}
	h, err := r.Run.History()
	if err != nil {
		t.Fatal(err)
	}
	v, err := checker.Check(t.Context(), h, checker.Options{Model: checker.Register, Promise: verdicts.Linearizable})
	if err != nil || v.Answer() != verdicts.Holds {
		t.Errorf("got %+v, %v", v, err)
	}
	if faults := h.FaultSpans(); len(faults) == 0 || faults[0].Name != "kill-follower" || r.Counts.OK == 0 {
		t.Errorf("the faults were %+v, and the operations %+v", faults, r.Counts)
	}
	if !slices.Contains(histories.Texts(r.Run.Info.Notes), "nothing was written to a disk") {
		t.Errorf("the warnings are %q", r.Run.Info.Notes)
	}
}

func TestANewPlacePassesTheSuite(t *testing.T) {
	needs.Declare(t, needs.Servers)
	placetest.Run(t, memory{}, settings)
}

func TestAFaultThatANewPlaceLacksIsRefused(t *testing.T) {
	asked := settings
	asked.Faults = "isolate-leader"
	if _, err := plan.Make(asked, memory{}); err == nil || !strings.Contains(err.Error(), "isolate-leader in memory: links cannot be cut") {
		t.Errorf("got %v", err)
	}
}
