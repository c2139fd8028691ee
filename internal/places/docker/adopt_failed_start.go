package docker

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/moby/moby/api/types/container"

	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/places/local"
)

// A run follows the output of its containers only once the cluster serves, since it does not know
// earlier which of them are members. This file keeps the output if the cluster never gets that far.
// The containers that the run has created are removed afterwards, and their logs with them.

// noteStartedContainers records the containers of a project that the run has started.
func (a *Adopted) noteStartedContainers(p *project) {
	a.started = map[string]container.InspectResponse{}
	for service, containers := range p.own {
		for _, c := range containers {
			if a.undo.wasStartedByRun(c.ID) {
				a.started[a.nameOf(p, service, c)] = c
			}
		}
	}
}

// keepLogsOfFailedStart saves what the containers that the run has started printed. The cause of a
// failure is often in another container than the one that ended. Of the user's other containers,
// it saves only one that failure names as having ended.
func (a *Adopted) keepLogsOfFailedStart(failure error) {
	if a.outputs != nil { // Close completes these
		return
	}
	containers := map[string]container.InspectResponse{}
	maps.Copy(containers, a.started)
	if died, ok := errors.AsType[*local.DiedError](failure); ok && a.all[died.Node] != nil {
		containers[died.Node] = a.lastSeenState(a.all[died.Node])
	}
	ctx, cancel := context.WithTimeout(context.Background(), actTimeout)
	defer cancel()
	since := a.began.Add(-a.engine.maxClockLag)
	background.Each(slices.Collect(maps.Keys(containers)), func(name string) {
		c := containers[name]
		// An error here would only distract from the failure, and not every logging driver keeps a log.
		if output, err := a.engine.followOutput(c.ID, c.Config.Tty, since, a.Log(name), nil, nil); err == nil {
			_ = output.Close(ctx)
		}
	})
}
