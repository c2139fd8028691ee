package nemesis

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// processActions returns the actions that pause and kill a node's process. Each is combined with a
// target to make a fault, such as kill-leader. The functions below return a Disruption, whose Begin
// breaks the chosen nodes, and whose End heals them.
func processActions() []action {
	return Processes.assignTo(
		action{name: "pause", traits: histories.Pauses, available: nodesNeeded(1), deposes: true, stopsNodes: true, disrupt: pauseNodes},
		action{name: "kill", traits: killTraits, available: restartsNeeded, deposes: true, stopsNodes: true, disrupt: killNodes},
	)
}

// restartsNeeded returns an error unless a node that was ended can be started again.
func restartsNeeded(s systems.Shape) error {
	if s.WhyUnkillable != "" {
		return errors.New(s.WhyUnkillable)
	}
	return nodesNeeded(1)(s)
}

// killNodes stops nodes without warning, and later restarts them with the data on their disks.
func killNodes(c systems.Cluster, args actionArgs) Disruption {
	d := stopAndRestart(c, args, "killed, to be started again", args.onEachNode(c, killDespiteCancel))
	// A pod may take longer to come back, and may lose its data when it is killed.
	return d.adjustForKubernetes(c, func(comeback systems.Comeback) bool { return comeback.KillWipes })
}

// stopAndRestart returns a disruption that begins by calling stop, and ends when the nodes serve again.
func stopAndRestart(c systems.Cluster, args actionArgs, state string, stop func(context.Context) error) Disruption {
	return Disruption{
		Targets:  args.nodes,
		What:     args.describeAs(state),
		Begin:    stop,
		End:      func(ctx context.Context) error { return RestartNodes(ctx, c, args.nodes) },
		restarts: func() []string { return args.nodes },
	}
}

// killGracePeriod is how long a kill may go on after its context is done. A kill searches all
// processes for the descendants of its node, which can take many seconds on a busy machine.
const killGracePeriod = healTimeout

// killDespiteCancel kills a node, even if the run ends meanwhile. A node that is still dying could
// not be restarted, and the run would fail.
func killDespiteCancel(c systems.Cluster, ctx context.Context, node string) error {
	longer, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(killGracePeriod, cancel) })
	defer stop()
	return c.Kill(longer, node)
}

// pauseNodes suspends nodes and later resumes them, like a long garbage collection or a suspended
// virtual machine. The other nodes notice only if the pause lasts longer than their timeouts.
func pauseNodes(c systems.Cluster, args actionArgs) Disruption {
	return Disruption{Targets: args.nodes, What: args.describeAs("paused"), Begin: args.onEachNode(c, systems.Cluster.Pause), End: args.onEachNode(c, systems.Cluster.Resume)}
}

// onEachNode returns a function for Disruption.Begin or End that calls do for all nodes in
// parallel.
func (args actionArgs) onEachNode(c systems.Cluster, do func(systems.Cluster, context.Context, string) error) func(context.Context) error {
	return func(ctx context.Context) error {
		return forEachNode(args.nodes, func(node string) error { return do(c, ctx, node) })
	}
}

// RestartError reports nodes that were restarted after a fault and did not serve again. It wraps
// ErrLeftBroken.
type RestartError struct {
	Fault string
	Nodes []string
	// Exited is true if one of the nodes has exited by itself. The other nodes may then only lack a
	// quorum. If it is false, the nodes did not serve within Waited.
	Exited bool
	Waited time.Duration
	Err    error
}

func (e *RestartError) Error() string {
	return english.List(e.Nodes) + " did not restart: " + e.Err.Error()
}

func (e *RestartError) Unwrap() []error { return []error{e.Err, ErrLeftBroken} }

// RestartNodes starts nodes and waits until they serve. It starts them in parallel, since each may
// need the others for a quorum. It returns a RestartError if a node exits or the time runs out.
func RestartNodes(ctx context.Context, c systems.Cluster, nodes []string) error {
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
			// Died returns an error once a node has exited by itself. The others may then never get
			// a quorum, so stop waiting for them.
			if c.Died() != nil {
				failed.Exited = true
				giveUp()
			}
			failed.Nodes = append(failed.Nodes, node)
		}
		return err
	})
	if !failed.Exited && !errors.Is(failed.Err, context.DeadlineExceeded) {
		return failed.Err // nil, or an error that the nodes did not cause
	}
	slices.Sort(failed.Nodes)
	failed.Waited = time.Since(begun)
	return &failed
}
