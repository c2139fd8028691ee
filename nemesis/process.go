package nemesis

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/english"
	"github.com/stalemate-io/stalemate/systems"
)

func processActions() []action {
	return Processes.assignTo(
		action{name: "pause", traits: histories.Pauses, available: nodesNeeded(1), deposes: true, stopsNodes: true, disrupt: pauseNodes},
		action{name: "kill", traits: killTraits, available: nodesNeeded(1), deposes: true, stopsNodes: true, disrupt: killNodes},
	)
}

// killNodes stops nodes without warning and later restarts them with the data on their disks.
func killNodes(c systems.Cluster, h actionArgs) Disruption {
	d := Disruption{
		Targets:  h.nodes,
		What:     h.describeAs("killed, to be started again"),
		Begin:    h.onEachNode(c, killDespiteCancel),
		End:      func(ctx context.Context) error { return restartNodes(ctx, c, h.nodes) },
		restarts: func() []string { return h.nodes },
	}
	return d.adjustForKubernetes(c, func(comeback systems.Comeback) bool { return comeback.KillWipes })
}

// killGracePeriod is how long a kill goes on after its context has ended. A kill searches all processes for the
// descendants of its node, which can take many seconds on a busy machine.
const killGracePeriod = healTimeout

// killDespiteCancel kills a node, even if the run ends meanwhile. A node that is still dying could not be
// restarted, and the run would fail.
func killDespiteCancel(c systems.Cluster, ctx context.Context, node string) error {
	longer, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(killGracePeriod, cancel) })
	defer stop()
	return c.Kill(longer, node)
}

// pauseNodes suspends nodes and later resumes them, as if nothing had happened in between,
// like a long garbage collection or a suspended virtual machine. The others only notice
// if it lasts longer than their timeouts.
func pauseNodes(c systems.Cluster, h actionArgs) Disruption {
	return Disruption{Targets: h.nodes, What: h.describeAs("paused"), Begin: h.onEachNode(c, systems.Cluster.Pause), End: h.onEachNode(c, systems.Cluster.Resume)}
}

func (h actionArgs) onEachNode(c systems.Cluster, do func(systems.Cluster, context.Context, string) error) func(context.Context) error {
	return func(ctx context.Context) error {
		return forEachNode(h.nodes, func(node string) error { return do(c, ctx, node) })
	}
}

// RestartError reports nodes that were started after a fault and did not serve. It is an
// ErrLeftBroken.
type RestartError struct {
	Fault string
	Nodes []string
	// Exited is true if a node has ended by itself; the others may only lack a quorum.
	// Otherwise they did not serve within Waited.
	Exited bool
	Waited time.Duration
	Err    error
}

func (e *RestartError) Error() string {
	return english.List(e.Nodes) + " did not restart: " + e.Err.Error()
}

func (e *RestartError) Unwrap() []error { return []error{e.Err, ErrLeftBroken} }

// restartNodes starts nodes and waits until they serve. They start at once, since each may need the
// others for a quorum.
func restartNodes(ctx context.Context, c systems.Cluster, nodes []string) error {
	ctx, giveUp := context.WithCancel(ctx)
	defer giveUp()
	var (
		mu     sync.Mutex
		failed RestartError
		begun  = time.Now()
	)
	failed.Err = forEachNode(nodes, func(node string) error {
		err := c.Start(ctx, node)
		if err != nil {
			mu.Lock()
			defer mu.Unlock()
			if r, ok := c.(interface{ Died() error }); ok && r.Died() != nil {
				failed.Exited = true
				giveUp()
			}
			failed.Nodes = append(failed.Nodes, node)
		}
		return err
	})
	if !failed.Exited && !errors.Is(failed.Err, context.DeadlineExceeded) {
		return failed.Err // nil, or no doing of the nodes
	}
	slices.Sort(failed.Nodes)
	failed.Waited = time.Since(begun)
	return &failed
}
