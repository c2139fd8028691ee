package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/suggest"
	"github.com/stalemate-io/stalemate/systems"
)

// A line such as "at 2s for 10s await failover" stops the clock of a script until the cluster has
// reached a state, or for 10 s. Faults that are in force stay in force. So a script keeps the pace
// of the cluster, and does the same on a faster or slower machine.

// State is what a line of a script can await.
type State string

// The states.
const (
	// Written is just after a write was acknowledged.
	Written State = "write"
	// Writing is after that, while another write is under way.
	Writing State = "pending-write"
	// Elected is when the next leader is noticed.
	Elected State = "election"
	// FailedOver is when a successor of the present leader has acknowledged a write. After a fault at
	// the leader of a key, it is about that leader.
	FailedOver State = "failover"
	// Recovered is when the faults so far have healed, and a write was acknowledged since. If it is not
	// reached, the script ends.
	Recovered State = "recovery"
)

// States lists the states.
func States() []State { return []State{Written, Writing, Elected, FailedOver, Recovered} }

const (
	awaitWord = "await"
	// defaultAwaitTimeout is how long a line without a length waits.
	defaultAwaitTimeout = 20 * time.Second
	// pendingWriteFraction is the part of its usual time that a pending write has taken.
	pendingWriteFraction = 0.7
)

// Writes tells a nemesis what becomes of the clients' writes.
type Writes interface {
	// AwaitWrite is like Pace.AwaitWrite, and Replaced like Succession.Replaced.
	AwaitWrite(ctx context.Context, part float64)
	Replaced(leader string) bool
}

// Await returns the text of a line that awaits the state, without its times.
func (s State) Await() string { return awaitWord + " " + string(s) }

// OfLeader reports whether the state is a change of leader.
func (s State) OfLeader() bool { return s == Elected || s == FailedOver }

// Awaits returns the state that the step awaits, or "" if it is a fault.
func (s Step) Awaits() State { return s.awaits }

// Patience returns for how long the script may await states and events, besides its Length.
func (s Script) Patience() (sum time.Duration) {
	for _, step := range s {
		if step.awaits != "" {
			sum += cmp.Or(step.length, defaultAwaitTimeout)
		} else if step.event != nil {
			sum += step.event.timeout
		}
		if step.fault.action.expiresLeases {
			sum += step.length + 2*reconnectTime
		}
	}
	return sum
}

func (s Settings) parseAwait(step Step, w lineWords) (Step, error) {
	switch step.awaits = State(w.next()); {
	case !slices.Contains(States(), step.awaits) && step.awaits != "":
		return step, fmt.Errorf("no state %.40q after %q; %s", step.awaits, awaitWord, suggest.Among(string(step.awaits), States()))
	case step.awaits == "" || len(w) > 0:
		return step, fmt.Errorf("expected only %s after %q", systems.Either(States()), awaitWord)
	case step.awaits.OfLeader() && s.Shape != nil && s.Shape.Leaderless && (step.awaits == Elected || !s.Shape.KeyLeaders):
		return step, errors.New(step.awaits.Await() + ": the leader is not known")
	}
	return step, nil
}

// awaitState carries out a step that awaits a state. It is no miss if the state is not reached,
// unless it is Recovered.
func (p *injector) awaitState(ctx context.Context, step Step) {
	p.mu.Lock()
	if p.Played != nil {
		p.Played(step)
	}
	p.mu.Unlock()
	limit := cmp.Or(step.length, defaultAwaitTimeout)
	done := func(bool) {}
	if p.Await != nil {
		done = p.Await(step.awaits, limit)
	}
	expired := p.waitForState(ctx, step.awaits, limit)
	done(expired)
	if expired && step.awaits == Recovered {
		p.reportMissedStep(step, ErrNotRecovered)
		p.stop()
	}
}

// waitForState returns when a state is reached, the run is over or the limit has passed. It reports whether the limit has.
func (p *injector) waitForState(run context.Context, state State, limit time.Duration) (expired bool) {
	if state == Recovered {
		return !p.awaitRecovery(run, limit)
	}
	ctx, cancel := context.WithTimeout(run, limit)
	defer cancel()
	switch {
	case state == Elected:
		_, _ = p.Elections.awaitElection(ctx, p.Cluster.Nodes(), 1)
	case p.Writes == nil:
	case state == FailedOver:
		for old := p.leaderBeingDeposed(); !p.Writes.Replaced(old) && sleepUntil(ctx, time.Now().Add(eventPollInterval)); {
		}
	default:
		p.Writes.AwaitWrite(ctx, 1)
		if state == Writing {
			ctx, cancel := context.WithTimeout(ctx, writeWaitTimeout)
			defer cancel()
			p.Writes.AwaitWrite(ctx, pendingWriteFraction)
		}
	}
	return ctx.Err() != nil && run.Err() == nil
}

// leaderBeingDeposed returns the leader whose failover a script awaits. That is the cluster's, unless the latest
// fault at a leader that is in force hit the leader of a key.
func (p *injector) leaderBeingDeposed() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, f := range slices.Backward(p.unhealed) {
		if !f.Deposes || !f.endedAt.IsZero() {
			continue
		}
		if f.step.fault.target == AtKeyLeader || f.DeposesKeys {
			return f.Targets[0]
		}
		break
	}
	return p.Elections.lastLeader()
}
