package run

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/cputime"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/workloads"
)

// loadObservations is what happened under load, to be compared with what was asked for.
type loadObservations struct {
	counts     func() workloads.Counts
	processors cputime.Ticks // at the beginning

	mu     sync.Mutex
	events []histories.Event // of the nemesis
	// Operations and time while nothing was broken: the effect of a fault on the
	// rate is what the experiment measures.
	since time.Time // zero while something is broken
	first workloads.Counts
	calm  time.Duration
	done  int64
	// recovery ends the time after a heal in which clients may still be held up.
	recovery *time.Timer
}

func newLoadObservations(counts func() workloads.Counts) *loadObservations {
	processors, _ := cputime.Read() // unknown ones are never busy
	return &loadObservations{counts: counts, processors: processors, since: time.Now(), first: counts()}
}

func (o *loadObservations) recordEvent(e histories.Event) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.events = append(o.events, e)
}

// recordFault records that something is broken, or with "" that it is healed.
func (o *loadObservations) recordFault(what string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	now := o.counts()
	if o.recovery != nil {
		o.recovery.Stop()
		o.recovery = nil
	}
	if !o.since.IsZero() {
		o.calm += time.Since(o.since)
		o.done += now.Completed() - o.first.Completed()
		o.since = time.Time{}
	}
	if what != "" {
		return
	}
	var recovery *time.Timer
	recovery = time.AfterFunc(recoveryPeriod, func() {
		o.mu.Lock()
		defer o.mu.Unlock()
		if o.recovery == recovery {
			o.since, o.first = time.Now(), o.counts()
		}
	})
	o.recovery = recovery
}

func (o *loadObservations) recordLoadEnd() { o.recordFault("the end") }

const (
	// enoughRate is the fraction of the requested rate below which the rate counts as
	// missed, and minCalmPeriod how long nothing must be broken for that to be judged.
	enoughRate    = 0.8
	minCalmPeriod = 2 * time.Second
	// recoveryPeriod is for how long after a heal the rate is not judged.
	recoveryPeriod = time.Second
	// manyUnsent is the fraction of operations that could not be sent from which on
	// it is reported.
	manyUnsent = 0.05
)

// unmetRequests returns what was asked for and did not happen. rollBegan says whether a rolling restart has begun,
// which has its own warning if it did not get to any node.
func (o *loadObservations) unmetRequests(p *plan.Plan, info *runs.Info, rollBegan bool) (missed []verdicts.Note) {
	o.mu.Lock()
	defer o.mu.Unlock()
	struck := histories.FaultSpans(o.events)
	for asked := range strings.SplitSeq(p.Faults, ",") {
		asked = strings.TrimSpace(asked)
		meant, _ := nemesis.Parse(asked, p.NemesisSettings()) // the plan has checked them
		var what string
		switch {
		case meant == nil, meant[0].Rolls() && rollBegan:
			continue
		case !anyWasInForce(struck, meant):
			what = "was never injected"
		case meant[0].Name() == asked && meant[0].Available(p.Site.Shape) == nil && !anyWasInForce(struck, meant[:1]):
			what = "was injected only as " + meant[1].Name()
		default:
			continue
		}
		text := fmt.Sprintf("the fault %s %s: in %v there was time for only %d", asked, what, p.Load, len(struck))
		missed = append(missed, verdicts.Note{Code: verdicts.CodeFaultMissed, Text: runs.WithAdvice(text, info.AdviseRaising(runs.FlagTime))})
	}
	c := o.counts()
	if !p.Work.HasRate() {
		return missed
	}
	// A client skips what is due while it waits for an answer, so even a healthy cluster stays below
	// the rate, by a share that grows with its latency. The default rate is thus only an upper limit.
	if rate := float64(o.done) / o.calm.Seconds(); p.RateChosen && o.calm >= minCalmPeriod && rate < enoughRate*p.Rate {
		missed = append(missed, verdicts.Note{Code: verdicts.CodeRateMissed, Text: fmt.Sprintf("the rate of %.0f operations per second was not reached. Without faults, %.0f per second completed. Clients skipped %d operations while they waited for answers",
			p.Rate, rate, c.Shed)})
		advice := runs.WithAdvice("the clients are too few for the rate", info.AdviseRaising(runs.FlagClients))
		if now, _ := cputime.Read(); now.BusySince(o.processors) {
			advice = runs.WithAdvice("the machine is overloaded", info.AdviseLowering(runs.FlagRate))
		}
		missed = append(missed, verdicts.Note{Code: verdicts.CodeTryLoad, Text: advice})
	}
	if due := c.Completed() + c.Unsent; float64(c.Unsent) > manyUnsent*float64(due) {
		missed = append(missed, verdicts.Note{Code: verdicts.CodeUnsent, Text: fmt.Sprintf("%d of %d operations were not sent, because the client could not read the value to compare with", c.Unsent, due)})
	}
	return missed
}

// anyWasInForce reports whether one of the faults was in force.
func anyWasInForce(struck []histories.FaultSpan, faults []nemesis.Fault) bool {
	return slices.ContainsFunc(struck, func(s histories.FaultSpan) bool {
		return slices.ContainsFunc(faults, func(f nemesis.Fault) bool { return f.Name() == s.Name })
	})
}
