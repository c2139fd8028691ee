package experiment

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"runtime"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/experiment/internal/failover"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/runs"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/systems/clock"
	"github.com/stalemate-io/stalemate/workloads"
)

// Watch receives the progress of an experiment. Each field may be nil.
type Watch struct {
	// Say receives what has begun, and what is worth knowing.
	Say func(text string)
	// Fault receives what is in force, "" when all is healed.
	Fault func(what string)
	// Load receives the progress of the load once a second.
	Load func(elapsed, length time.Duration, c workloads.Counts)
	// Skipped receives each line of a schedule that was not carried out, and why.
	Skipped func(nemesis.Step, error)
	// Overdue is asked whether to wait as long again, when a schedule has awaited a recovery in vain.
	Overdue func() (again bool)
	// Started receives what now runs, for callers that may have to end it at once.
	Started func(io.Closer)
}

func (w *Watch) say(format string, a ...any) {
	if w.Say != nil {
		w.Say(fmt.Sprintf(format, a...))
	}
}

// stillEvery is how often a slow step says that it goes on.
const stillEvery = 5 * time.Second

// during says what is being done, and repeats that until done is called.
func (w *Watch) during(what string) (done func()) {
	w.say("%s", what)
	var wait sync.WaitGroup
	ended := make(chan struct{})
	wait.Go(func() {
		for elapsed := stillEvery; ; elapsed += stillEvery {
			select {
			case <-time.After(stillEvery):
				w.say("still %s (%v)", what, elapsed)
			case <-ended:
				return
			}
		}
	})
	return func() { close(ended); wait.Wait() }
}

// Result is the result of an experiment.
type Result struct {
	Run     *runs.Run
	Verdict *checker.Verdict
	// Counts is the number of operations by outcome.
	Counts workloads.Counts
	// OffsetsBehind is the largest number of records of its metadata log by which
	// the system's answers were behind, by read path. Systems without such a log
	// have none.
	OffsetsBehind map[string]int64
}

// Run does an experiment and judges it. If ctx is over before the end, it heals, ends
// everything in order and judges what was recorded until then. That can show a violation, but
// what holds is undecided.
//
// An error without a verdict says why there is none: a RefusedError, or a run that
// failed, whose folder is in the result if there is one. An error together with a
// verdict says why the verdict is not in the folder.
func Run(ctx context.Context, x Experiment, w Watch) (r Result, err error) {
	if _, err := x.FindPods(ctx); err != nil {
		return r, err
	}
	p, err := x.plan()
	if err != nil {
		return r, err
	}
	p.watch = w
	if err := p.System.Find(ctx, p.Place); err != nil && !errors.Is(err, systems.ErrToFetch) {
		return r, err // no run is created if something that it needs is missing
	}
	if err := errors.Join(p.findHardware(ctx), p.checkPods(ctx)); err != nil {
		return r, err
	}
	if r.Run, err = runs.Create(p.Store, p.info()); err != nil {
		return r, err
	}
	w.say("run %s, seed %d", r.Run.Dir, p.Seed)
	outcome := runs.Finished
	if p.Place == systems.Simulator {
		err = p.simulate(ctx, &r) // which records all or nothing
	} else {
		outcome, err = p.record(ctx, &r)
	}
	if ctx.Err() != nil {
		ctx = context.WithoutCancel(ctx) // what was recorded is judged
	}
	if err != nil {
		err = masked{oneLog{err}, p.masker()}
	}
	if err = errors.Join(err, r.Run.End(outcome, err)); err != nil {
		return r, fmt.Errorf("%w\n(partial results are in %s)", err, r.Run.Dir)
	}
	r.Verdict, err = Judge(ctx, r.Run, checker.Options{Timeout: p.CheckTimeout, Engine: p.Engine})
	if err == nil && ctx.Err() == nil && p.Engine != "" && p.Engine != checker.EngineAuto {
		err = keep(r.Run, r.Verdict) // Judge takes it for a second opinion
	}
	return r, err
}

// info returns the initial content of run.json.
func (p *plan) info() runs.Info {
	return runs.Info{
		Name: p.name(), System: p.System.Describe().Name, Deployment: string(p.Place),
		Settings: p.settings(), Seed: p.Seed, Model: p.offer.Model, Promises: systems.Promises(p.offer.Paths, p.Keys),
		Versions: map[string]string{"stalemate": Version(), "go": runtime.Version()},
		Command:  append([]string(nil), os.Args...),

		GuardsOff: p.guardsOff(),
	}
}

