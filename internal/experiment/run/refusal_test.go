package run_test

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/experiment/place"
	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/experiment/run"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// shrinking is a place whose cluster turns out to have one node.
type shrinking struct {
	memory
	closeErr error
}

type failingClose struct {
	systems.Running
	err error
}

func (f failingClose) Close() error { return f.err }

func (s shrinking) Start(ctx context.Context, needs place.Needs) (*place.Cluster, error) {
	c, err := s.memory.Start(ctx, needs)
	c.Shape = &systems.Shape{Nodes: 1}
	c.Running = failingClose{c.Running, s.closeErr}
	return c, err
}

func infoOf(*plan.Plan) runs.Info { return runs.Info{Name: "store", Versions: map[string]string{}} }

func TestARefusedRunKeepsItsFolderOnlyIfThePlaceWasNotRestored(t *testing.T) {
	asked := settings
	asked.Faults = "kill-follower"
	asked.Load = time.Minute
	for _, closeErr := range []error{nil, errors.New("a container is left")} {
		in := shrinking{closeErr: closeErr}
		p, err := plan.Make(asked, in)
		if err != nil {
			t.Fatal(err)
		}
		store := t.TempDir()
		r, err := run.Record(t.Context(), run.Job{Plan: p, Place: in, Store: store, Info: infoOf})
		if !errors.As(err, new(*plan.RefusedError)) {
			t.Fatalf("got %v, want a refusal", err)
		}
		left, _ := os.ReadDir(store)
		if isKept := closeErr != nil; (len(left) > 0) != isKept || (r.Run != nil) != isKept {
			t.Errorf("after %q, the store has %v", err, left)
		}
	}
}

func TestASingleNodeIsNotToldThatItsRunIsTooShort(t *testing.T) {
	asked := settings
	asked.Faults = "kill-follower"
	asked.OptionalFaults = true
	asked.FaultFor = time.Minute
	p, err := plan.Make(asked, memory{})
	if err != nil || len(p.LeftOut) != 1 || !strings.Contains(p.LeftOut[0].Text, "--time") {
		t.Fatalf("got %+v, %v", p, err)
	}
	p, err = p.Again(systems.Shape{Nodes: 1})
	if err != nil || len(p.LeftOut) != 1 || !strings.Contains(p.LeftOut[0].Text, "the cluster has 1") {
		t.Errorf("got %+v, %v", p, err)
	}
}
