package virtual_test

import (
	"context"
	"io"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/kernel"
	"github.com/stalemate-io/stalemate/internal/experiment/load"
	"github.com/stalemate-io/stalemate/internal/experiment/place/placetest"
	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

type unsupervised struct{ waits atomic.Int64 }

func (*unsupervised) Began(_ virtual.IncarnationID, log io.Writer) io.Writer { return log }
func (*unsupervised) StandardOutput(log io.Writer) io.Writer                 { return log }
func (*unsupervised) Exited(e virtual.Exit)                                  { panic(e.Text) }
func (*unsupervised) ProgramEnded(virtual.IncarnationID, string)             {}
func (*unsupervised) CrashedEarly(string, string)                            {}
func (*unsupervised) HasLoadBegun() bool                                     { return true }
func (*unsupervised) Violated(invariant string)                              { panic(invariant) }
func (*unsupervised) StackOfStart(virtual.IncarnationID) string              { return "" }
func (*unsupervised) Crashed(virtual.IncarnationID)                          {}
func (*unsupervised) MayFail(virtual.IncarnationID) bool                     { return true }
func (s *unsupervised) DiskWaits() *atomic.Int64                             { return &s.waits }

// The suite has subtests, which a bubble does not allow. So this runs in real time, on nodes that share a map.
func TestThePlacePassesTheSuite(t *testing.T) {
	needs.Declare(t, needs.Slow)
	var mu sync.Mutex
	values := map[string]histories.Value{}
	do := func(_ context.Context, op systems.Op) systems.Outcome {
		mu.Lock()
		defer mu.Unlock()
		if op.F == "write" {
			values[op.Key] = op.Value
		}
		return systems.Outcome{Type: histories.OK, Value: values[op.Key]}
	}
	store := &virtual.System{
		Nodes: []string{"n1", "n2", "n3"}, Paths: []systems.Path{{Name: "get", Promise: "linearizable"}}, Claims: true,
		StartNode: func(_ context.Context, m virtual.Machine) (virtual.Server, error) {
			return virtual.Server{Do: do, Leads: func() (uint64, bool) { return 1, m.Name == "n1" }}, nil
		},
	}
	placetest.Run(t, virtual.Deployment{System: store, Supervisor: new(unsupervised), Kernel: kernel.New(nil), Dir: t.TempDir()}, plan.Settings{
		Options: load.Options{Workload: load.Registers, Clients: 1, Read: "all", Rate: 200, Keys: 2, Timeout: time.Second, Settle: time.Minute},
		Load:    300 * time.Millisecond, Faults: "none", Healthy: 50 * time.Millisecond,
	})
}
