package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// This file takes one fault through its life:
//
//  1. planStep chooses the nodes, which gives an activeFault.
//  2. injectFault records its start in the history, and puts it in force.
//  3. endFault marks it as ended, and returns a function that heals it.
//
// A fault is "in force" from 2 to 3, and "unhealed" until that function has returned, which may
// take as long as a restart. The callers decide when each stage happens: runScript for a script,
// and playWindows for faults at random times, which are called windows.
//
// Every fault is also saved as a Step, which is one line of a script, such as "at 3s for 5s
// kill-leader". The callback Nemesis.Played receives these steps, so that a run with random faults
// can be replayed as a script. That is why the stages write the real nodes, start and length into
// activeFault.step.

// healTimeout limits how long healing a fault may take for each of its nodes. Healing goes on even
// after the run was cancelled.
const healTimeout = 30 * time.Second

// DefaultRestartWithin is the default of Nemesis.RestartWithin.
const DefaultRestartWithin = healTimeout

// assumedSpawnTime is how long after the start of its restart a node's process is assumed to exist,
// so that another fault can hit it.
const assumedSpawnTime = 2 * time.Second

// briefLeaderTimeout limits the search for the leader while other faults are active, since the
// search prolongs them.
const briefLeaderTimeout = time.Second

// injector begins and ends the faults of one Run, and keeps overlapping faults from undoing each
// other.
type injector struct {
	*Nemesis
	start time.Time
	stop  context.CancelFunc // ends Run early, so that no further fault begins
	// clockStoppedFor converts the real start times of windows into times for a replay. A script's
	// clock stands still while a fault is being injected. For example, if the first window starts
	// at 3 s and takes 0.5 s to inject, then a second window at 10 s must be saved as "at 9.5s".
	// clockStoppedFor is the sum of these delays so far, here 0.5 s.
	clockStoppedFor time.Duration

	// beginLock is held while a fault chooses its targets and begins. It is a channel because that
	// takes time, and waiting for a mutex would stop the clock of testing/synctest.
	beginLock chan struct{}
	// lastEvent tells whether the fault of the last line with an event has begun. It is nil once that has been awaited.
	// Only runScript's goroutine uses the field.
	lastEvent chan bool
	// killedTerm counts the leaders up to the last one that was killed. It is reset when the cluster has recovered, since a
	// run may not notice that the same node was elected again.
	killedTerm atomic.Int64

	mu              sync.Mutex
	unhealed        []*activeFault
	begunCount      int  // faults that have begun so far
	failedToRecover bool // the script has ended with ErrNotRecovered
	errs            []error
	lastWaiting     map[string]chan struct{} // see beginOnceRunning
}

// activeFault is a fault whose targets have been chosen, from then until it is healed. The embedded
// Disruption has these nodes (Targets), and the functions that break them (Begin) and heal them
// (End).
type activeFault struct {
	Disruption
	// step is the line of a script that would repeat the fault, with the nodes and the length that
	// it really had.
	step Step
	// record is what the history says about the fault.
	record        histories.Fault
	planningTime  time.Duration // how long it took to choose its targets
	failedToBegin bool
	begunAt       time.Time // when Begin returned
	endedAt       time.Time // when healing began, or zero; guarded by injector.mu
	// healedDuringOtherFault is true if another fault was in force while this one was being healed.
	// undoFault then excuses a restarted node that does not serve yet. endFault sets the field when
	// healing begins, and injectFault sets it if another fault begins later. It is guarded by
	// injector.mu.
	healedDuringOtherFault bool
	// failedToHeal is valid once the function that endFault returns has run.
	failedToHeal bool
	// isPartOfOther is true if this is one stage of a larger fault, such as a rolling restart. Only
	// the larger fault is saved for replay.
	isPartOfOther bool
	healed        chan struct{} // closed when healing has finished
}

var errRunEnded = errors.New("the run ended before it")

// nodesStoppedError says that other faults have stopped all the nodes that a step names, or the leader at which it aims.
type nodesStoppedError struct{ nodes []string }

func (*nodesStoppedError) Error() string { return errNoTarget.Error() }

