package main

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/runs"
)

// The simulation would take hours, so the test ends only if the interrupt stops it.
func TestAnInterruptStopsASimulation(t *testing.T) {
	t.Parallel()
	x := experiment.New(experiment.Named("kraft"))
	x.Store = t.TempDir()
	x.Load = 1000 * time.Hour
	x.Trouble = "none"
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	r, err := experiment.Run(ctx, x, experiment.Watch{Say: func(string) { time.AfterFunc(100*time.Millisecond, interrupt) }})
	if !errors.As(err, new(*runs.StoppedError)) || r.Run.Info.Outcome != runs.Interrupted {
		t.Fatalf("expected an interrupted run without a history, found %v", err)
	}
	expectOutcome(t, "check "+r.Run.Dir, exitFailed, "the run was stopped before it had saved a history")
}
