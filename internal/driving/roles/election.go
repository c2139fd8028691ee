package roles

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/systems"
)

const (
	// minPollInterval is the shortest time between two looks at an instance.
	minPollInterval = 5 * time.Millisecond
	// claimRecordInterval is how often the history says that a leader goes on, so that a run which is killed loses little.
	claimRecordInterval = int64(time.Second)
	// oldLeaderTimeout is for how long a run waits for a replaced leader to give up.
	oldLeaderTimeout = 15 * time.Second
)

// Election records when the instances of an application act as leader. A leadershipTracker has to find out which claimant is
// the rightful one. An election takes each at its word, since the question is whether two say so at once.
type Election struct {
	Instances []string
	// Look is systems.ClusterAbilities.RoleSigns.
	Look func(ctx context.Context, instance string) []systems.RoleSign
	Note func(histories.Event)
	Now  func() int64 // the history's time

	mu         sync.Mutex
	contenders map[string]*contender
	// leaders are the instances that have the role, the newest last. changed is when that list last changed.
	leaders []string
	changed time.Time
	// showsWork is set once any instance has worked.
	showsWork bool
}

// contender is what an instance has shown.
type contender struct {
	// led and followed are the last times at which it did so. recorded is the first of these as the history has it.
	led, followed, recorded int64
	// heard is when it last showed its role.
	heard time.Time
	// worked is when it last worked, and workGap the time since the work before. isStray is set if it had no role then.
	worked  time.Time
	workGap time.Duration
	isStray bool
	// hasWorked is set if it has worked since its election.
	hasWorked bool
	// until is a time by which it had done all that it has shown.
	until time.Time
}

// worksOn reports whether the instance works without the role, as far as can be told yet.
func (c *contender) worksOn() bool {
	return c.isStray && time.Since(c.worked) < max(time.Second, 3*c.workGap)
}

// Follow records roles until end is called.
func (e *Election) Follow() (end func()) {
	e.contenders = map[string]*contender{}
	for _, name := range e.Instances {
		e.contenders[name] = new(contender)
	}
	stop := background.StartEach(context.Background(), e.Instances, e.pollInstance)
	return func() {
		stop()
		for _, name := range e.leaders {
			e.recordClaim(name)
		}
	}
}

func (e *Election) pollInstance(ctx context.Context, name string) {
	for ctx.Err() == nil {
		asked := time.Now()
		limited, cancel := context.WithTimeout(ctx, requestTimeout)
		e.applyRoleSigns(name, e.Look(limited, name))
		cancel()
		// A look may be a command that keeps a processor busy.
		sleep.For(ctx, min(usualPollInterval, max(minPollInterval, 3*time.Since(asked))))
	}
}

func (e *Election) applyRoleSigns(name string, signs []systems.RoleSign) {
	e.mu.Lock()
	defer e.mu.Unlock()
	c := e.contenders[name]
	for _, s := range signs {
		since := max(0, e.Now()-int64(time.Since(s.Since)))
		if until := cmp.Or(s.Until, time.Now()); until.After(c.until) {
			c.until = until
		}
		switch s.Kind {
		case systems.Working:
			e.takeWork(name, s.Token, since)
		case systems.Leading:
			e.takeLeading(name, since)
		case systems.Following:
			e.takeFollowing(name, since, s.Exited)
		}
		c.heard = time.Now()
	}
	if slices.Contains(e.leaders, name) && (len(signs) == 0 || c.led-c.recorded >= claimRecordInterval) {
		e.recordClaim(name)
	}
}

// recordEvent records an event of an instance, with how late it is.
func (e *Election) recordEvent(event histories.Event) {
	e.Note(histories.NoticedLate(event, int64(time.Since(e.contenders[event.Node].until).Truncate(minPollInterval))))
}

