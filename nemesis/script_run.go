package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"
)

// This file runs a Script, which is a list of faults with their times. Each line is a Step, of one
// of three kinds:
//
//   - A timed step, such as "at 3s for 5s kill-leader", begins and ends at its times.
//   - A step with "on" begins when an event occurs, such as an election.
//   - A step with "await" injects nothing, and waits until the cluster reaches a state.
//
// The times are on the script's own clock, which stands still during an "await" and while a
// fault is being injected. If the kill above takes 1 s, the leader is still dead for 5 s, and every
// later step comes 1 s later in real time. injector.go starts and heals the individual faults.

// stepBoundary is the start or the end of a step, at a time on the script's clock.
type stepBoundary struct {
	at time.Duration
	// step is an index into the script.
	step  int
	isEnd bool
}

// boundaries returns the starts of all steps, and the ends of the faults that have a fixed time, in
// order. If one fault ends when a later one starts, the end comes first.
func (s Script) boundaries() (all []stepBoundary) {
	// The steps are sorted by start, so the end of a fault is appended before the start of any
	// later step. The stable sort keeps that order for equal times.
	for i, step := range s {
		all = append(all, stepBoundary{at: step.at, step: i})
		if step.isTimedFault() && step.length > 0 {
			all = append(all, stepBoundary{at: step.at + step.length, step: i, isEnd: true})
		}
	}
	slices.SortStableFunc(all, func(a, b stepBoundary) int { return cmp.Compare(a.at, b.at) })
	return all
}

// runScript runs the script, and returns when all its faults have healed. It keeps the order of the
// boundaries on a machine of any speed: if one fault begins late, everything after it is delayed by
// as much.
//
// If ctx is done early, it still visits the remaining boundaries without waiting, to heal the
// faults in force and to report the lines that were missed.
func (p *injector) runScript(ctx context.Context) {
	var (
		background sync.WaitGroup           // healing, and steps that wait for events
		origin     = p.start                // the real time of the script's time 0
		inForce    = map[int]*activeFault{} // by the index of the step
		isSkipping bool                     // after an "await event" in vain, until the next "await recovery"
	)
	// resumeClockAt delays the rest of the script, so that its clock now shows the time at.
	resumeClockAt := func(at time.Duration) { origin = time.Now().Add(-at) }
	eventsCtx, stopAwaitingEvents := context.WithCancel(context.Background())
	defer stopAwaitingEvents()
	if p.Reached != nil {
		stopReporting := p.reportCrashPoints()
		defer stopReporting()
	}
	boundaries := p.Script.boundaries()
	for i, boundary := range boundaries {
		step := p.Script[boundary.step]
		if isSkipping {
			resumeClockAt(boundary.at)
			if isSkipping = step.awaits != Recovered; isSkipping && !boundary.isEnd {
				continue
			}
		}
		isRunning := sleepUntil(ctx, origin.Add(boundary.at)) // false if the run has ended first
		switch {
		case boundary.isEnd:
			// A timed fault ends. It normally heals in the background, since a restart may take
			// long.
			f := inForce[boundary.step]
			if f == nil { // it never began
				continue
			}
			delete(inForce, boundary.step)
			if p.awaitBeginningFault() {
				resumeClockAt(boundary.at)
			}
			if !isRunning && !f.rolls { // a rolling restart reports its own progress
				p.reportMissedStep(step, errors.New("the run ended while it was in force"))
			}
			heal := p.endFault(ctx, f)
			if step.fault.action.expiresLeases {
				// Healing the fault expire-standbys also kills the leader, which must happen before
				// the next line.
				heal()
				resumeClockAt(boundary.at)
			} else {
				background.Go(heal)
			}
		case step.awaits != "":
			// An "await" line stops the clock until the cluster reaches the state.
			if isRunning {
				isSkipping = !p.awaitState(ctx, step) && step.awaits == Triggered
				resumeClockAt(boundary.at)
			}
		case step.event != nil:
			// A step with "on" starts to wait for its event.
			began := make(chan bool, 1)
			p.lastEvent = began
			background.Go(func() { p.runInBackground(ctx, eventsCtx, step, began) })
		default:
			// A timed fault begins.
			p.awaitEarlierHealing(ctx, step)
			f, err := p.beginStep(ctx, step, "")
			resumeClockAt(boundary.at)
			if stopped, ok := errors.AsType[*nodesStoppedError](err); ok {
				// The clock must go on, since it ends the fault for which this step waits.
				step.resolvedNodes = stopped.nodes
				background.Go(func() { p.runInBackground(ctx, eventsCtx, step, nil) })
			} else if err != nil {
				p.reportMissedStep(step, err)
			} else {
				inForce[boundary.step] = f
			}
		}
		// The caller may want to end the script early, and then sets the callback Nemesis.Enough.
		// The script asks it only at a safe point: after an "await recovery" line, with no fault in
		// force. If that line is the last one, the script ends without asking. In both cases, steps
		// that still wait for an event are given up.
		mayEndHere := isRunning && step.awaits == Recovered && len(inForce) == 0 && p.Enough != nil
		isLast := i+1 == len(boundaries)
		if mayEndHere && (isLast || p.Enough()) {
			stopAwaitingEvents()
			break
		}
	}
	// Faults without a length last until the end of the run.
	for _, f := range inForce {
		<-ctx.Done()
		background.Go(p.endFault(ctx, f))
	}
	background.Wait()
}

