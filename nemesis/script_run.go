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

// stepBoundary is the beginning or the end of a step.
type stepBoundary struct {
	at    time.Duration
	step  int
	isEnd bool
}

// boundaries returns the moments that have a time, in order. At one time, ends come first.
func (s Script) boundaries() (all []stepBoundary) {
	for i, step := range s { // which are in order, so that a stable sort is enough
		all = append(all, stepBoundary{step.at, i, false})
		if step.event == nil && step.awaits == "" && step.length > 0 {
			all = append(all, stepBoundary{step.at + step.length, i, true})
		}
	}
	slices.SortStableFunc(all, func(a, b stepBoundary) int { return cmp.Compare(a.at, b.at) })
	return all
}

// runScript keeps the order of the script's moments on a machine of any speed: if a fault begins
// late, everything after it is as late.
func (p *injector) runScript(ctx context.Context) {
	var (
		wait    sync.WaitGroup
		origin  = p.start
		inForce = map[int]*activeFault{}
	)
	eventsCtx, stopAwaitingEvents := context.WithCancel(context.Background())
	defer stopAwaitingEvents()
	boundaries := p.Script.boundaries()
	for i, m := range boundaries {
		step, due := p.Script[m.step], sleepUntil(ctx, origin.Add(m.at))
		switch {
		case m.isEnd:
			if f := inForce[m.step]; f != nil {
				delete(inForce, m.step)
				if !due && !f.rolls { // a rolling restart has said how far it came
					p.reportMissedStep(step, errors.New("the run ended while it was in force"))
				}
				if step.fault.action.expiresLeases { // its further steps come before the next line
					p.endFault(ctx, f)()
					origin = time.Now().Add(-m.at)
				} else {
					wait.Go(p.endFault(ctx, f))
				}
			}
		case step.awaits != "":
			if due {
				p.awaitState(ctx, step)
				origin = time.Now().Add(-m.at)
			}
		case step.event != nil:
			wait.Go(func() { p.runTriggeredStep(ctx, eventsCtx, step) })
		default:
			for p.mustWaitForHealing(step) && sleepUntil(ctx, time.Now().Add(leaderPoll)) {
			}
			f, err := p.beginStep(ctx, step, "")
			origin = time.Now().Add(-m.at)
			if err != nil {
				p.reportMissedStep(step, err)
			} else {
				inForce[m.step] = f
			}
		}
		if due && step.awaits == Recovered && len(inForce) == 0 && p.Enough != nil && (i+1 == len(boundaries) || p.Enough()) {
			stopAwaitingEvents()
			break
		}
	}
	for _, f := range inForce {
		<-ctx.Done()
		wait.Go(p.endFault(ctx, f))
	}
	wait.Wait()
}

// runTriggeredStep carries out a step that waits for an event. It delays no other step. It is left out if
// wanted is over first.
func (p *injector) runTriggeredStep(ctx, eventsCtx context.Context, step Step) {
	waiting, cancel := context.WithTimeout(ctx, cmp.Or(step.event.timeout, maxScriptTime))
	defer cancel()
	defer context.AfterFunc(eventsCtx, cancel)()
	node, release, err := p.awaitEvent(waiting, step.event)
	if err != nil && waiting.Err() != nil && ctx.Err() == nil {
		return // the line allows that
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

// mustWaitForHealing reports whether a step has to wait for a fault that is being healed. It does not wait
// for nodes that the faults in force may keep from serving.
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

// reportMissedStep reports a step of a file that was not carried out as it is written.
func (p *injector) reportMissedStep(step Step, why error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.failedToRecover { // which explains all later lines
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
