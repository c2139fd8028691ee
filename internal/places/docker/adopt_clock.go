package docker

import (
	"context"
	"slices"
	"time"

	"github.com/moby/moby/client"

	"github.com/stalemate-io/stalemate/internal/machine/nodeclock"
	"github.com/stalemate-io/stalemate/internal/systems/clock"
)

// measureClock begins to measure the clock that stamps the lines of instances. No other result depends on that clock.
func (a *Adopted) measureClock(ctx context.Context) (err error) {
	if len(a.choice.Instances.Names) == 0 {
		return nil
	}
	source := a.fleet.ReadClock
	if _, err := source(ctx); err != nil { // a run without faults of links can do without helpers
		source = a.engine.readClock
	}
	if a.clockOffset, err = nodeclock.Start(ctx, a.dir, source); err != nil {
		return err
	}
	return a.clockOffset.Err()
}

// readClock asks the engine for its wall clock. A helper responds much faster, and so gives a smaller error.
func (e *Engine) readClock(ctx context.Context) (clock.Moment, error) {
	info, err := e.api.Info(ctx, client.InfoOptions{})
	if err != nil {
		return clock.Moment{}, err
	}
	showed, err := time.Parse(time.RFC3339Nano, info.Info.SystemTime)
	return clock.Moment{Wall: showed}, err
}

// clockWarnings says if the engine's stamps limit what an election can show.
func (a *Adopted) clockWarnings() []string {
	if !slices.ContainsFunc(a.outputs, func(o *logCopier) bool { return o.instance.HasWholeSeconds() }) {
		return nil
	}
	return []string{"an overlap of less than a second may be missed: the engine stamps log lines in whole seconds, so they were dated by polling. " +
		"Podman 5.8 or newer, and Docker, give exact times"}
}
