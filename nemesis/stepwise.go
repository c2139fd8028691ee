package nemesis

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// Stepwise is an alternative to Run for a caller that decides itself when each fault begins, such
// as between two requests of a client. It returns two functions, which must not be called
// concurrently:
//
//   - begin injects the fault of a Step, which is one line of a fault script, and returns once the
//     fault is in force. It ignores the step's start time and event. The fault heals in the
//     background after the step's length. A fault without a length lasts until end is called.
//   - end heals all remaining faults, and returns the errors that Run would return.
func (n *Nemesis) Stepwise(ctx context.Context) (begin func(Step) error, end func() error) {
	ctx, stop := context.WithCancel(ctx)
	p := &injector{Nemesis: n, start: time.Now(), stop: stop, beginLock: make(chan struct{}, 1)}
	var healers sync.WaitGroup
	end = func() error {
		stop()
		healers.Wait()
		return errors.Join(p.errs...)
	}
	begin = func(step Step) error {
		if step.awaits != "" {
			return errNoFault
		}
		f, err := p.beginStep(ctx, step, "")
		if err != nil {
			return err
		}
		healers.Go(func() {
			sleepUntil(ctx, f.begunAt.Add(cmp.Or(step.length, maxScriptTime)))
			p.endFault(ctx, f)()
		})
		if f.failedToBegin { // heal everything, and return the fault's error
			return end()
		}
		return nil
	}
	return begin, end
}

var errNoFault = errors.New("the step awaits a state, and has no fault")

// Plan is like Fault.Plan, but uses the nodes and the amount that the step names. It chooses the
// targets, and does not change the cluster.
func (s Step) Plan(ctx context.Context, c systems.Cluster, rng *rand.Rand) (_ Disruption, err error) {
	if s.awaits != "" {
		return Disruption{}, errNoFault
	}
	// An aim has the inputs from which a fault chooses its nodes.
	a := aim{rng: rng, amount: cmp.Or(s.amount, s.fault.action.amount)}
	a.leader = func(ctx context.Context) (string, error) { return leader(ctx, c) }
	if a.nodes, err = s.resolveNamedNodes(ctx, c, a.leader); err != nil {
		return Disruption{}, err
	}
	return s.fault.plan(ctx, c, a)
}
