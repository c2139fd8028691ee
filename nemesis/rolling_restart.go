package nemesis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// This file implements the faults rolling-restart and rolling-upgrade, which restart one node after
// another as an operator would, and wait for each to catch up. The methods of injector, which runs
// the faults of one Nemesis.Run, do the work.
//
// Each is one line of a fault script, but the history records a separate fault for each node. The
// checker and the clients assume that the targets of a fault are out of service, and here all nodes
// but one serve at any time.

// RollingRestart is the name of the fault that terminates and restarts each node in turn.
const RollingRestart = "rolling-restart"

const (
	// inSyncTimeout is how long a restarted node may take to catch up, unless Nemesis.RestartWithin
	// is longer. The wait before the first restart has the same limit for all nodes together.
	inSyncTimeout      = time.Minute
	inSyncPollInterval = 200 * time.Millisecond
	// firstWriteTimeout is how long a rolling restart waits for a write after each node. Some
	// workloads have none.
	firstWriteTimeout = 10 * time.Second
	// restBetweenNodes gives the run time to notice what a restart has changed. A process can be
	// back within milliseconds, and would then still be taken for the leader.
	restBetweenNodes = time.Second
	// leaderLookupTimeout is how long a rolling restart looks for the leader. Some systems cannot
	// report one.
	leaderLookupTimeout = 3 * time.Second
)

// RollingRestartResult says how far a rolling restart has come.
type RollingRestartResult struct {
	// Restarted is how many nodes were restarted and have caught up, and Nodes how many there are.
	Restarted, Nodes int
	// NotInSync says which node did not catch up, if that stopped the rolling restart. If it is nil
	// and nodes are left, the run ended first.
	NotInSync error
}

// IsComplete reports whether every node was restarted.
func (r RollingRestartResult) IsComplete() bool { return r.Restarted == r.Nodes }

// Err says why the rolling restart is not complete, or returns nil.
func (r RollingRestartResult) Err() error {
	switch {
	case r.IsComplete():
		return nil
	case r.NotInSync != nil:
		return fmt.Errorf("it was stopped after %d of %d nodes, since %w", r.Restarted, r.Nodes, r.NotInSync)
	}
	return fmt.Errorf("the run ended after %d of %d nodes; use a longer --time", r.Restarted, r.Nodes)
}

func rollingRestart() Fault {
	return rollingFault(RollingRestart, terminateAction(), rollingWords{"shut down with SIGTERM and restarted, one after another", "shut down with SIGTERM", "a rolling restart"})
}

func rollingUpgrade() Fault {
	return rollingFault("rolling-upgrade", upgradeAction(), rollingWords{"restarted in turn, in the other version", "restarted in the other version", "a rolling upgrade"})
}

// rollingWords describe a rolling fault: what happens to all nodes and to one node, and what the whole is called.
type rollingWords struct{ allNodes, oneNode, whole string }

// rollingFault returns the fault that applies an action to one node after another.
func rollingFault(name string, each action, words rollingWords) Fault {
	each.exclusive = true
	each.isRollingRestart = true
	f := Fault{name: name, action: each, available: each.available}
	f.plan = func(ctx context.Context, c systems.Cluster, a aim) (Disruption, error) {
		ctx, cancel := context.WithTimeout(ctx, leaderLookupTimeout)
		defer cancel()
		leader, _ := a.leader(ctx) // without one, any node may come last
		return planRolling(c, f, restartOrder(c, leader), words), nil
	}
	return f
}

// Rolls reports whether the fault is RollingRestart or rolling-upgrade, which last as long as the cluster needs.
func (f Fault) Rolls() bool { return f.action.isRollingRestart }

// planRolling returns a disruption that has a stage for each node. A Nemesis does not call its Begin,
// but runRollingRestart, so that the history records the stages.
func planRolling(c systems.Cluster, f Fault, nodes []string, words rollingWords) Disruption {
	whole := Disruption{
		Targets: nodes,
		What:    actionArgs{nodes: nodes, subject: english.List(nodes)}.describeAs(words.allNodes),
		End:     func(context.Context) error { return nil },
		rolls:   true,
	}
	for i, node := range nodes {
		stage := f.action.disrupt(c, actionArgs{nodes: []string{node}, subject: node})
		stage.What = fmt.Sprintf("%s is %s, as node %d of %d in %s", node, words.oneNode, i+1, len(nodes), words.whole)
		whole.stages = append(whole.stages, stage)
	}
	var incomplete error
	whole.Begin = func(ctx context.Context) error {
		unrecorded := &Nemesis{Cluster: c, Note: func(histories.Event) {}, Rolled: func(r RollingRestartResult) { incomplete = r.Err() }}
		p := &injector{Nemesis: unrecorded, start: time.Now(), stop: func() {}}
		p.runRollingRestart(ctx, &activeFault{Disruption: whole, step: Step{fault: f}})
		return errors.Join(p.errs...)
	}
	whole.NoEffect = func() string {
		if incomplete == nil {
			return ""
		}
		return incomplete.Error()
	}
	return whole
}

