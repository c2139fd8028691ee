package kubernetes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// actOnNode does something to a member. It finishes even if ctx is over, so that its outcome is known.
func (a *Adopted) actOnNode(ctx context.Context, name string, allowed bool, do func(context.Context, *node) error) error {
	n := a.all[name]
	switch {
	case n == nil:
		return fmt.Errorf("no node %q: expected %s", name, systems.Either(a.cluster.Nodes))
	case !allowed:
		return fmt.Errorf("%s: the run was not prepared for this fault", name)
	}
	if err := do(context.WithoutCancel(ctx), n); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}

// Comeback implements systems.HostAbilities.Comeback.
func (a *Adopted) Comeback(node string) systems.Comeback {
	n := a.all[node]
	if n == nil {
		return systems.Comeback{}
	}
	return n.currentPod().describeComeback(n.server)
}

// awaitReady waits until the server runs and has its helpers. It may be restarting after an earlier fault.
func (n *node) awaitReady(ctx context.Context) error {
	var lacks error
	pollUntil(ctx, n.Comeback(n.name).Delay, func() bool {
		lacks = n.checkReady()
		return lacks == nil || n.deathError() != nil
	})
	return cmp.Or(n.deathError(), lacks)
}

// expectEnd notes that a fault ends the container or the pod with an id.
func (n *node) expectEnd(id string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.ends.explained[id] = true
	if n.adoption.Serves != nil && n.fleet.Port(n.name) != 0 {
		n.ends.refusalsLeft = maxStartRefusals
	}
}

// Kill kills the processes of a server, and returns once Kubernetes shows its end. Kubernetes starts it again
// when it sees fit, which may be before Start.
func (a *Adopted) Kill(ctx context.Context, name string) error {
	return a.actOnNode(ctx, name, a.run.Needs.Kills, func(ctx context.Context, n *node) error {
		if err := n.awaitReady(ctx); err != nil {
			return err
		}
		_, process := n.currentHelpers()
		n.expectEnd(process.beside)
		if err := process.Kill(ctx); err != nil {
			return err
		}
		if !pollUntil(ctx, requestTimeout, func() bool { return n.runningContainerID() != process.beside }) {
			return fmt.Errorf("it still runs %v after the kill", requestTimeout)
		}
		return nil
	})
}

// Delete implements systems.HostAbilities.Delete. It is Terminate for a caller that does not care how the server has ended.
func (a *Adopted) Delete(ctx context.Context, name string) error {
	err := a.Terminate(ctx, name)
	if _, wasKilled := errors.AsType[*systems.ShutdownTimeoutError](err); wasKilled {
		return nil
	}
	return err
}

// Terminate implements systems.Hosts. It deletes the pod, as a rolling restart in Kubernetes does. Only then
// does the kubelet run the preStop hook, send the image's stop signal, and keep to terminationGracePeriodSeconds.
func (a *Adopted) Terminate(ctx context.Context, name string) error {
	return a.actOnNode(ctx, name, a.run.Needs.Deletes, func(ctx context.Context, n *node) error {
		if err := n.awaitReady(ctx); err != nil {
			return err
		}
		old := n.currentPod()
		n.expectEnd(old.Metadata.UID)
		began := time.Now()
		if _, err := a.pods.kubectl.runForOutput(ctx, nil, "delete", "pod/"+old.Metadata.Name, "--wait=false"); err != nil {
			return err
		}
		gracePeriod := time.Duration(old.Spec.TerminationGracePeriodSeconds) * time.Second
		var exit *termination // nil if the pod was gone before its status was seen
		ended := pollUntil(ctx, gracePeriod+requestTimeout, func() bool {
			now := n.currentPod()
			if now.gone || now.Metadata.UID != old.Metadata.UID {
				return true
			}
			state := now.statusOf(n.server.Name).State
			exit = state.Terminated
			return now.isDeleted() && state.Running == nil
		})
		if !ended {
			return fmt.Errorf("it still runs %v after the deletion of its pod", gracePeriod+requestTimeout)
		}
		if wasKilledAfterGrace(exit, time.Since(began), gracePeriod) {
			return &systems.ShutdownTimeoutError{Node: name, GracePeriod: gracePeriod}
		}
		return nil
	})
}

// wasKilledAfterGrace reports whether the kubelet had to kill a server whose shutdown took so long. exit may be nil.
func wasKilledAfterGrace(exit *termination, took, gracePeriod time.Duration) bool {
	const killedStatus = 128 + 9
	return took >= gracePeriod && (exit == nil || exit.ExitCode == killedStatus)
}

// Start waits until Kubernetes has started a server again, and the cuts that are in force apply to it. It
// does not wait until it serves.
func (a *Adopted) Start(ctx context.Context, name string) error {
	return a.actOnNode(ctx, name, true, func(_ context.Context, n *node) error {
		return n.awaitReady(ctx)
	})
}

// Pause returns once all threads of a server stand still.
func (a *Adopted) Pause(ctx context.Context, name string) error {
	return a.actOnNode(ctx, name, a.run.Needs.Pauses, func(ctx context.Context, n *node) error {
		if err := n.awaitReady(ctx); err != nil {
			return err
		}
		_, process := n.currentHelpers()
		n.mu.Lock()
		n.paused = &process
		n.mu.Unlock()
		return process.Freeze(ctx)
	})
}

// Resume lets them go on. If a liveness probe has ended the server meanwhile, it waits for the next.
func (a *Adopted) Resume(ctx context.Context, name string) error {
	return a.actOnNode(ctx, name, true, func(ctx context.Context, n *node) error {
		n.mu.Lock()
		by := n.paused
		n.paused = nil
		n.mu.Unlock()
		switch {
		case by == nil || by.Thaw(ctx) == nil:
			return nil
		case n.endsSoon(ctx, by.beside):
			return n.awaitReady(ctx)
		}
		return errors.New("the pause ended early, since the connection to its helper was lost")
	})
}

// ReadFile returns a small file of a server that runs. It needs systems.Adoption.ReadsFiles.
func (a *Adopted) ReadFile(ctx context.Context, name, path string) (content []byte, err error) {
	err = a.actOnNode(ctx, name, true, func(_ context.Context, n *node) error {
		_, process := n.currentHelpers()
		if process.Client == nil {
			return errors.New("a run without faults does not read the files of pods")
		}
		content, err = process.ReadFile(ctx, path)
		return err
	})
	return content, err
}