// awaitBeginningFault waits while a fault whose event has come is being injected, and reports whether there was
// one. A kill can take seconds on a busy machine, and a fault that ends later in the script must not overtake it.
func (p *injector) awaitBeginningFault() (waited bool) {
	select {
	case p.beginLock <- struct{}{}:
	default:
		p.beginLock <- struct{}{}
		waited = true
	}
	<-p.beginLock
	return waited
}

// runInBackground runs a step that waits for an event, or for its nodes to run again. It is called in its own
// goroutine, so it delays no other step. began is told whether the fault has begun at its event.
func (p *injector) runInBackground(ctx, eventsCtx context.Context, step Step, began chan<- bool) {
	var f *activeFault
	var err error = &nodesStoppedError{step.resolvedNodes}
	if step.event != nil {
		f, err = p.beginAtEvent(ctx, eventsCtx, step)
		began <- f != nil
	}
	if stopped, ok := errors.AsType[*nodesStoppedError](err); ok {
		f, err = p.beginOnceRunning(ctx, step, stopped)
	}
	if err != nil {
		p.reportMissedStep(step, err)
	}
	if f != nil {
		sleepUntil(ctx, time.Now().Add(cmp.Or(step.length, maxScriptTime)))
		heal := p.endFault(ctx, f)
		heal()
	}
}

// beginOnceRunning begins a step when its stopped nodes run again. Steps that wait for the same nodes keep their order.
func (p *injector) beginOnceRunning(ctx context.Context, step Step, stopped *nodesStoppedError) (*activeFault, error) {
	step.resolvedNodes = stopped.nodes
	done := make(chan struct{})
	defer close(done)
	p.mu.Lock()
	earlier := p.lastWaiting[fmt.Sprint(stopped.nodes)]
	p.lastWaiting[fmt.Sprint(stopped.nodes)] = done
	p.mu.Unlock()
	if earlier != nil {
		<-earlier
	}
	for ctx.Err() == nil && sleepUntil(ctx, time.Now().Add(leaderPoll)) {
		f, err := p.beginStep(ctx, step, "")
		if _, isStopped := errors.AsType[*nodesStoppedError](err); !isStopped && !errors.Is(err, errRunEnded) {
			return f, err
		}
	}
	return nil, stopped
}

// beginAtEvent waits for a step's event, and begins its fault. It returns neither a fault nor an error if the
// step's "within" limit passes, or eventsCtx is done, before the event occurs.
func (p *injector) beginAtEvent(ctx, eventsCtx context.Context, step Step) (*activeFault, error) {
	waiting, cancel := context.WithTimeout(ctx, cmp.Or(step.event.timeout, maxScriptTime))
	defer cancel()
	defer context.AfterFunc(eventsCtx, cancel)()
	node, release, err := p.awaitEvent(waiting, step.event)
	switch {
	case err != nil && ctx.Err() != nil:
		return nil, errors.New("its event did not occur")
	case err != nil && waiting.Err() != nil:
		return nil, nil
	case err != nil:
		return nil, err
	}
	// An event such as fsync keeps its node blocked, so that the fault hits at exactly that point.
	if release != nil {
		defer release()
	}
	return p.beginStep(ctx, step, node)
}

// awaitEarlierHealing delays a step for as long as mustWaitForHealing says, or until ctx is done.
func (p *injector) awaitEarlierHealing(ctx context.Context, step Step) {
	for p.mustWaitForHealing(step) {
		if !sleepUntil(ctx, time.Now().Add(leaderPoll)) {
			return
		}
	}
}

// mustWaitForHealing reports whether a step has to wait for an earlier fault that is still being
// healed, as when a node is restarting. It always has to if one of the two faults is exclusive,
// which means that it must not overlap with others.
//
// Otherwise the step waits only if the healing can finish. For example, n1 is restarting while
// another fault still cuts it off. n1 cannot serve until that fault ends, but the script cannot end
// any fault while it waits. The same holds if the faults in force leave no majority.
func (p *injector) mustWaitForHealing(step Step) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	var healing []string
	broken := map[string]bool{}
	for _, f := range p.unhealed {
		if !f.endedAt.IsZero() {
			if f.step.fault.action.exclusive || step.fault.action.exclusive {
				return true
			}
			healing = append(healing, f.Targets...)
			continue
		}
		for _, node := range f.Targets {
			broken[node] = true
		}
	}
	isMajorityIntact := 2*len(broken) < len(p.Cluster.Nodes())
	canHeal := func(node string) bool { return !broken[node] }
	return isMajorityIntact && slices.ContainsFunc(healing, canHeal)
}

// reportMissedStep tells the caller that a line of the script was not run as written: as text
// through Nemesis.Missed, and as values through Nemesis.Skipped. It does not report a step without
// a position, which was generated and is no line of a file.
func (p *injector) reportMissedStep(step Step, why error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	// Once the cluster has failed to recover, the later lines are missed for that same reason.
	// Report only that first failure.
	if p.failedToRecover {
		return
	}
	p.failedToRecover = errors.Is(why, ErrNotRecovered)
	if p.Missed != nil && step.position != "" {
		p.Missed(fmt.Sprintf("%s: %s: %v", step.position, cmp.Or(step.fault.name, step.awaits.Await()), why))
	}
	if p.Skipped != nil && step.position != "" {
		p.Skipped(step, why)
	}
}
