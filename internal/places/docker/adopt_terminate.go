package docker

import (
	"context"
	"fmt"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// killedStatus is the exit status of a process that SIGKILL has ended.
const killedStatus = 128 + 9

// Terminate stops a container as docker stop does: the engine sends the container's stop signal to its first
// process, and applies no restart policy afterwards. The container's helper and links keep working until it has
// exited, since a node needs them to hand over its work.
func (a *Adopted) Terminate(ctx context.Context, node string) error {
	if err := a.Killable(); err != nil {
		return err
	}
	c, err := a.memberNamed(node)
	if err != nil {
		return err
	}
	if err := a.undo.noteStopping(c.id); err != nil {
		return err
	}
	a.mu.Lock()
	c.down = true
	a.mu.Unlock()

	gracePeriod := gracePeriodOf(a.lastSeenState(c))
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), gracePeriod+actTimeout)
	defer cancel()
	began := time.Now()
	err = a.fleet.ShutDown(node, func() error { return a.engine.stop(ctx, c.id, gracePeriod) })
	if err != nil {
		return fmt.Errorf("%s: %w", node, err)
	}
	if time.Since(began) < gracePeriod {
		return nil
	}
	stopped, err := a.engine.inspectContainer(ctx, c.id)
	if err != nil {
		return fmt.Errorf("%s: %w", node, err)
	}
	if stopped.State.ExitCode == killedStatus {
		return &systems.ShutdownTimeoutError{Node: node, GracePeriod: gracePeriod}
	}
	return nil
}

// gracePeriodOf returns the stop_grace_period or --stop-timeout of a container, if it has a finite one.
func gracePeriodOf(c container.InspectResponse) time.Duration {
	if c.Config == nil || c.Config.StopTimeout == nil || *c.Config.StopTimeout < 0 {
		return systems.DefaultGracePeriod
	}
	return time.Duration(*c.Config.StopTimeout) * time.Second
}

// stop returns when a container has exited, or was killed at the end of the grace period.
func (e *Engine) stop(ctx context.Context, id string, gracePeriod time.Duration) error {
	seconds := int(gracePeriod / time.Second)
	_, err := e.api.ContainerStop(ctx, id, client.ContainerStopOptions{Timeout: &seconds})
	return err
}

// finishStop waits for the end of a container that a killed run had told to stop. Such a container may still be
// running. It would then look healthy, and exit for good a moment later.
func (e *Engine) finishStop(ctx context.Context, id string) error {
	c, err := e.inspectContainer(ctx, id)
	if err != nil || !c.State.Running {
		return err
	}
	return e.stop(ctx, id, gracePeriodOf(c))
}
