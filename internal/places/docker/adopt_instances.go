package docker

import (
	"context"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/sleep"
)

// steadyLooks is how often in a row, a second apart, all instances must be seen to run.
const steadyLooks = 2

// awaitInstances restarts the instances that exit while their project starts, as many do until their store listens.
// If the time runs out, takeContainers reports one that has ended.
func (a *Adopted) awaitInstances(ctx context.Context, p *project) error {
	deadline := time.Now().Add(a.choice.Instances.StartWithin)
	starts := map[string]string{} // by container
	for steady := 0; steady < steadyLooks && len(a.choice.Instances.Names) > 0 && time.Now().Before(deadline); {
		steady++
		for service, containers := range p.own {
			for _, c := range containers {
				isUnchanged := c.State.Running && !c.State.Restarting && c.State.StartedAt == starts[c.ID]
				if isUnchanged || !slices.Contains(a.choice.Instances.Names, a.nameOf(p, service, c)) {
					continue
				}
				steady = 0
				starts[c.ID] = c.State.StartedAt
				if isStopped(c) && a.undo.wasStartedByRun(c.ID) {
					_, _ = a.engine.ensureRunning(ctx, c.ID) // the next look shows whether it runs
				}
			}
		}
		if steady < steadyLooks && !sleep.For(ctx, time.Second) {
			return context.Cause(ctx)
		}
		if err := a.engine.refreshProject(ctx, p); err != nil {
			return err
		}
	}
	return nil
}