// record starts the system, does the experiment on it and ends it. The outcome counts only
// without an error.
func (p *plan) record(ctx context.Context, result *Result) (outcome runs.Outcome, err error) {
	run := result.Run
	begun := "starting"
	if p.Place == systems.Connected {
		begun = "connecting to"
	}
	unguard, err := p.guardContainers(run.Dir)
	if err != nil {
		return outcome, err
	}
	defer unguard()
	logs, endLogs, err := p.followLogs(run)
	if err != nil {
		return outcome, err
	}
	defer func() { err = errors.Join(err, endLogs()) }()
	started := p.watch.during(begun + " " + p.System.Describe().Name)
	running, err := p.startSystem(ctx, run.Path(NodesDir))
	started()
	if err != nil {
		return outcome, err
	}
	if p.watch.Started != nil {
		p.watch.Started(running)
	}
	r := &recording{plan: p, running: running, run: run, logs: logs}
	defer func() { err = errors.Join(err, running.Close(), r.readServerLogs(err)) }()
	if err := r.replan(ctx); err != nil {
		return outcome, err
	}
	if err := errors.Join(p.script.CheckCluster(r.cluster()), p.checkKills(), r.recordTmpfs(ctx)); err != nil {
		return outcome, err
	}
	info := run.Info
	maps.Copy(info.Versions, running.Versions())
	// A cluster that somebody else runs reports some of its settings, and these decide what it promises.
	if err := errors.Join(p.findOffer(), workloadNamed(p.Workload).check(p), p.checkStop()); err != nil {
		return outcome, err
	}
	info.Settings, info.Promises = p.settings(), systems.Promises(p.offer.Paths, p.Keys)
	if err := run.SetInfo(info); err != nil {
		return outcome, err
	}
	kind := workloadNamed(p.Workload)
	file, err := kind.file(run)
	if err != nil {
		return outcome, err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	rec := histories.NewRecorderAt(file, r.now)
	rec.Alias(r.aliases())
	r.rec = rec
	unobserve := r.observePods()
	w, err := kind.begin(ctx, r)
	if err == nil {
		err, outcome = r.phases(ctx, w), runs.Finished
		if ctx.Err() != nil { // an interrupt after this point takes nothing from the history
			outcome = runs.Interrupted
		}
		err = errors.Join(err, w.Close())
	}
	if r.start.Load() == nil { // the run has failed, and all that was logged came before the load
		err = errors.Join(err, r.startClock())
	}
	if err == nil {
		err = r.lateCrashes(ctx)
	}
	if err = errors.Join(err, unobserve(), rec.Close()); err != nil {
		return outcome, err
	}
	result.Counts = w.Counts()
	if err := keepHarmless(run, result.Counts); err != nil {
		return outcome, err
	}
	result.OffsetsBehind, err = w.Committed(context.WithoutCancel(ctx))
	return outcome, err
}

// startClock makes this moment 0 s of the history and of the servers' logs.
func (r *recording) startClock() error {
	start := clock.ThisMoment()
	r.start.Store(&start)
	r.logs.Begin(start.Mono)
	if r.keepsBeginning {
		if err := keepBeginning(r.run, start); err != nil {
			return err
		}
	}
	info := r.run.Info
	info.HistoryBegan = start.Wall.UTC()
	return r.run.SetInfo(info)
}

// now returns the time of the history. It is 0 until the load begins, so that it agrees with the times of
// schedules and of the progress. What happens before then is ordered by its position alone.
func (r *recording) now() int64 {
	start := r.start.Load()
	if start == nil {
		return 0
	}
	return int64(clock.Now() - start.Mono)
}

// errNothingSucceeded reports a run that shows nothing about the system.
var errNothingSucceeded = errors.New("no operation succeeded, so there is nothing to check")

// phases does the experiment. When ctx is over it heals, and returns without an error
// if something was recorded.
func (r *recording) phases(ctx context.Context, w work) error {
	if err := w.Setup(ctx); err != nil {
		return errors.Join(r.running.Died(), err)
	}
	systems.FlushDisks(r.running, systems.Breakable(r.running))
	if err := r.startClock(); err != nil {
		return err
	}
	before := w.Counts().OK
	missed, err := r.load(ctx, w)
	if r.notRestarted != nil { // final reads would only show that it is missing
		r.watch.say("%s did not restart; the history ends here", r.notRestarted[0].Node)
		return err
	}
	// A node that ended by itself is often why the rest failed.
	if err := errors.Join(r.running.Died(), err); err != nil {
		return err
	}
	if w.Counts().OK == before {
		return errNothingSucceeded
	}
	if ctx.Err() != nil {
		r.watch.say("all faults are healed; the history ends here")
		return r.warn(nil) // what was missed for lack of time goes without saying
	}
	if err := r.warn(missed); err != nil {
		return err
	}
	if r.stalled { // the schedule has waited already
		r.watch.say("%v; the history ends here", nemesis.ErrNotRecovered)
		return nil
	}
	r.watch.say("waiting until all nodes agree, for at most %s", r.Settle)
	settled := w.Settle(ctx)
	if ctx.Err() != nil {
		return nil
	}
	if settled != nil {
		r.watch.say("%v", settled)
	}
	return errors.Join(w.Final(ctx, settled == nil), r.running.Died(), r.rec.Err())
}

// warn records in the run what was asked for and not done. The verdict shows it.
func (r *recording) warn(missed []checker.Note) error {
	if w, ok := r.running.(systems.Warner); ok {
		missed = append(missed, notes(checker.CodeSystemRemark, w.Warnings())...)
	}
	if r.containers != nil {
		missed = append(missed, notes(checker.CodeSystemRemark, r.containers.Warnings())...)
	}
	if r.unbroken != "" {
		missed = append(missed, note(checker.CodeSystemRemark, r.unbroken))
	}
	if len(missed) == 0 {
		return nil
	}
	info := r.run.Info
	info.Warn(missed...)
	return r.run.SetInfo(info)
}

// load lets clients and nemesis work until the time is up, ctx is over or the history
// can no longer be written. It returns what did not happen as requested.
func (r *recording) load(ctx context.Context, w work) (missed []checker.Note, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	// A disruption that began late must not outlast the clients.
	breaking, heal := context.WithCancel(ctx)
	defer heal()
	seen := newObserved(w.Counts)
	schedule := &played{r: r}
	r.failovers = failover.NewWatch(r.Timeout)
	if r.hasFaults() { // it works on every event, under the recorder's lock
		r.rec.Observe(r.failovers.Observe)
	}
	n := &nemesis.Nemesis{
		Cluster: r.cluster(), Windows: r.windows, Healthy: r.Healthy, Rand: workloads.Rand(uint64(r.Seed), "fault targets"),
		Succession: r.succession(ctx), Script: r.script, Elections: &r.elections, Log: r.logOf, Played: schedule.add,
		Writes: r.failovers, KeyLeaders: r.failovers.KeyLeaders, Overdue: r.watch.Overdue,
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
			missed = append(missed, note(checker.CodeScheduleUnplayed, "the schedule was not carried out in full: "+why))
		},
		Note: func(e histories.Event) {
			seen.event(e)
			r.rec.Note(e)
		},
		Watch: func(what string) {
			seen.fault(what)
			if r.inPods != nil {
				r.inPods.SetFaulty(what != "")
			}
			if d, ok := r.running.(systems.Dating); ok {
				d.NoteFaults(what != "")
			}
			if r.watch.Fault != nil {
				r.watch.Fault(what)
			}
		},
	}
	var (
		wait   sync.WaitGroup
		broken error
		done   = make(chan struct{})
	)
	wait.Go(func() { r.followLeaders(breaking) })
	wait.Go(func() { r.failovers.Follow(breaking) })
	wait.Go(func() { r.failovers.Aim(ctx, breaking.Done(), r.spares.clients, r.spares.probe) })
	wait.Go(func() {
		broken = n.Run(breaking)
		died := r.running.Died()
		if r.notRestarted = notRestarted(broken, died); r.notRestarted != nil {
			broken, r.died = nil, died
			cancel(nil)
		} else if r.untilPlayed {
			awaitService(breaking, w.Counts, r.Healthy)
			cancel(nil)
		}
	})
	wait.Go(func() { r.follow(done, w, cancel) })
	start := time.Now()
	if r.StopOnViolation {
		wait.Go(func() { r.stopEarly(breaking, func() { cancel(errStopped) }) })
	}
	err = w.Load(ctx, r.Load)
	seen.end()
	heal()
	close(done)
	wait.Wait()
	if broken != nil {
		err = errors.Join(err, fmt.Errorf("injecting faults: %w", broken))
	}
	if missed = append(missed, seen.missed(r.plan)...); errors.Is(context.Cause(ctx), errStopped) {
		missed = []checker.Note{note(checker.CodeStoppedEarly, r.stopped(time.Since(start)))}
	}
	return missed, errors.Join(err, schedule.close(), r.rec.Err())
}

// follow reports the progress of the load once a second, and cancels the load if the
// history can no longer be written.
func (r *recording) follow(done <-chan struct{}, w work, cancel context.CancelCauseFunc) {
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
			if r.watch.Load != nil {
				r.watch.Load(now.Sub(start), r.Load, w.Counts())
			}
		}
	}
}