// beginStep plans a step and injects its fault. If the step waited for an event, eventNode is the
// node at which that occurred, and otherwise "". An error means that nothing was injected. If the
// injection itself fails, beginStep stops the run, and the caller must still end the fault.
func (p *injector) beginStep(ctx context.Context, step Step, eventNode string) (*activeFault, error) {
	p.beginLock <- struct{}{}
	defer func() { <-p.beginLock }()
	f, err := p.planStep(ctx, step, eventNode)
	if err == nil {
		p.injectFault(ctx, f)
		if f.failedToBegin {
			p.stop()
		}
	}
	return f, err
}

// planStep chooses the nodes for a step's fault, without changing the cluster. It returns
// errRunEnded if ctx is done.
func (p *injector) planStep(ctx context.Context, step Step, eventNode string) (_ *activeFault, err error) {
	defer func() {
		if ctx.Err() != nil {
			err = errRunEnded
		}
	}()
	started := time.Now()
	unavailable, overlaps, err := p.unavailableNodes(step.fault.action, eventNode)
	if err != nil || ctx.Err() != nil {
		return nil, err
	}
	// An aim has the inputs from which a fault chooses its nodes.
	a := aim{
		rng: p.Rand, amount: cmp.Or(step.amount, step.fault.action.amount), event: eventNode,
		spared: unavailable, keyLeaders: p.KeyLeaders, key: step.fault.key,
	}

	// Many faults need to know the leader, if only to choose a follower. They call a.leader, which
	// normally queries the cluster. That takes time, so it returns the last known leader, if there
	// is one, in two cases:
	//   - An event has triggered the fault, which must then begin at once.
	//   - Another fault is unhealed, so the cluster may have no leader to report. A fault that is
	//     aimed at the leader still queries the cluster, but only briefly.
	isTriggered := eventNode != ""
	hitsLeader := step.fault.PlainTarget() == AtLeader
	prefersKnownLeader := isTriggered || (overlaps && !hitsLeader)
	leaderName := p.Elections.lastLeader()
	a.leader = func(ctx context.Context) (_ string, err error) {
		if prefersKnownLeader && leaderName != "" {
			return leaderName, nil
		}
		if overlaps {
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, briefLeaderTimeout)
			defer cancel()
		}
		leaderName, err = leader(ctx, p.Cluster)
		return leaderName, err
	}

	// Resolve any nodes that the script names, and let the fault choose its targets.
	if a.nodes, err = step.resolveNamedNodes(ctx, p.Cluster, a.leader); err != nil {
		return nil, err
	}
	if _, ok := step.CrashPoint(); ok && a.nodes == nil && step.fault.PlainTarget() == AtNode && slices.Contains(unavailable, eventNode) {
		return nil, errNoTarget // any other node is not at the point
	}
	d, err := step.fault.plan(ctx, p.Cluster, a)
	meant := a.nodes
	if step.fault.target == AtLeader {
		meant = []string{leaderName}
	}
	if errors.Is(err, errNoTarget) && step.fault.action.stopsNodes && meant != nil && len(without(meant, unavailable...)) == 0 {
		return nil, &nodesStoppedError{meant}
	}
	if err != nil {
		return nil, err
	}
	// Some faults depose a leader only if their node happens to lead a key, such as a partition.
	d.Deposes = d.Deposes || (d.DeposesKeys && p.anyLeadsKey(d.Targets))

	// Write the choices into the step, so that a replay repeats them. The nodes get names such as
	// follower-1, since a replay may elect another leader. A step that has waited keeps its nodes as
	// they were written.
	step.amount = cmp.Or(d.amount, a.amount)
	acceptsNodeNames := step.fault.takes != nil
	if step.event == nil && step.resolvedNodes == nil && acceptsNodeNames {
		step.nodes = relativeNames(leaderAndFollowers(p.Cluster), d.Targets, leaderName)
	}
	step.description = d.What
	record := d.recorded(step.fault)
	record.Deposes = record.Deposes && !p.ExpectsNoFailover
	return &activeFault{Disruption: d, step: step, record: record, planningTime: time.Since(started), healed: make(chan struct{})}, nil
}

