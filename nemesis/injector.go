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

// healTime limits how long undoing a disruption may take for each of its nodes, even after the
// run was cancelled.
const healTime = 30 * time.Second

// DefaultRestartWithin is the default of Nemesis.RestartWithin.
const DefaultRestartWithin = healTime

// spawnTime is after how long a node that is being restarted is taken to run.
const spawnTime = 2 * time.Second

// briefWait is how long a leader is looked for during other faults, which last that much longer.
const briefWait = time.Second

// player begins and ends the faults of one Run, and keeps those that overlap from undoing each
// other.
type player struct {
	*Nemesis
	start time.Time
	stop  context.CancelFunc
	// stood is how long windows took to begin. A script's clock stands meanwhile, so the times that
	// are stored for windows leave it out.
	stood time.Duration

	// beginning is full while a fault chooses its targets and begins. That takes time, and waiting for
	// a mutex would stop the clock of testing/synctest.
	beginning chan struct{}

	mu      sync.Mutex
	live    []*injected // not healed yet
	begun   int         // faults so far
	stalled bool        // the script has ended with ErrNotRecovered
	errs    []error
}

// injected is a fault that has begun.
type injected struct {
	Disruption
	step     Step // as it is carried out
	record   histories.Fault
	planning time.Duration // how long it took to choose its targets
	failed   bool          // to begin
	begun    time.Time     // when Begin returned
	ended    time.Time     // when healing began; guarded by mu, like disturbed
	// disturbed is true if another fault was in force while it was being healed.
	disturbed bool
	// failedToHeal is valid once the function that end returns has run.
	failedToHeal bool
	// isPartOfOther is true if another fault has brought it about, whose step repeats both.
	isPartOfOther bool
	healed        chan struct{} // closed when it is no longer live
}

var errRunEnded = errors.New("the run ended before it")

// begin begins a step of a script. event is the node at which its cue occurred, if it has one.
func (p *player) begin(ctx context.Context, step Step, event string) (*injected, error) {
	p.beginning <- struct{}{}
	defer func() { <-p.beginning }()
	f, err := p.plan(ctx, step, event)
	if err == nil {
		p.inject(ctx, f)
		if f.failed {
			p.stop()
		}
	}
	return f, err
}

// plan chooses the targets of a step.
func (p *player) plan(ctx context.Context, step Step, event string) (_ *injected, err error) {
	defer func() {
		if ctx.Err() != nil {
			err = errRunEnded
		}
	}()
	asked := time.Now()
	a := aim{rng: p.Rand, amount: cmp.Or(step.amount, step.fault.action.amount), event: event, keyLeaders: p.KeyLeaders, key: step.fault.key}
	var overlaps bool
	if a.spared, overlaps, err = p.spared(step.fault.action, event); err != nil || ctx.Err() != nil {
		return nil, err
	}
	leads := p.Elections.last()
	a.leader = func(ctx context.Context) (_ string, err error) {
		// An event cannot wait for an answer, and a broken cluster may have none.
		if leads == "" || (event == "" && (!overlaps || step.fault.PlainTarget() == AtLeader)) {
			if overlaps {
				var cancel context.CancelFunc
				ctx, cancel = context.WithTimeout(ctx, briefWait)
				defer cancel()
			}
			leads, err = leader(ctx, p.Cluster)
		}
		return leads, err
	}
	if a.nodes, err = resolve(ctx, p.Cluster, step.nodes, a.leader); err == nil {
		err = cmp.Or(step.fault.checkCount(len(a.nodes), systems.ShapeOf(p.Cluster)), step.fault.checkNamed(p.Cluster, a.nodes))
	}
	if err != nil {
		return nil, err
	}
	d, err := step.fault.plan(ctx, p.Cluster, a)
	if err != nil {
		return nil, err
	}
	step.amount = cmp.Or(d.amount, a.amount)
	if step.on == nil && step.fault.takes != nil {
		step.nodes = roles(peers(p.Cluster), d.Targets, leads)
	}
	step.what = d.What
	d.Deposes = d.Deposes || (d.DeposesKeys && p.leadsKey(d.Targets))
	return &injected{Disruption: d, step: step, record: d.recorded(step.fault), planning: time.Since(asked), healed: make(chan struct{})}, nil
}

// knownLeader returns the last leader, even if it leads no more.
func (p *player) knownLeader(ctx context.Context) (string, error) {
	if node := p.Elections.last(); node != "" {
		return node, nil
	}
	return leader(ctx, p.Cluster)
}

