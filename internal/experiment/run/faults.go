package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/experiment/load"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/workloads"
)

// loadUnderFaults lets clients and nemesis work until the time is up, ctx is over or the history
// can no longer be written. It returns what did not happen as requested.
func (r *activeRun) loadUnderFaults(ctx context.Context, w load.Work) (missed []verdicts.Note, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	// A disruption that began late must not outlast the clients.
	breaking, heal := context.WithCancel(ctx)
	defer heal()
	seen := newLoadObservations(w.Counts)
	schedule := &playedSchedule{r: r}
	hit := &victimTracker{activeRun: r}
	shutdowns := &shutdownLog{}
	n := &nemesis.Nemesis{
		Cluster: r.cluster.ClusterWithAbilities, Windows: r.Windows, Healthy: r.Healthy, Rand: workloads.Rand(uint64(r.Seed), "fault targets"),
		Succession: r.awaitSuccession(ctx), Script: r.Script, Elections: &r.elections, Log: r.logOf, Played: schedule.add,
		Writes: r.currentServiceMonitor(), KeyLeaders: r.failovers.KeyLeaders, Overdue: r.watch.Overdue, Enough: r.earlyEndCondition(ctx),
		RestartWithin: r.restartLimit(), AwaitVictims: hit.awaitRecovery, ShutdownTimedOut: shutdowns.noteTimeout,
		Await: r.followAwait, AwaitingSync: r.showSyncWait, BeforeFault: r.keepWritesFromLeader, WriteAtEveryNode: r.failovers.WriteAtEveryNode,
		Rolled: shutdowns.noteRoll, ExpectsNoFailover: !r.canElect() || !r.ExpectsFailover(),
		Skipped: func(step nemesis.Step, why error) {
			if errors.Is(why, nemesis.ErrNotRecovered) {
				r.stalled = true
				cancel(nil)
			}
			if r.watch.Skipped != nil {
				r.watch.Skipped(step, why)
			}
		},
		Missed: func(why string) {
			missed = append(missed, folder.Notes(verdicts.CodeScheduleUnplayed, "the schedule was not carried out in full: "+why)...)
		},
		Note: func(e histories.Event) {
			seen.recordEvent(e)
			r.rec.Note(e)
		},
		Watch: func(what string) {
			seen.recordFault(what)
			r.noteFaults(what)
		},
	}
	r.reportToImages(n)
	var (
		wait   sync.WaitGroup
		broken error
		done   = make(chan struct{})
		played = make(chan struct{})
	)
	wait.Go(func() { r.failovers.Follow(breaking) })
	wait.Go(func() { r.failovers.Aim(ctx, breaking.Done(), r.clients.Spares.Clients, r.clients.Spares.Probe) })
	wait.Go(func() {
		broken = n.Run(breaking)
		close(played)
		died := r.cluster.Died()
		if r.notRestarted = notRestarted(broken, died); r.notRestarted != nil {
			broken, r.died = nil, died
			cancel(nil)
		} else if r.UntilPlayed {
			if !r.IsElection() { // which is waited for as it settles
				awaitService(breaking, w.Counts, r.Healthy)
			}
			r.awaitOverlaps(breaking)
			cancel(nil)
		}
	})
	wait.Go(func() { r.reportProgress(done, w, cancel) })
	start := time.Now()
	if r.StopsAtViolation() {
		wait.Go(func() { r.stopEarly(breaking, func() { cancel(errStopped) }) })
	}
	length := r.Load
	if r.mayOutlastLoad() {
		length = untilCancelled
		wait.Go(func() {
			r.awaitEndOfLoad(breaking, n, played)
			cancel(nil)
		})
	}
	err = w.Load(ctx, length)
	seen.recordLoadEnd()
	heal()
	close(done)
	wait.Wait()
	if broken != nil {
		err = errors.Join(err, fmt.Errorf("injecting faults: %w", broken))
	}
	missed = slices.Concat(missed, hit.warnings, shutdowns.warnings(r.Script != nil), seen.unmetRequests(r.Plan, &r.run.Info, len(shutdowns.rolls) > 0))
	if errors.Is(context.Cause(ctx), errStopped) {
		missed = r.noteOfEarlyStop(time.Since(start), missed)
	}
	return missed, errors.Join(err, schedule.close(), r.warnOfTimedOutWrites(), r.rec.Err())
}

// noteFaults tells the cluster and the caller what is in force, or with "" that all is healed.
func (r *activeRun) noteFaults(what string) {
	_ = r.batches.flush() // the next write returns the error too
	if r.cluster.Can.NoteFaults != nil {
		r.cluster.Can.NoteFaults(what != "")
	}
	if r.watch.Fault != nil {
		r.watch.Fault(what)
	}
}

// mayOutlastLoad reports whether the clients may have to work for longer than planned.
func (r *activeRun) mayOutlastLoad() bool { return r.overlaps != nil || r.repeatsMissedFaults() }

// restartLimit returns how long a node may take to serve again. One that was slow to start is slow to restart.
func (r *activeRun) restartLimit() time.Duration {
	return cmp.Or(r.RestartWithin, max(nemesis.DefaultRestartWithin, (2*r.startTook).Round(time.Second)))
}

// reportProgress reports the progress of the load once a second, and cancels the load if the
// history can no longer be written.
func (r *activeRun) reportProgress(done <-chan struct{}, w load.Work, cancel context.CancelCauseFunc) {
	start, ticker := time.Now(), time.NewTicker(time.Second)
	defer ticker.Stop()
	for {
		select {
		case <-done:
			return
		case now := <-ticker.C:
			if err := r.rec.Err(); err != nil {
				cancel(err)
			}
			length := r.Load
			if r.mayOutlastLoad() {
				length = max(length, now.Sub(start))
			}
			if r.watch.Load != nil {
				r.watch.Load(now.Sub(start), length, w.Counts())
			}
		}
	}
}