// knownLeader returns the last leader that was seen, even if it no longer leads. It queries the
// cluster only if none was seen.
func (p *injector) knownLeader(ctx context.Context) (string, error) {
	if node := p.Elections.lastLeader(); node != "" {
		return node, nil
	}
	return leader(ctx, p.Cluster)
}

// unavailableNodes returns the nodes that the action a cannot hit now, because an unhealed fault
// already has the same effect on them. For example, a killed node cannot be paused. The result
// overlaps is true if any fault is unhealed.
//
// An exclusive action must not overlap with any other. So it is an error if a fault is unhealed,
// and either its action or a is exclusive.
func (p *injector) unavailableNodes(a action, eventNode string) (nodes []string, overlaps bool, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, f := range p.unhealed {
		other := f.step.fault.action
		if a.exclusive || other.exclusive {
			return nil, true, fmt.Errorf("it cannot begin while %s is in force", f.record.Name)
		}
		// A killed node stays unhealed until it serves again, but its new process can be hit before
		// that. We take the process to exist if one of the fault's nodes has caused the event that
		// triggered this step, or if assumedSpawnTime has passed.
		isHealing := !f.endedAt.IsZero()
		isRunningAgain := isHealing && (slices.Contains(f.Targets, eventNode) || time.Since(f.endedAt) >= assumedSpawnTime)
		hasSameEffect := a.name == other.name || (a.stopsNodes && other.stopsNodes)
		if hasSameEffect && !isRunningAgain {
			nodes = append(nodes, f.Targets...)
		}
	}
	return nodes, len(p.unhealed) > 0, nil
}

// injectFault records the start of a fault in the history, and puts the fault in force. It sets
// f.failedToBegin if that fails.
func (p *injector) injectFault(ctx context.Context, f *activeFault) {
	// For a window, compute the time at which a replay must begin it, and afterwards add the time
	// that planning and injecting took to clockStoppedFor. A script's step already has its time.
	if p.Script == nil {
		f.step.at = time.Since(p.start) - p.clockStoppedFor - f.planningTime
		defer func() { p.clockStoppedFor = f.begunAt.Sub(p.start) - f.step.at }()
	}
	if p.Injecting != nil {
		p.Injecting(f.step.fault)
	}
	if f.rolls { // a rolling restart injects and heals one fault for each node
		p.runRollingRestart(ctx, f)
		f.begunAt = time.Now()
		return
	}
	// Skip the caller's hook if an event has triggered the fault, which must then begin at once.
	if p.BeforeFault != nil && f.step.event == nil {
		inForce := p.BeforeFault(ctx, f.record, f.healed)
		defer inForce()
	}
	// record.Begin calls the function, and writes the fault's start into the history through
	// p.Note.
	err := f.record.Begin(p.Note, func() error {
		p.mu.Lock()
		for _, other := range p.unhealed {
			other.healedDuringOtherFault = true // endFault overwrites this if other is still in force
		}
		p.unhealed = append(p.unhealed, f)
		p.begunCount++
		p.notifyWatcher()
		p.mu.Unlock()
		return f.Begin(ctx)
	})
	if f.record.Traits.Any(histories.Kills) && slices.Contains(f.Targets, p.Elections.lastLeader()) {
		p.killedTerm.Store(int64(len(p.Elections.Leaders())))
	}
	f.begunAt = time.Now()
	f.failedToBegin = err != nil
	p.recordError(f.record.Name, err)
}

// endFault marks a fault as ended, and notes whether it had any effect. It returns the function
// that heals the fault, which the caller must run. That may take long, so a script runs it in the
// background.
func (p *injector) endFault(ctx context.Context, f *activeFault) (heal func()) {
	if f.rolls {
		p.endRollingRestart(f)
		return func() {}
	}
	p.recordEffects(f)
	p.mu.Lock()
	defer p.mu.Unlock()
	f.endedAt = time.Now()
	f.healedDuringOtherFault = len(p.disruptionsInForce()) > 0
	// Save the real length, unless a script has fixed it. Avoid 0, which means "until the end of
	// the run".
	if p.Script == nil || f.step.length == 0 {
		f.step.length = max(time.Nanosecond, f.endedAt.Sub(f.begunAt))
	}
	if p.Played != nil && !f.isPartOfOther {
		p.Played(f.step)
	}
	// While nodes restart, the progress display says so instead of describing the fault.
	if f.restarts != nil && len(f.restarts()) > 0 {
		f.What = actionArgs{nodes: f.restarts(), subject: english.List(f.restarts())}.describeAs("being restarted")
		p.notifyWatcher()
	}
	return func() { p.healFault(ctx, f) }
}

