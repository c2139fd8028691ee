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

// This file runs a Script, which is a list of faults with their times, such as "at 3s for 5s
// kill-leader". Each line is a Step. Most steps begin at their time. A step with "on" begins when
// an event occurs, and a step with "await" stops the script's clock until the cluster reaches a
// state. injector.go starts and heals the individual faults.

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
	// The steps are sorted by start, so the stable sort below keeps such an end first.
	for i, step := range s {
		all = append(all, stepBoundary{step.at, i, false})
		if step.event == nil && step.awaits == "" && step.length > 0 {
			all = append(all, stepBoundary{step.at + step.length, i, true})
		}
	}
	slices.SortStableFunc(all, func(a, b stepBoundary) int { return cmp.Compare(a.at, b.at) })
	return all
}

// runScript runs the script, and returns when all its faults have healed. It keeps the order of the
// boundaries on a machine of any speed: if one fault begins late, everything after it is delayed by
// as much. origin is the real time of the script's time 0, and moves with each delay.
func (p *injector) runScript(ctx context.Context) {
	var (
		wait    sync.WaitGroup
		origin  = p.start
		inForce = map[int]*activeFault{}
	)
	eventsCtx, stopAwaitingEvents := context.WithCancel(context.Background())
	defer stopAwaitingEvents()
	boundaries := p.Script.boundaries()
	for i, boundary := range boundaries {
		step, due := p.Script[boundary.step], sleepUntil(ctx, origin.Add(boundary.at))
		switch {
		case boundary.isEnd:
			if f := inForce[boundary.step]; f != nil {
				delete(inForce, boundary.step)
				if !due && !f.rolls { // a rolling restart reports its own progress
					p.reportMissedStep(step, errors.New("the run ended while it was in force"))
				}
				// Ending this fault also kills the leader, which must happen before the next line.
				if step.fault.action.expiresLeases {
					p.endFault(ctx, f)()
					origin = time.Now().Add(-boundary.at)
				} else {
					wait.Go(p.endFault(ctx, f))
				}
			}
		case step.awaits != "":
			if due {
				p.awaitState(ctx, step)
				origin = time.Now().Add(-boundary.at)
			}
		case step.event != nil:
			wait.Go(func() { p.runTriggeredStep(ctx, eventsCtx, step) })
		default:
			for p.mustWaitForHealing(step) && sleepUntil(ctx, time.Now().Add(leaderPoll)) {
			}
			f, err := p.beginStep(ctx, step, "")
			origin = time.Now().Add(-boundary.at)
			if err != nil {
				p.reportMissedStep(step, err)
			} else {
				inForce[boundary.step] = f
			}
		}
		// Once the cluster has recovered and no fault is in force, the caller may end the script
		// early.
		if due && step.awaits == Recovered && len(inForce) == 0 && p.Enough != nil && (i+1 == len(boundaries) || p.Enough()) {
			stopAwaitingEvents()
			break
		}
	}
	// Faults without a length last until the end of the run.
	for _, f := range inForce {
		<-ctx.Done()
		wait.Go(p.endFault(ctx, f))
	}
	wait.Wait()
}

// runTriggeredStep runs a step that waits for an event. It is called in its own goroutine, so it
// delays no other step. The step is silently left out if its "within" limit passes, or eventsCtx is
// done, before the event occurs.
func (p *injector) runTriggeredStep(ctx, eventsCtx context.Context, step Step) {
	waiting, cancel := context.WithTimeout(ctx, cmp.Or(step.event.timeout, maxScriptTime))
	defer cancel()
	defer context.AfterFunc(eventsCtx, cancel)()
	node, release, err := p.awaitEvent(waiting, step.event)
	if err != nil && waiting.Err() != nil && ctx.Err() == nil {
		return
	}
	var f *activeFault
	if err == nil {
		f, err = p.beginStep(ctx, step, node)
	} else if ctx.Err() != nil {
		err = errors.New("its event did not occur")
	}
	if release != nil {
		release()
	}
	if err != nil {
		p.reportMissedStep(step, err)
		return
	}
	sleepUntil(ctx, time.Now().Add(cmp.Or(step.length, maxScriptTime)))
	p.endFault(ctx, f)()
}

// mustWaitForHealing reports whether a step has to wait for an earlier fault that is still being
// healed, such as a node that is restarting. It does not wait for a node that the faults in force
// may keep from serving, because they have hit that node too, or at least half of the cluster.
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
	return 2*len(broken) < len(p.Cluster.Nodes()) && slices.ContainsFunc(healing, func(node string) bool { return !broken[node] })
}

// reportMissedStep tells the caller that a line of the script was not run as written.
func (p *injector) reportMissedStep(step Step, why error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.failedToRecover { // that failure explains all later lines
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
