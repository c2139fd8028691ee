package virtual

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
)

// Invariant returns an error if some nodes are in a state that must never be.
type Invariant func(nodes map[string]*Server) error

// invariantInspector checks the user's invariant at quiet moments, when all goroutines wait.
type invariantInspector struct {
	cluster *cluster
	check   Invariant
	stop    context.CancelFunc
	running sync.WaitGroup
	// failure is set if the last call has not returned.
	failure error
}

// startInspector starts its goroutine even without an invariant, so that adding one does not change the run.
func startInspector(c *cluster) *invariantInspector {
	ctx, stop := context.WithCancel(context.Background())
	i := &invariantInspector{cluster: c, stop: stop}
	i.running.Go(func() {
		if c.deployment.System.NewInvariant != nil {
			i.run(ctx)
		}
	})
	return i
}

func (i *invariantInspector) close() error {
	i.stop()
	i.running.Wait()
	return i.failure
}

func (i *invariantInspector) run(ctx context.Context) {
	i.check = i.cluster.deployment.System.NewInvariant()
	ticker := time.NewTicker(i.cluster.deployment.InvariantInterval)
	defer ticker.Stop()
	for awaitTick(ctx, ticker) {
		seeded.AwaitQuiet()
		if seen := i.cluster.restingProcesses(); len(seen) > 0 && ctx.Err() == nil {
			i.checkInvariant(ctx, ticker, seen)
		}
	}
}

func awaitTick(ctx context.Context, ticker *time.Ticker) bool {
	select {
	case <-ticker.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// restingProcesses returns the serving processes, without the processes that are paused or wait for
// their disks. They may be in the middle of a change.
func (c *cluster) restingProcesses() (all []*incarnation) {
	for _, name := range c.deployment.System.memberNames() {
		n := c.nodes[name]
		if p := n.servingProcess(); p != nil && n.gate.whenOpened() == nil && !p.Files.IsBusy() {
			all = append(all, p)
		}
	}
	return all
}

// invariantHangTimeout is after how long a call that is in progress at the end of the run is taken to hang.
const invariantHangTimeout = time.Second

// checkInvariant calls the invariant once. That may wait for a lock whose holder is then killed. Such a call is
// given up, together with its state.
func (i *invariantInspector) checkInvariant(ctx context.Context, ticker *time.Ticker, seen []*incarnation) {
	began := time.Now()
	result := make(chan error, 1)
	go callInvariant(i.check, seen, result)
	anyCrashed := func() bool { return slices.ContainsFunc(seen, func(p *incarnation) bool { return p.crashed.Load() }) }
	for !anyCrashed() {
		select {
		case err := <-result:
			if !anyCrashed() {
				i.reportViolation(err, time.Since(began))
				return
			}
		case <-ticker.C:
		case <-ctx.Done():
			if waited := time.Since(began); waited >= invariantHangTimeout {
				i.failure = fmt.Errorf("the function of Invariant has not returned for %v of virtual time, so it was not checked meanwhile", waited.Round(time.Second))
			}
			return
		}
	}
	i.check = i.cluster.deployment.System.NewInvariant()
}

func callInvariant(check Invariant, seen []*incarnation, result chan<- error) {
	nodes := make(map[string]*Server, len(seen))
	for _, p := range seen {
		nodes[p.Node] = p.server
	}
	var err error
	defer func() {
		if value := recover(); value != nil {
			err = fmt.Errorf("its function has panicked: %v\n%s", value, stackOfPanic())
		}
		result <- err
	}()
	err = check(nodes)
}

func (i *invariantInspector) reportViolation(err error, waited time.Duration) {
	if err == nil {
		return
	}
	text := err.Error()
	if waited >= minRequestLatency {
		text += fmt.Sprintf("\nIts function has waited for %v of virtual time, so it has seen the nodes at different moments.", waited)
	}
	i.cluster.deployment.Supervisor.Violated(text)
}
