package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/english"
	"github.com/stalemate-io/stalemate/systems"
)

// healTimeout limits how long undoing a disruption may take for each of its nodes, even after the
// run was cancelled.
const healTimeout = 30 * time.Second

// DefaultRestartWithin is the default of Nemesis.RestartWithin.
const DefaultRestartWithin = healTimeout

// assumedSpawnTime is after how long a node that is being restarted is taken to run.
const assumedSpawnTime = 2 * time.Second

// briefLeaderTimeout is how long a leader is looked for during other faults, which last that much longer.
const briefLeaderTimeout = time.Second

// injector begins and ends the faults of one Run, and keeps those that overlap from undoing each
// other.
type injector struct {
	*Nemesis
	start time.Time
	stop  context.CancelFunc
	// clockStoppedFor is how long windows took to begin. A script's clock stands meanwhile, so the times that
	// are stored for windows leave it out.
	clockStoppedFor time.Duration

	// beginLock is full while a fault chooses its targets and begins. That takes time, and waiting for
	// a mutex would stop the clock of testing/synctest.
	beginLock chan struct{}

	mu              sync.Mutex
	unhealed        []*activeFault // not healed yet
	begunCount      int            // faults so far
	failedToRecover bool           // the script has ended with ErrNotRecovered
	errs            []error
}

// activeFault is a fault that has begun.
type activeFault struct {
	Disruption
	step          Step // as it is carried out
	record        histories.Fault
	planningTime  time.Duration // how long it took to choose its targets
	failedToBegin bool          // to begin
	begunAt       time.Time     // when Begin returned
	endedAt       time.Time     // when healing began; guarded by mu, like disturbed
	// healedDuringOtherFault is true if another fault was in force while it was being healed.
	healedDuringOtherFault bool
	// failedToHeal is valid once the function that end returns has run.
	failedToHeal bool
	// isPartOfOther is true if another fault has brought it about, whose step repeats both.
	isPartOfOther bool
	healed        chan struct{} // closed when it is no longer live
}

var errRunEnded = errors.New("the run ended before it")

// beginStep begins a step of a script. event is the node at which its cue occurred, if it has one.
func (p *injector) beginStep(ctx context.Context, step Step, event string) (*activeFault, error) {
	p.beginLock <- struct{}{}
	defer func() { <-p.beginLock }()
	f, err := p.planStep(ctx, step, event)
	if err == nil {
		p.injectFault(ctx, f)
		if f.failedToBegin {
			p.stop()
		}
	}
	return f, err
}

// planStep chooses the targets of a step.
func (p *injector) planStep(ctx context.Context, step Step, event string) (_ *activeFault, err error) {
	defer func() {
		if ctx.Err() != nil {
			err = errRunEnded
		}
	}()
	started := time.Now()
	a := aim{rng: p.Rand, amount: cmp.Or(step.amount, step.fault.action.amount), event: event, keyLeaders: p.KeyLeaders, key: step.fault.key}
	var overlaps bool
	if a.spared, overlaps, err = p.unavailableNodes(step.fault.action, event); err != nil || ctx.Err() != nil {
		return nil, err
	}
	leaderName := p.Elections.lastLeader()
	a.leader = func(ctx context.Context) (_ string, err error) {
		// An event cannot wait for an answer, and a broken cluster may have none.
		if leaderName == "" || (event == "" && (!overlaps || step.fault.PlainTarget() == AtLeader)) {
			if overlaps {
				var cancel context.CancelFunc
				ctx, cancel = context.WithTimeout(ctx, briefLeaderTimeout)
				defer cancel()
			}
			leaderName, err = leader(ctx, p.Cluster)
		}
		return leaderName, err
	}
	if a.nodes, err = resolveNodes(ctx, p.Cluster, step.nodes, a.leader); err == nil {
		err = cmp.Or(step.fault.checkCount(len(a.nodes), systems.ShapeOf(p.Cluster)), step.fault.checkNamedNodes(p.Cluster, a.nodes))
	}
	if err != nil {
		return nil, err
	}
	d, err := step.fault.plan(ctx, p.Cluster, a)
	if err != nil {
		return nil, err
	}
	step.amount = cmp.Or(d.amount, a.amount)
	if step.event == nil && step.fault.takes != nil {
		step.nodes = relativeNames(leaderAndFollowers(p.Cluster), d.Targets, leaderName)
	}
	step.description = d.What
	d.Deposes = d.Deposes || (d.DeposesKeys && p.anyLeadsKey(d.Targets))
	return &activeFault{Disruption: d, step: step, record: d.recorded(step.fault), planningTime: time.Since(started), healed: make(chan struct{})}, nil
}

// knownLeader returns the last leader, even if it leads no more.
func (p *injector) knownLeader(ctx context.Context) (string, error) {
	if node := p.Elections.lastLeader(); node != "" {
		return node, nil
	}
	return leader(ctx, p.Cluster)
}