func (e *Election) takeWork(name string, token histories.Version, since int64) {
	c := e.contenders[name]
	if !c.worked.IsZero() {
		c.workGap = time.Since(c.worked)
	}
	c.worked = time.Now()
	c.hasWorked = true
	c.isStray = !slices.Contains(e.leaders, name)
	e.showsWork = true
	e.recordEvent(histories.Works(name, token, since))
}

func (e *Election) takeLeading(name string, since int64) {
	c := e.contenders[name]
	c.led = max(c.led, since)
	if !slices.Contains(e.leaders, name) {
		e.leaders = append(e.leaders, name)
		e.changed = time.Now()
		c.recorded = c.led
		c.hasWorked = false
		c.isStray = false
		e.recordEvent(histories.Leads(name, histories.Version{}, c.followed))
	}
}

func (e *Election) takeFollowing(name string, since int64, hasExited bool) {
	c := e.contenders[name]
	c.followed = max(c.followed, since)
	if i := slices.Index(e.leaders, name); i >= 0 {
		e.leaders = slices.Delete(e.leaders, i, i+1)
		e.changed = time.Now()
		resigns := histories.Resigns
		if hasExited {
			resigns = histories.Exits
		}
		e.recordEvent(resigns(name, c.led))
	}
}

func (e *Election) recordClaim(name string) {
	if c := e.contenders[name]; c.led > c.recorded {
		c.recorded = c.led
		e.recordEvent(histories.Claims(name, c.led))
	}
}

// isSilent reports whether an instance no longer shows its role, as a paused one does not.
func (e *Election) isSilent(name string) bool {
	return time.Since(e.contenders[name].heard) > requestTimeout
}

// HasLeader reports whether some instance shows that it leads.
func (e *Election) HasLeader() bool { return e.HasLeaderAt(0) }

// HasLeaderAt is like HasLeader, and also requires proof that the instance still led at some time of the history.
func (e *Election) HasLeaderAt(at int64) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.ContainsFunc(e.leaders, func(name string) bool { return !e.isSilent(name) && e.contenders[name].led >= at })
}

// Replaced reports whether another instance leads, and the old leader has had its time to give up. A partition that
// is healed earlier would cut the overlap short.
func (e *Election) Replaced(old string) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if len(e.leaders) == 0 || e.leaders[len(e.leaders)-1] == old {
		return false
	}
	goesOn := slices.Contains(e.leaders, old) || (e.contenders[old] != nil && e.contenders[old].worksOn())
	return !goesOn || e.isSilent(old) || time.Since(e.changed) > oldLeaderTimeout
}

// Steady returns for how long the same instances have led. It is 0 while there is none, and for up to
// oldLeaderTimeout while the last change of leader has yet to show its outcome.
func (e *Election) Steady() time.Duration {
	e.mu.Lock()
	defer e.mu.Unlock()
	steady := time.Since(e.changed)
	if len(e.leaders) == 0 || (e.isUnresolved() && steady < oldLeaderTimeout) {
		return 0
	}
	return steady
}

// isUnresolved reports whether an old leader goes on, or the only one has yet to show its work and its token.
func (e *Election) isUnresolved() bool {
	worksOn := func(name string) bool { return e.contenders[name].worksOn() }
	return len(e.leaders) > 1 || slices.ContainsFunc(e.Instances, worksOn) || (e.showsWork && !e.contenders[e.leaders[0]].hasWorked)
}

// AwaitWrite implements nemesis.Writes. A store has recovered when it acknowledges a write, and an application when
// it has a leader.
func (e *Election) AwaitWrite(ctx context.Context, _ float64) {
	for !e.HasLeader() && sleep.For(ctx, minPollInterval) {
	}
}

// WhyAway is like Follower.WhyAway. Nothing is back, not even a server of the store, until the election has settled.
func (e *Election) WhyAway(node string, _ time.Time) string {
	if e.Steady() == 0 {
		return "the instances had not agreed on a leader"
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.contenders[node] != nil && e.isSilent(node) {
		return toldNoRole
	}
	return ""
}
