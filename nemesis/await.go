package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// This file implements the "await" lines of a fault script. A line such as "at 2s for 10s await
// failover" stops the script's clock until the cluster has reached a state, or for at most 10 s.
// Faults that are in force stay in force meanwhile. So a script follows the speed of the cluster,
// and does the same on a faster or slower machine.

// State is a state of the cluster that a line of a script can wait for.
type State string

// The states.
const (
	// Written is reached just after a write was acknowledged.
	Written State = "write"
	// Writing is reached when one write has been acknowledged, and the next is in flight.
	Writing State = "pending-write"
	// Elected is reached when the next leader is noticed.
	Elected State = "election"
	// FailedOver is reached when a successor of the current leader has acknowledged a write. After
	// a fault at the leader of a key, such as a Kafka partition, it refers to that leader.
	FailedOver State = "failover"
	// Triggered is reached when the last line before it that has an event has begun its fault. If it is not
	// reached, the script skips the lines up to the next Recovered, since they were meant for what that fault leaves behind.
	Triggered State = "event"
	// Recovered is reached when the faults so far have healed, and a write was acknowledged since.
	// If it is not reached in time, the script ends.
	Recovered State = "recovery"
)

// States lists the states.
func States() []State { return []State{Written, Writing, Elected, FailedOver, Triggered, Recovered} }

const (
	awaitWord = "await"
	// defaultAwaitTimeout applies to an await line without "for".
	defaultAwaitTimeout = 20 * time.Second
	// pendingWriteFraction defines Writing: a write has been in flight for this fraction of the
	// usual time of a write.
	pendingWriteFraction = 0.7
	// untilAcknowledged makes Writes.AwaitWrite wait for the whole write.
	untilAcknowledged = 1.0
)

// Writes lets a nemesis observe the clients' writes.
type Writes interface {
	// AwaitWrite returns when the next write has been in flight for a part of its usual time, or,
	// if part is 1, when it is acknowledged.
	AwaitWrite(ctx context.Context, part float64)
	// Replaced reports whether everything that a node led has a successor that has acknowledged a
	// write.
	Replaced(leader string) bool
}

// Await returns the text of a line that awaits the state, without its times.
func (s State) Await() string { return awaitWord + " " + string(s) }

// OfLeader reports whether the state is a change of leader.
func (s State) OfLeader() bool { return s == Elected || s == FailedOver }

// Awaits returns the state that the step awaits, or "" if it is a fault.
func (s Step) Awaits() State { return s.awaits }

// Patience returns the longest time that the script may spend waiting for states and events. A run
// can take that much longer than the script's Length.
func (s Script) Patience() (sum time.Duration) {
	for _, step := range s {
		if step.awaits != "" {
			sum += cmp.Or(step.length, defaultAwaitTimeout)
		} else if step.event != nil {
			sum += step.event.timeout
		}
		if step.fault.action.expiresLeases {
			// The fault expire-standbys takes longer than its step says. After cutting off the
			// standbys for the step's length, it waits for reconnectTime, kills the leader for at
			// most the step's length, and waits for reconnectTime again.
			sum += step.length + 2*reconnectTime
		}
	}
	return sum
}

// parseAwait parses the rest of a line after the word "await" into step.
func (s Settings) parseAwait(step Step, w lineWords) (Step, error) {
	step.awaits = State(w.next())
	switch {
	case !slices.Contains(States(), step.awaits) && step.awaits != "":
		return step, fmt.Errorf("no state %.40q after %q; %s", step.awaits, awaitWord, suggest.Among(string(step.awaits), States()))
	case step.awaits == "" || len(w) > 0:
		return step, fmt.Errorf("expected only %s after %q", systems.Either(States()), awaitWord)
	case s.Shape != nil && !step.awaits.isObservableIn(*s.Shape):
		return step, errors.New(step.awaits.Await() + ": the leader is not known")
	}
	return step, nil
}

// isObservableIn reports whether a run can notice the state in a cluster of this shape. An election
// shows only if the cluster reports its leader. For a failover, the leaders of keys are enough.
func (s State) isObservableIn(shape systems.Shape) bool {
	switch s {
	case Elected:
		return !shape.Leaderless
	case FailedOver:
		return !shape.Leaderless || shape.KeyLeaders
	}
	return true
}

// awaitState runs an await line, and reports whether the state was reached in time. If Recovered
// was not, the line is reported as missed, and the script ends.
func (p *injector) awaitState(ctx context.Context, step Step) (reached bool) {
	// Report the line to the caller's callback Played, which collects the lines for a replay.
	p.mu.Lock()
	if p.Played != nil {
		p.Played(step)
	}
	p.mu.Unlock()
	limit := cmp.Or(step.length, defaultAwaitTimeout)
	// The callback Await is told that the wait begins, and its result done that the wait is over.
	done := func(bool) {}
	if p.Await != nil {
		done = p.Await(step.awaits, limit)
	}
	expired := p.waitForState(ctx, step.awaits, limit)
	done(expired)
	switch {
	case expired && step.awaits == Triggered:
		p.reportMissedStep(step, errors.New(`the fault did not begin at its event, so nothing ran until the next "await recovery"`))
	case expired && step.awaits == Recovered:
		p.reportMissedStep(step, ErrNotRecovered)
		p.stop()
	case step.awaits == Recovered:
		p.killedTerm.Store(0)
	}
	return !expired
}

// waitForState blocks until the state is reached, the limit has passed or the run is over. It
// reports whether the limit has passed.
func (p *injector) waitForState(run context.Context, state State, limit time.Duration) (expired bool) {
	if state == Recovered {
		return !p.awaitRecovery(run, limit)
	}
	ctx, cancel := context.WithTimeout(run, limit)
	defer cancel()
	switch {
	case state == Elected:
		_, _ = p.Elections.awaitElection(ctx, p.Cluster.Nodes(), 1)
	case state == Triggered:
		return !p.awaitLastEvent(ctx) && run.Err() == nil
	case p.Writes == nil:
		// The other states depend on writes. If these cannot be observed, do not wait.
	case state == FailedOver:
		p.awaitReplacement(ctx, p.leaderBeingDeposed())
	default: // Written or Writing
		p.Writes.AwaitWrite(ctx, untilAcknowledged)
		if state == Writing {
			ctx, cancel := context.WithTimeout(ctx, writeWaitTimeout)
			defer cancel()
			p.Writes.AwaitWrite(ctx, pendingWriteFraction)
		}
	}
	return ctx.Err() != nil && run.Err() == nil
}

// awaitLastEvent reports whether Triggered is reached before ctx is done. It is if no line waits for an event.
func (p *injector) awaitLastEvent(ctx context.Context) (reached bool) {
	began := p.lastEvent
	p.lastEvent = nil
	if began == nil {
		return true
	}
	select {
	case reached = <-began:
	case <-ctx.Done():
	}
	return reached
}

// awaitReplacement polls until a successor of oldLeader has acknowledged a write, or ctx is done.
func (p *injector) awaitReplacement(ctx context.Context, oldLeader string) {
	for !p.Writes.Replaced(oldLeader) {
		if !sleepUntil(ctx, time.Now().Add(eventPollInterval)) {
			return
		}
	}
}

// leaderBeingDeposed returns the node whose replacement "await failover" waits for. Usually that is
// the cluster's last known leader, such as Kafka's controller.
//
// But after a fault such as isolate-key-leader, the script waits for the leader of a key, such as a
// Kafka partition. So look at the latest fault that is still in force and is meant to depose a
// leader. If that fault has hit the leader of a key, the result is the fault's target.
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