// unavailableNodes returns the nodes that an action cannot hit now: those that it has hit already, and if it
// stops nodes, those that do not run.
func (p *injector) unavailableNodes(a action, event string) (nodes []string, overlaps bool, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, f := range p.unhealed {
		other := f.step.fault.action
		if a.exclusive || other.exclusive {
			return nil, true, fmt.Errorf("it cannot begin while %s is in force", f.record.Name)
		}
		isRunningAgain := !f.endedAt.IsZero() && (slices.Contains(f.Targets, event) || time.Since(f.endedAt) >= assumedSpawnTime)
		if !isRunningAgain && (a.name == other.name || (a.stopsNodes && other.stopsNodes)) {
			nodes = append(nodes, f.Targets...)
		}
	}
	return nodes, len(p.unhealed) > 0, nil
}

func (p *injector) injectFault(ctx context.Context, f *activeFault) {
	if p.Script == nil { // a script keeps its times, since it is as late when it is played again
		f.step.at = time.Since(p.start) - p.clockStoppedFor - f.planningTime
		defer func() { p.clockStoppedFor = f.begunAt.Sub(p.start) - f.step.at }()
	}
	if f.rolls {
		p.runRollingRestart(ctx, f)
		f.begunAt = time.Now()
		return
	}
	if p.BeforeFault != nil && f.step.event == nil {
		inForce := p.BeforeFault(ctx, f.record, f.healed)
		defer inForce()
	}
	err := f.record.Begin(p.Note, func() error {
		p.mu.Lock()
		for _, other := range p.unhealed {
			other.healedDuringOtherFault = true
		}
		p.unhealed = append(p.unhealed, f)
		p.begunCount++
		p.notifyWatcher()
		p.mu.Unlock()
		return f.Begin(ctx)
	})
	f.begunAt = time.Now()
	f.failedToBegin = err != nil
	p.recordError(f.record.Name, err)
}

// endFault ends a fault, and returns the function that heals it.
func (p *injector) endFault(ctx context.Context, f *activeFault) (heal func()) {
	if f.rolls {
		p.endRollingRestart(f)
		return func() {}
	}
	if f.NoEffect != nil && !f.failedToBegin {
		f.record.NoEffect = f.NoEffect()
	}
	if f.losses != nil {
		f.record.Disks = f.losses()
	}
	p.reportShutdownTimeouts(f)
	if leak := f.links.leak(); leak != "" {
		f.record.NoEffect = leak
		f.record.Leaked = true
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	f.endedAt = time.Now()
	f.healedDuringOtherFault = len(p.disruptionsInForce()) > 0
	if p.Script == nil || f.step.length == 0 {
		f.step.length = max(1, f.endedAt.Sub(f.begunAt))
	}
	if p.Played != nil && !f.isPartOfOther {
		p.Played(f.step)
	}
	if f.restarts != nil && len(f.restarts()) > 0 {
		f.What = actionArgs{nodes: f.restarts(), subject: english.List(f.restarts())}.describeAs("being restarted")
		p.notifyWatcher()
	}
	return func() {
		if f.step.fault.action.expiresLeases {
			defer p.killLeaderAfter(ctx, f)
		}
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), p.healingTimeout(f.Disruption))
		defer cancel()
		err := f.record.End(p.Note, func() error { return p.undoFault(ctx, f) })
		f.failedToHeal = err != nil
		p.recordError(f.record.Name, err)
		p.mu.Lock()
		defer p.mu.Unlock()
		p.unhealed = slices.DeleteFunc(p.unhealed, func(other *activeFault) bool { return other == f })
		close(f.healed)
		if err == nil {
			p.notifyWatcher()
		}
	}
}

// healingTimeout returns how long ending a disruption may take.
func (p *injector) healingTimeout(d Disruption) time.Duration {
	nodes := time.Duration(max(1, len(d.Targets)))
	if d.restarts == nil || p.RestartWithin == 0 {
		return cmp.Or(d.Healing, healTimeout*nodes)
	}
	// Healing may have room for more than the restarts, such as for the back-off of Kubernetes.
	return max(0, d.Healing-healTimeout*nodes) + p.RestartWithin*nodes
}

func (p *injector) undoFault(ctx context.Context, f *activeFault) error {
	if f.links != nil && !f.step.fault.action.exclusive {
		p.mu.Lock()
		defer p.mu.Unlock()
		return f.links.healBeside(p.Cluster.Links(), p.disruptionsInForce())
	}
	err := f.End(ctx)
	p.mu.Lock()
	defer p.mu.Unlock()
	if down, ok := errors.AsType[*RestartError](err); ok && !down.Exited && f.healedDuringOtherFault {
		return nil // it runs, and other faults may be why it does not serve
	}
	return err
}

// disruptionsInForce and watch must be called with mu held.
func (p *injector) disruptionsInForce() (all []Disruption) {
	for _, f := range p.unhealed {
		if f.endedAt.IsZero() {
			all = append(all, f.Disruption)
		}
	}
	return all
}

func (p *injector) notifyWatcher() {
	var what []string
	for _, f := range p.unhealed {
		what = append(what, f.What)
	}
	if p.Watch != nil {
		p.Watch(strings.Join(what, "; "))
	}
}

// recordError keeps the error of a fault, unless it is nil.
func (p *injector) recordError(fault string, err error) {
	if err == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if down, ok := errors.AsType[*RestartError](err); ok {
		down.Fault = fault
	}
	p.errs = append(p.errs, fmt.Errorf("%s: %w", fault, err))
	if errors.Is(err, ErrLeftBroken) {
		p.stop()
	}
}