// spared returns the nodes that an action cannot hit now: those that it has hit already, and if it
// stops nodes, those that do not run.
func (p *player) spared(a action, event string) (nodes []string, overlaps bool, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, f := range p.live {
		other := f.step.fault.action
		if a.alone || other.alone {
			return nil, true, fmt.Errorf("it cannot begin while %s is in force", f.record.Name)
		}
		back := !f.ended.IsZero() && (slices.Contains(f.Targets, event) || time.Since(f.ended) >= spawnTime)
		if !back && (a.name == other.name || (a.stops && other.stops)) {
			nodes = append(nodes, f.Targets...)
		}
	}
	return nodes, len(p.live) > 0, nil
}

func (p *player) inject(ctx context.Context, f *injected) {
	if p.Script == nil { // a script keeps its times, since it is as late when it is played again
		f.step.at = time.Since(p.start) - p.stood - f.planning
		defer func() { p.stood = f.begun.Sub(p.start) - f.step.at }()
	}
	if f.rolls {
		p.roll(ctx, f)
		f.begun = time.Now()
		return
	}
	if p.BeforeFault != nil && f.step.on == nil {
		inForce := p.BeforeFault(ctx, f.record, f.healed)
		defer inForce()
	}
	err := f.record.Begin(p.Note, func() error {
		p.mu.Lock()
		for _, other := range p.live {
			other.disturbed = true
		}
		p.live = append(p.live, f)
		p.begun++
		p.watch()
		p.mu.Unlock()
		return f.Begin(ctx)
	})
	f.begun = time.Now()
	f.failed = err != nil
	p.fail(f.record.Name, err)
}

// end ends a fault, and returns the function that heals it.
func (p *player) end(ctx context.Context, f *injected) (heal func()) {
	if f.rolls {
		p.endRoll(f)
		return func() {}
	}
	if f.NoEffect != nil && !f.failed {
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
	f.ended = time.Now()
	f.disturbed = len(p.inForce()) > 0
	if p.Script == nil || f.step.length == 0 {
		f.step.length = max(1, f.ended.Sub(f.begun))
	}
	if p.Played != nil && !f.isPartOfOther {
		p.Played(f.step)
	}
	if f.restarts != nil && len(f.restarts()) > 0 {
		f.What = hit{nodes: f.restarts(), who: english.List(f.restarts())}.is("being restarted")
		p.watch()
	}
	return func() {
		if f.step.fault.action.expiresLeases {
			defer p.killLeaderAfter(ctx, f)
		}
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), p.healingLimit(f.Disruption))
		defer cancel()
		err := f.record.End(p.Note, func() error { return p.undo(ctx, f) })
		f.failedToHeal = err != nil
		p.fail(f.record.Name, err)
		p.mu.Lock()
		defer p.mu.Unlock()
		p.live = slices.DeleteFunc(p.live, func(other *injected) bool { return other == f })
		close(f.healed)
		if err == nil {
			p.watch()
		}
	}
}

// healingLimit returns how long ending a disruption may take.
func (p *player) healingLimit(d Disruption) time.Duration {
	nodes := time.Duration(max(1, len(d.Targets)))
	if d.restarts == nil || p.RestartWithin == 0 {
		return cmp.Or(d.Healing, healTime*nodes)
	}
	// Healing may have room for more than the restarts, such as for the back-off of Kubernetes.
	return max(0, d.Healing-healTime*nodes) + p.RestartWithin*nodes
}

func (p *player) undo(ctx context.Context, f *injected) error {
	if f.links != nil && !f.step.fault.action.alone {
		p.mu.Lock()
		defer p.mu.Unlock()
		return f.links.healBeside(p.Cluster.Links(), p.inForce())
	}
	err := f.End(ctx)
	p.mu.Lock()
	defer p.mu.Unlock()
	if down, ok := errors.AsType[*RestartError](err); ok && !down.Exited && f.disturbed {
		return nil // it runs, and other faults may be why it does not serve
	}
	return err
}

// inForce and watch must be called with mu held.
func (p *player) inForce() (all []Disruption) {
	for _, f := range p.live {
		if f.ended.IsZero() {
			all = append(all, f.Disruption)
		}
	}
	return all
}

func (p *player) watch() {
	var what []string
	for _, f := range p.live {
		what = append(what, f.What)
	}
	if p.Watch != nil {
		p.Watch(strings.Join(what, "; "))
	}
}

// fail keeps the error of a fault, unless it is nil.
func (p *player) fail(fault string, err error) {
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
