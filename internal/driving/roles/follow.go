// Package roles records who leads a cluster or its keys, and for how long a replaced leader keeps its role.
//
// follow.go asks the questions of a systems.Leadership again and again, and leadership_tracker.go turns the answers into
// the events "leads", "claims" and "resigns". A question that fails only leaves a gap. sources.go finds the
// questions among a system's abilities. [Claimants] says who leads now, which guides faults and clients.
package roles

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/systems"
)

const (
	usualPollInterval = 100 * time.Millisecond
	// hurriedPollInterval is the time between questions whose answer is about to change.
	hurriedPollInterval = 15 * time.Millisecond
	requestTimeout      = 2 * time.Second
)

// Options say what to follow, and where to record it.
type Options struct {
	systems.Leadership
	// Keys lists the keys that the answers are about. The cluster is histories.Nil.
	Keys []histories.Value
	Note func(histories.Event)
	Now  func() int64 // the history's time
	// LeadersInterval and RolesInterval are the usual times between two questions, if longer than 100 ms.
	LeadersInterval, RolesInterval time.Duration
	// HurriedInterval is the time between two questions whose answer is about to change, if longer than 15 ms.
	HurriedInterval time.Duration
	// AskFirst makes Follow ask for the leaders once before it returns.
	AskFirst bool
	// Electing, if not nil, reports whether a new leader is expected. The channel is closed when that may have changed.
	Electing func() (bool, <-chan struct{})
}

// Follower asks the questions, and records the answers.
type Follower struct {
	Options
	questions []*periodicQuery

	mu       sync.Mutex
	trackers []*leadershipTracker
}

// A periodicQuery is asked again and again, by a goroutine of its own.
type periodicQuery struct {
	ask      func(context.Context) error
	interval time.Duration
	// urgent reports whether a tracker expects the answer to change soon.
	urgent func(*leadershipTracker) bool
	// hurried is set while any does, under the follower's lock. wake tells of a change.
	hurried bool
	wake    chan struct{}
	// outdated receives if the answer is known to have changed. It may be nil.
	outdated <-chan struct{}
}

// FollowKeys is like Follower.Follow for the keys of a workload.
func FollowKeys(rec *histories.Recorder, keys []histories.Value, l systems.Leadership) (end func()) {
	return NewFollower(Options{Leadership: l, Keys: keys, Note: rec.Note, Now: rec.Now, AskFirst: true}).Follow()
}

// Follow records roles until end is called.
func (f *Follower) Follow() (end func()) {
	if f.AskFirst && f.Leaders != nil {
		askOnce(context.Background(), f.askLeaders)
	}
	stop := background.StartEach(context.Background(), f.questions, f.pollUntilDone)
	return func() {
		stop()
		f.recordLastClaims()
	}
}

// NewFollower returns a follower that has not begun.
func NewFollower(o Options) *Follower {
	f := &Follower{Options: o}
	for _, key := range o.Keys {
		f.trackers = append(f.trackers, &leadershipTracker{key: key, note: o.Note, named: o.Leaders != nil})
	}
	if o.Leaders != nil {
		f.addQuestion(f.askLeaders, o.LeadersInterval, (*leadershipTracker).awaitsName)
		f.questions[0].outdated = o.Changed
	}
	if o.Roles == nil {
		return f
	}
	for _, node := range o.Nodes {
		ask := func(ctx context.Context) error { return f.askNode(ctx, node) }
		f.addQuestion(ask, o.RolesInterval, func(o *leadershipTracker) bool { return o.isReplacedButActive(node) })
	}
	return f
}

func (f *Follower) addQuestion(ask func(context.Context) error, every time.Duration, urgent func(*leadershipTracker) bool) {
	f.questions = append(f.questions, &periodicQuery{ask: ask, interval: max(every, usualPollInterval), urgent: urgent, wake: make(chan struct{}, 1)})
}

func (f *Follower) pollUntilDone(ctx context.Context, q *periodicQuery) {
	for ctx.Err() == nil {
		asked := time.Now()
		if !askOnce(ctx, q.ask) {
			return
		}
		f.awaitTurn(ctx, q, asked)
	}
}

// askOnce reports whether it is of any use to ask again.
func askOnce(ctx context.Context, ask func(context.Context) error) bool {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return !isFinal(ask(ctx))
}

func isFinal(err error) bool {
	_, denied := errors.AsType[*systems.DeniedError](err)
	return denied || errors.Is(err, errors.ErrUnsupported)
}

// awaitTurn waits until a question that has just been answered is due again.
func (f *Follower) awaitTurn(ctx context.Context, q *periodicQuery, asked time.Time) {
	// A question may be a command that keeps a processor busy.
	short := min(q.interval, max(hurriedPollInterval, f.HurriedInterval, 2*time.Since(asked)))
	for {
		pause := q.interval
		hurried, changed := f.isHurried(q)
		if hurried {
			pause = short
		}
		select {
		case <-changed:
		case <-q.wake:
		case <-q.outdated:
			return
		case <-time.After(pause - time.Since(asked)):
			return
		case <-ctx.Done():
			return
		}
	}
}

func (f *Follower) isHurried(q *periodicQuery) (hurried bool, changed <-chan struct{}) {
	if f.Electing != nil {
		hurried, changed = f.Electing()
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	return hurried || q.hurried, changed
}

// updatePace must be called with the lock held.
func (f *Follower) updatePace() {
	for _, q := range f.questions {
		urgent := slices.ContainsFunc(f.trackers, q.urgent)
		if urgent && !q.hurried && len(q.wake) == 0 {
			q.wake <- struct{}{}
		}
		q.hurried = urgent
	}
}

func (f *Follower) askLeaders(ctx context.Context) error {
	asked := f.Now()
	leaders, err := f.Leaders(ctx)
	f.mu.Lock()
	defer f.mu.Unlock()
	for i, o := range f.trackers {
		switch {
		case isFinal(err):
			o.named = false
		case err == nil && i < len(leaders) && leaders[i].Node != "":
			o.takeLeader(leaders[i], asked, f.earliestTakeover(o, leaders[i].Node))
		}
	}
	f.updatePace()
	return err
}

// earliestTakeover returns a time before which a node that has just been named did not lead, if it is new.
func (f *Follower) earliestTakeover(o *leadershipTracker, node string) int64 {
	if f.LongestReign == nil {
		return o.confirmed
	}
	return max(0, f.Now()-int64(f.LongestReign(o.key, node)))
}

func (f *Follower) askNode(ctx context.Context, node string) error {
	asked := f.Now()
	roles, err := f.Roles(ctx, node)
	now := f.Now()
	f.mu.Lock()
	defer f.mu.Unlock()
	for i, o := range f.trackers {
		var role systems.OwnRole
		if err == nil && i < len(roles) {
			role = roles[i]
		}
		o.takeRole(node, role, asked, now)
	}
	f.updatePace()
	return err
}

func (f *Follower) recordLastClaims() {
	for _, o := range f.trackers {
		for _, m := range o.members {
			o.recordLastClaim(m)
		}
	}
}

const toldNoRole = "it did not tell its role"

// WhyAway says why a node is not back after a fault that ended at some time, as far as its role can tell. It is
// empty for a node that has never told its role.
func (f *Follower) WhyAway(node string, healed time.Time) string {
	since := f.Now() - int64(time.Since(healed))
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, o := range f.trackers {
		switch m := o.memberNamed(node); {
		case m.answered == 0:
		case m.answered < since || m.silent:
			return toldNoRole
		case o.isReplacedButActive(node):
			return "it still took itself for the leader"
		}
	}
	return ""
}