// restartOrder returns the order in which operators restart nodes: controllers after the other
// nodes, and the leader last, so that it changes only once.
func restartOrder(c systems.Cluster, leader string) []string {
	controllers := systems.NodesOf(c, systems.Controller)
	rank := func(node string) int {
		switch {
		case node == leader:
			return 2
		case slices.Contains(controllers, node):
			return 1
		}
		return 0
	}
	nodes := slices.Clone(c.Nodes())
	slices.SortStableFunc(nodes, func(a, b string) int { return rank(a) - rank(b) })
	return nodes
}

// runRollingRestart restarts the nodes in order. whole is the rolling restart as one fault, with
// all nodes as its targets. It stops early if a node does not catch up, since restarting the next
// one could then make data unavailable.
//
// injectFault calls it in place of Begin, so the script's clock stands still meanwhile, and no
// other fault begins.
func (p *injector) runRollingRestart(ctx context.Context, whole *activeFault) {
	result := RollingRestartResult{Nodes: len(whole.Targets)}
	// An earlier fault may have left a node behind.
	result.NotInSync = p.awaitInSync(ctx, whole.Targets)
	for _, stage := range whole.stages {
		if result.NotInSync != nil || ctx.Err() != nil {
			break
		}
		restart := &activeFault{Disruption: stage, step: whole.step, record: stage.recorded(whole.step.fault), isPartOfOther: true, healed: make(chan struct{})}
		p.injectFault(ctx, restart)
		heal := p.endFault(ctx, restart)
		heal() // starts the node again
		if restart.failedToBegin || restart.failedToHeal {
			whole.failedToBegin = true // the restart's own error is already recorded
			return
		}
		sleepUntil(ctx, time.Now().Add(restBetweenNodes))
		if p.AwaitVictims != nil { // the caller's own wait for the node to come back
			p.AwaitVictims(ctx, restart.record)
		}
		result.NotInSync = p.awaitInSync(ctx, stage.Targets)
		p.awaitFirstWrite(ctx)
		if result.NotInSync == nil && ctx.Err() == nil {
			result.Restarted++
		}
	}
	if !result.IsComplete() {
		p.reportMissedStep(whole.step, result.Err())
	}
	if p.Rolled != nil {
		p.Rolled(result)
	}
}

// endRollingRestart saves the rolling restart as one step for replay. Its individual restarts are
// healed already.
func (p *injector) endRollingRestart(whole *activeFault) {
	p.mu.Lock()
	defer p.mu.Unlock()
	whole.step.length = 0 // the cluster decides how long it takes
	if p.Played != nil {
		p.Played(whole.step)
	}
}

// awaitInSync waits until the nodes have caught up, and returns an error if that takes too long.
// All nodes share one deadline. It returns nil if the run ends first, or if the system cannot tell.
func (p *injector) awaitInSync(ctx context.Context, nodes []string) error {
	inSync := p.Cluster.Abilities().InSync
	if inSync == nil {
		return nil
	}
	limit := max(inSyncTimeout, p.RestartWithin)
	if p.AwaitingSync != nil {
		done := p.AwaitingSync(nodes, limit)
		defer done()
	}
	deadline := time.Now().Add(limit)
	for _, node := range nodes {
		for notInSync := inSync(ctx, node); notInSync != nil; notInSync = inSync(ctx, node) {
			if !sleepUntil(ctx, time.Now().Add(inSyncPollInterval)) {
				return nil
			}
			if time.Now().After(deadline) {
				return fmt.Errorf("%s did not catch up within %v: %w", node, limit, notInSync)
			}
		}
	}
	return nil
}

// awaitFirstWrite waits until the cluster has acknowledged a write again.
func (p *injector) awaitFirstWrite(ctx context.Context) {
	if p.Writes == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, firstWriteTimeout)
	defer cancel()
	p.Writes.AwaitWrite(ctx, untilAcknowledged)
}
