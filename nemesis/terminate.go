package nemesis

import (
	"context"
	"errors"
	"sync"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Terminate is the name of the action that shuts nodes down with SIGTERM, and starts them again. An
// action is combined with a target to make a fault, such as terminate-leader.
//
// The action lacks the trait histories.Kills, which would tell the checker that the node stops at
// once. A node goes on serving while it shuts down. The history records one event when the signal
// is about to be sent, and another when the node has exited. Only then is the fault in force.
const Terminate = "terminate"

func terminateAction() action {
	return action{
		name: Terminate, family: Processes, traits: histories.Restarts,
		onRequest: true, available: signalsNeeded, deposes: true, stopsNodes: true, disrupt: terminateNodes,
	}
}

// signalsNeeded returns an error unless the cluster's nodes can be sent SIGTERM.
func signalsNeeded(s systems.Shape) error {
	if err := restartsNeeded(s); err != nil {
		return err
	}
	if !s.Terminable {
		return errors.New("SIGTERM needs processes, containers, pods or hosts, or a Go test with the seeded runtime")
	}
	return nil
}

// terminateNodes returns the disruption for Terminate. A node that does not exit within its grace
// period is killed. That is reported, but is no error of the fault.
func terminateNodes(c systems.Cluster, args actionArgs) Disruption {
	var (
		mu       sync.Mutex
		timeouts []*systems.ShutdownTimeoutError
	)
	terminateNode := func(ctx context.Context, node string) error {
		// A shutdown cannot be taken back, so it goes on if the run ends. The node's grace period
		// limits it.
		err := c.Abilities().Terminate(context.WithoutCancel(ctx), node)
		if timeout, ok := errors.AsType[*systems.ShutdownTimeoutError](err); ok {
			mu.Lock()
			defer mu.Unlock()
			timeouts = append(timeouts, timeout)
			return nil
		}
		if err != nil {
			return errors.Join(err, ErrLeftBroken)
		}
		return nil
	}
	d := stopAndRestart(c, args, "shut down with SIGTERM, to be started again", func(ctx context.Context) error {
		if c.Abilities().Terminate == nil {
			return errors.ErrUnsupported
		}
		return forEachNode(args.nodes, func(node string) error { return terminateNode(ctx, node) })
	})
	d.shutdownTimeouts = func() []*systems.ShutdownTimeoutError { return timeouts }
	// Kubernetes shuts a server down by deleting its pod. So the server loses its data if a
	// deletion wipes it.
	return d.adjustForKubernetes(c, func(comeback systems.Comeback) bool { return comeback.DeleteWipes })
}

// reportShutdownTimeouts notes which targets of a fault ignored SIGTERM and had to be killed. It
// adds that to the fault's description in the history, and calls Nemesis.ShutdownTimedOut.
func (p *injector) reportShutdownTimeouts(f *activeFault) {
	if f.shutdownTimeouts == nil {
		return
	}
	for _, timeout := range f.shutdownTimeouts() {
		f.record.What += "; " + timeout.Error()
		if p.ShutdownTimedOut != nil {
			p.ShutdownTimedOut(f.record.Name, timeout)
		}
	}
}
