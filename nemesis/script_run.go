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

// moment is the beginning or the end of a step.
type moment struct {
	at   time.Duration
	step int
	ends bool
}

// moments returns the moments that have a time, in order. At one time, ends come first.
func (s Script) moments() (all []moment) {
	for i, step := range s { // which are in order, so that a stable sort is enough
		all = append(all, moment{step.at, i, false})
		if step.on == nil && step.awaits == "" && step.length > 0 {
			all = append(all, moment{step.at + step.length, i, true})
		}
	}
	slices.SortStableFunc(all, func(a, b moment) int { return cmp.Compare(a.at, b.at) })
	return all
}

// playScript keeps the order of the script's moments on a machine of any speed: if a fault begins
// late, everything after it is as late.
func (p *player) playScript(ctx context.Context) {
	var (
		wait   sync.WaitGroup
		origin = p.start
		open   = map[int]*injected{}
	)
	cues, dropCues := context.WithCancel(context.Background())
	defer dropCues()
	moments := p.Script.moments()
	for i, m := range moments {
		step, due := p.Script[m.step], sleepUntil(ctx, origin.Add(m.at))
		switch {
		case m.ends:
			if f := open[m.step]; f != nil {
				delete(open, m.step)
				if !due && !f.rolls { // a rolling restart has said how far it came
					p.miss(step, errors.New("the run ended while it was in force"))
				}
				if step.fault.action.expiresLeases { // its further steps come before the next line
					p.end(ctx, f)()
					origin = time.Now().Add(-m.at)
				} else {
					wait.Go(p.end(ctx, f))
				}
			}
		case step.awaits != "":
			if due {
				p.awaitState(ctx, step)
				origin = time.Now().Add(-m.at)
			}
		case step.on != nil:
			wait.Go(func() { p.playOnCue(ctx, cues, step) })
		default:
			for p.recovering(step) && sleepUntil(ctx, time.Now().Add(leaderPoll)) {
			}
			f, err := p.begin(ctx, step, "")
			origin = time.Now().Add(-m.at)
			if err != nil {
				p.miss(step, err)
			} else {
				open[m.step] = f
			}
		}
		if due && step.awaits == Recovered && len(open) == 0 && p.Enough != nil && (i+1 == len(moments) || p.Enough()) {
			dropCues()
			break
		}
	}
	for _, f := range open {
		<-ctx.Done()
		wait.Go(p.end(ctx, f))
	}
	wait.Wait()
}

// playOnCue carries out a step that waits for an event. It delays no other step. It is left out if
// wanted is over first.
func (p *player) playOnCue(ctx, wanted context.Context, step Step) {
	waiting, cancel := context.WithTimeout(ctx, cmp.Or(step.on.within, longestTime))
	defer cancel()
	defer context.AfterFunc(wanted, cancel)()
	node, release, err := p.await(waiting, step.on)
	if err != nil && waiting.Err() != nil && ctx.Err() == nil {
		return // the line allows that
	}
	var f *injected
	if err == nil {
		f, err = p.begin(ctx, step, node)
	} else if ctx.Err() != nil {
		err = errors.New("its event did not occur")
	}
	if release != nil {
		release()
	}
	if err != nil {
		p.miss(step, err)
		return
	}
	sleepUntil(ctx, time.Now().Add(cmp.Or(step.length, longestTime)))
	p.end(ctx, f)()
}

// recovering reports whether a step has to wait for a fault that is being healed. It does not wait
// for nodes that the faults in force may keep from serving.
func (p *player) recovering(step Step) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	var healing []string
	broken := map[string]bool{}
	for _, f := range p.live {
		if !f.ended.IsZero() {
			if f.step.fault.action.alone || step.fault.action.alone {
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

// miss reports a step of a file that was not carried out as it is written.
func (p *player) miss(step Step, why error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stalled { // which explains all later lines
		return
	}
	p.stalled = errors.Is(why, ErrNotRecovered)
	if p.Missed != nil && step.place != "" {
		p.Missed(fmt.Sprintf("%s: %s: %v", step.place, cmp.Or(step.fault.name, step.awaits.Await()), why))
	}
	if p.Skipped != nil && step.place != "" {
		p.Skipped(step, why)
	}
}