// recordEffects adds to a fault's record what is known only at its end: whether it changed
// anything, what a power loss dropped, and which nodes ignored SIGTERM.
func (p *injector) recordEffects(f *activeFault) {
	if f.NoEffect != nil && !f.failedToBegin {
		f.record.NoEffect = f.NoEffect()
	}
	if f.losses != nil {
		f.record.Disks = f.losses()
	}
	p.reportShutdownTimeouts(f)
	// A leak means that traffic went around the links that were cut.
	if leak := f.links.leak(); leak != "" {
		f.record.NoEffect = leak
		f.record.Leaked = true
	}
}

// healFault undoes a fault that has ended, and records that in the history.
func (p *injector) healFault(ctx context.Context, f *activeFault) {
	// The fault expire-standbys goes on after its network partition has healed.
	if f.step.fault.action.expiresLeases {
		defer p.killLeaderAfter(ctx, f)
	}
	healCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), p.healingTimeout(f.Disruption))
	defer cancel()
	err := f.record.End(p.Note, func() error { return p.undoFault(healCtx, f) })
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

// healingTimeout returns how long healing a disruption may take. The default is healTimeout for
// each node. A disruption may set its own total in d.Healing. If healing restarts nodes, the user's
// RestartWithin takes the place of healTimeout.
func (p *injector) healingTimeout(d Disruption) time.Duration {
	nodes := time.Duration(max(1, len(d.Targets)))
	if d.restarts == nil || p.RestartWithin == 0 {
		return cmp.Or(d.Healing, healTimeout*nodes)
	}
	// d.Healing may include time for other delays, such as the back-off of Kubernetes, and that
	// time must stay. For example, 100 s for one node are 30 s for the restart and 70 s for other
	// delays. With a RestartWithin of 60 s, the result is 130 s.
	return max(0, d.Healing-healTimeout*nodes) + p.RestartWithin*nodes
}

// undoFault reverses a fault, normally by calling its End.
func (p *injector) undoFault(ctx context.Context, f *activeFault) error {
	// Two network faults may have broken the same link. So heal only the links that no other fault
	// in force needs broken. An exclusive fault overlaps with no other, and can use its End.
	if f.links != nil && !f.step.fault.action.exclusive {
		p.mu.Lock()
		defer p.mu.Unlock()
		return f.links.healBeside(p.Cluster.Links(), p.disruptionsInForce())
	}
	err := f.End(ctx)
	p.mu.Lock()
	defer p.mu.Unlock()
	if down, ok := errors.AsType[*RestartError](err); ok && !down.Exited && f.healedDuringOtherFault {
		// The restarted node runs, but does not serve. That is no error, since the other fault may
		// be the reason.
		return nil
	}
	return err
}

// disruptionsInForce returns the faults that have not ended yet. The caller must hold p.mu.
func (p *injector) disruptionsInForce() []Disruption {
	inForce := xslices.Filter(p.unhealed, func(f *activeFault) bool { return f.endedAt.IsZero() })
	return xslices.ConvertAll(inForce, func(f *activeFault) Disruption { return f.Disruption })
}

// notifyWatcher passes a description of all unhealed faults to Nemesis.Watch. The caller must hold
// p.mu.
func (p *injector) notifyWatcher() {
	what := xslices.ConvertAll(p.unhealed, func(f *activeFault) string { return f.What })
	if p.Watch != nil {
		p.Watch(strings.Join(what, "; "))
	}
}

// recordError saves a fault's error for the result of Run, unless it is nil. It stops the run if
// the cluster was left broken.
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
