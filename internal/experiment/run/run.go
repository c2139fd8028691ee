// Package run records one experiment. It starts the system in its place, lets clients work while the
// nemesis injects faults, heals, waits for the system to settle, and has everything read once more. It
// knows a place only as a place.Deployment, and make lint checks that it imports none.
//
// In Kafka, compare_metadata.go then compares all copies of the metadata, before the run's topic is removed.
//
// A run only records, and the check that counts comes afterwards. So a run that was killed can still be judged.
//
// Up to the final reads, leaders.go has package roles record who leads. Package failover watches the
// history for the new leader's first write. That ends a fault aimed at the old one (succession.go), and
// tells the spare clients what to send. With --max-overlap or --by-work, overlaps.go lets the faults and the load
// last until the old leader has stopped or has exceeded the limit.
//
// While the history is recorded, so_far.go judges it from time to time, by the rules of the final answer. With that,
// stop.go ends a run that is certain to fail, and repeat_faults.go lets one go on that has not yet tested what it set out to.
package run

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xerrors"
	"github.com/stalemate-io/stalemate/internal/crashimage"
	"github.com/stalemate-io/stalemate/internal/driving/overlap"
	"github.com/stalemate-io/stalemate/internal/experiment/failover"
	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/experiment/load"
	"github.com/stalemate-io/stalemate/internal/experiment/place"
	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/machine/nodefiles"
	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
	"github.com/stalemate-io/stalemate/internal/reading/serverlog"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/clock"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/workloads"
)

// Job is an experiment that is ready to be recorded.
type Job struct {
	Plan  *plan.Plan
	Place place.Deployment
	// Confirmed is as in place.Needs.
	Confirmed bool
	// Store is where the run's folder is created.
	Store string
	Watch Watch
	// Recovery, if not nil, is the image from which the nodes start. It takes the place of the load and the faults.
	Recovery *crashimage.Recovery
	// Info returns what run.json says about a plan. It is asked again once the cluster is known.
	Info func(*plan.Plan) runs.Info
	// Preflight, if not nil, checks before the load that the operations on keys work. It is passed to load.Env.
	Preflight func(context.Context, load.Data) error
	// WritesInBatches makes the history reach its file only when the faults change, and at the end. That
	// saves a tenth of a run in virtual time. If the process dies, the operations since then are lost.
	WritesInBatches bool
	// HistoryBegins, if not nil, is called at 0 s of the history.
	HistoryBegins func()
}

// Result is the result of an experiment.
type Result struct {
	Run *runs.Run
	// Verdict is nil until the run has been judged, which Record does not do.
	Verdict *verdicts.Verdict
	// Counts is the number of operations by outcome.
	Counts workloads.Counts
	// OffsetsBehind is the largest number of records of its metadata log by which
	// the system's answers were behind, by read path. Systems without such a log
	// have none.
	OffsetsBehind map[string]int64
	// LoadBegan is set if the workload could be set up.
	LoadBegan bool
	// Images is nil unless Watch.Images has asked for them, and the load began. The caller must release them.
	Images *crashimage.Set
	// MajorityServed is set if a recovery has done all its steps with a majority.
	MajorityServed bool
}

// activeRun is a run in progress.
type activeRun struct {
	*plan.Plan
	job    Job
	watch  Watch
	run    *runs.Run
	result Result
	mask   secrets.Mask
	nodes  *nodefiles.Folder

	cluster   *place.Cluster
	identity  *systems.Identity // nil unless the run saves images, or begins with one
	images    *crashimage.Saver // nil unless it saves them
	startTook time.Duration
	clients   *load.Env
	rec       *histories.Recorder
	batches   *lockedBuffer // nil unless the job WritesInBatches
	logs      *serverlog.Follower
	start     atomic.Pointer[clock.Moment] // of the load; nil until then

	failovers *failover.Watch
	overlaps  *overlap.Watch // nil unless the requirements need overlaps to be measured
	// whyAwayByRole is roles.Follower.WhyAway.
	whyAwayByRole func(node string, healed time.Time) string
	elections     nemesis.Elections
	notRestarted  []runs.NotRestarted
	died          error // how the nodes in notRestarted ended
	stalled       bool  // the schedule ended with nemesis.ErrNotRecovered
	// writesTimedOut describes the first wait of the schedule that failed for that reason, or is empty.
	writesTimedOut string
}

// Record does an experiment, and leaves a run's folder that is ready to be judged. If ctx is over before
// the end, it heals and ends everything in order. If the run fails, the result has its folder. None is
// created if the place lacks something, and none is left if the cluster turns out not to allow the experiment.
func Record(ctx context.Context, job Job) (Result, error) {
	if err := job.checkRecovery(); err != nil {
		return Result{}, err
	}
	needs := job.withImageNeeds(place.NeedsOf(job.Plan))
	needs.Confirmed = job.Confirmed
	if err := job.Place.Find(ctx, needs); err != nil {
		return Result{}, err
	}
	created, err := runs.Create(job.Store, job.Info(job.Plan))
	if err != nil {
		return Result{}, err
	}
	r := &activeRun{Plan: job.Plan, job: job, watch: job.Watch, run: created, result: Result{Run: created}, mask: maskOf(job.Plan.Site.System)}
	r.watch.printProgress("run %s, seed %d", created.Dir, r.Seed)
	if r.Schedule != "" {
		r.sayLeftOut()
	}
	if r.nodes, err = r.openNodesFolder(); err != nil {
		return Result{}, errors.Join(err, runfolder.Discard(created.Dir))
	}
	needs.Dir = r.nodes.Path
	needs.FinalDir = r.nodes.Final
	needs.Say = job.Watch.Say
	needs.Hide = r.mask.Hide
	r.identity = needs.Identity
	outcome, err := r.startAndRun(ctx, needs)
	r.finishImages()
	if isOnlyRefusal(err) && r.rec == nil {
		return Result{}, errors.Join(err, r.nodes.Close(), runfolder.Discard(created.Dir))
	}
	if err != nil {
		err = secrets.HideInError(oneLog{err}, r.maskError)
	}
	err = errors.Join(err, r.closeNodesFolder())
	if err = errors.Join(err, created.End(outcome, err)); err != nil {
		return r.result, fmt.Errorf("%w\n(partial results are in %s)", err, created.Dir)
	}
	return r.result, nil
}

// isOnlyRefusal reports whether a run was refused, and nothing else went wrong. If the place could not be
// restored, stalemate clean needs the run's folder.
func isOnlyRefusal(err error) bool {
	isOther := func(err error) bool { return !errors.As(err, new(*plan.RefusedError)) }
	return err != nil && !slices.ContainsFunc(xerrors.Unjoin(err), isOther)
}

// startAndRun starts the system, does the experiment on it and ends it. The outcome counts only
// without an error.
func (r *activeRun) startAndRun(ctx context.Context, needs place.Needs) (outcome runs.Outcome, err error) {
	stopWatchdog, err := place.StartWatchdog(r.Site, r.run.Dir)
	if err != nil {
		return outcome, err
	}
	defer stopWatchdog()
	endLogs, err := r.followLogs()
	if err != nil {
		return outcome, err
	}
	defer func() { err = errors.Join(err, endLogs()) }()
	needs.Print = r.logs.Print
	if err := r.startCluster(ctx, needs); err != nil {
		return outcome, err
	}
	if r.cluster.Simulate != nil {
		r.result.OffsetsBehind, err = r.cluster.Simulate(ctx, r.Plan, r.run)
		if err != nil && errors.Is(err, ctx.Err()) {
			return runs.Interrupted, nil
		}
		return runs.Finished, err
	}
	if r.watch.Started != nil {
		r.watch.Started(r.cluster.Running)
	}
	defer func() { err = errors.Join(err, r.cluster.Close(), r.readServerLogs(err)) }()
	if err := r.fitToCluster(ctx); err != nil {
		return outcome, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if awaitLoss := r.cluster.AwaitLoss; awaitLoss != nil {
		stop := background.Start(ctx, func(ctx context.Context) {
			if awaitLoss(ctx) {
				cancel()
			}
		})
		defer stop()
	}
	return r.recordHistory(ctx)
}

func (r *activeRun) startCluster(ctx context.Context, needs place.Needs) (err error) {
	if r.Site.Starting != "" && !needs.Stopped {
		done := r.watch.sayWhileBusy(r.Site.Starting + " " + r.Site.System.Describe().Name)
		defer done()
	}
	began := time.Now()
	r.cluster, err = r.job.Place.Start(ctx, needs)
	r.startTook = time.Since(began)
	return err
}

// recordHistory lets the clients work in all phases, and then adds what the system committed.
func (r *activeRun) recordHistory(ctx context.Context) (outcome runs.Outcome, err error) {
	file, err := load.Named(r.Workload).CreateFile(r.run)
	if err != nil {
		return outcome, err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	r.rec = histories.NewRecorderAt(file, r.historyTime)
	if r.job.WritesInBatches {
		r.batches = &lockedBuffer{buffer: bufio.NewWriterSize(file, 64<<10)}
		r.rec = histories.NewRecorderAt(r.batches, r.historyTime)
	}
	if aliases := r.cluster.Can.Aliases; aliases != nil {
		r.rec.Alias(aliases())
	}
	r.clients = &load.Env{
		Spec: r.Work, Cluster: r.cluster.ClusterWithAbilities, Connected: r.Site.Kind == systems.Connected, Hosts: r.cluster.Hosts,
		NeedsSpares: r.needsSpares(), Preflight: r.job.Preflight,
		Store: r.job.Store, Run: r.run, Recorder: r.rec, Say: r.watch.printProgress,
		AwaitWrite: func(ctx context.Context) { r.failovers.AwaitWrite(ctx, 1) },
	}
	if r.job.Recovery != nil {
		r.clients.ResumedKeys = r.job.Recovery.Source.KeysName
	}
	unobserve := r.observePlace()
	w, err := r.clients.Begin(ctx)
	if err == nil {
		err = r.runPhases(ctx, w)
		outcome = runs.Finished
		if ctx.Err() != nil { // an interrupt after this point takes nothing from the history
			outcome = runs.Interrupted
		}
		err = errors.Join(err, w.Close())
	}
	if r.start.Load() == nil { // the run has failed, and all that was logged came before the load
		err = errors.Join(err, r.startClock())
	}
	// The clients have ended, or this wait would look like an outage.
	if err == nil && r.cluster.LateCrashes != nil && r.notRestarted == nil {
		err = r.cluster.LateCrashes(ctx)
	}
	if err = errors.Join(err, unobserve(), r.rec.Close(), r.batches.flush()); err != nil {
		return outcome, err
	}
	r.result.Counts = w.Counts()
	if err := folder.UpdateInfo(r.run, func(info *runs.Info) { info.Harmless = folder.Harmless(r.result.Counts) }); err != nil {
		return outcome, err
	}
	r.result.OffsetsBehind, err = w.Committed(context.WithoutCancel(ctx))
	if err != nil {
		return outcome, err
	}
	return outcome, r.confirmTrouble()
}

// needsSpares reports whether a fault may make the leader change.
func (r *activeRun) needsSpares() bool {
	hasLeaders := !r.Site.Shape.Leaderless || r.Work.Offer.KeyLeaders
	return r.SpareClients > 0 && r.HasFaults() && len(r.cluster.Nodes()) > 1 && hasLeaders
}

// observePlace records in the history what the place does to the nodes, until stop is called. That adds
// the place's warnings to the run.
func (r *activeRun) observePlace() (stop func() error) {
	if r.cluster.Observe != nil {
		r.cluster.Observe(func(f histories.Fault) { f.Instant(r.rec.Note) })
	}
	return func() error {
		if r.cluster.Observe != nil {
			r.cluster.Observe(nil)
		}
		return folder.Warn(r.run, remarksOf(r.cluster.Warnings))
	}
}

// remarksOf returns the warnings of a system or a place. list may be nil.
func remarksOf(list func() []string) []verdicts.Note {
	if list == nil {
		return nil
	}
	return folder.Notes(verdicts.CodeSystemRemark, list()...)
}

// startClock makes this moment 0 s of the history and of the servers' logs.
func (r *activeRun) startClock() error {
	start := clock.ThisMoment()
	r.start.Store(&start)
	r.logs.Begin(start.Mono)
	if r.job.HistoryBegins != nil {
		r.job.HistoryBegins()
	}
	if err := r.clients.StartClock(start); err != nil {
		return err
	}
	return folder.UpdateInfo(r.run, func(info *runs.Info) { info.HistoryBegan = start.Wall.UTC() })
}

// historyTime returns the time of the history. It is 0 until the load begins, so that it agrees with the times of
// schedules and of the progress. What happens before then is ordered by its position alone.
func (r *activeRun) historyTime() int64 {
	start := r.start.Load()
	if start == nil {
		return 0
	}
	return int64(clock.Now() - start.Mono)
}

// errNothingSucceeded reports a run that shows nothing about the system.
var errNothingSucceeded = errors.New("no operation succeeded, so there is nothing to check")

// prepareLoad sets up the clients and the faults, or restores an image. It returns the signs of life of the nodes.
func (r *activeRun) prepareLoad(ctx context.Context, w load.Work) ([]signOfLife, error) {
	if r.job.Recovery != nil {
		return nil, r.restoreImage(w)
	}
	if err := w.Setup(ctx); err != nil {
		return nil, err
	}
	if err := nemesis.Prepare(ctx, r.cluster.ClusterWithAbilities, r.PossibleFaults()); err != nil {
		return nil, err
	}
	signs := r.signsOfLife(ctx)
	systems.FlushDisks(r.cluster.ClusterWithAbilities, systems.Breakable(r.cluster.ClusterWithAbilities))
	r.beginImages()
	return signs, nil
}

// runPhases does the experiment. When ctx is over it heals, and returns without an error
// if something was recorded.
func (r *activeRun) runPhases(ctx context.Context, w load.Work) error {
	signs, err := r.prepareLoad(ctx, w)
	if err != nil {
		return errors.Join(r.cluster.Died(), err)
	}
	r.result.LoadBegan = true
	if err := r.startClock(); err != nil {
		return err
	}
	r.failovers = failover.NewWatch(r.Timeout)
	if r.HasFaults() || r.job.Recovery != nil { // it works on every event, under the recorder's lock
		r.observeHistory()
	}
	r.noteMembers()
	for _, e := range r.Declarations() {
		r.rec.Note(e)
	}
	if found := r.cluster.Can.LeaderOnly; found != nil {
		defer func() { r.noteLeaderOnly(found()) }()
	}
	unfollow := sync.OnceFunc(r.followLeaders())
	defer unfollow()
	before := w.Counts().OK
	var missed []verdicts.Note
	if r.job.Recovery != nil {
		err = r.recoverCluster(ctx, w)
	} else {
		missed, err = r.loadUnderFaults(ctx, w)
	}
	if r.notRestarted != nil { // final reads would only show that it is missing
		r.watch.printProgress("%s did not restart; the history ends here", r.notRestarted[0].Node)
		return err
	}
	// A node that ended by itself is often why the rest failed.
	if err := errors.Join(r.cluster.Died(), err); err != nil {
		return err
	}
	if w.Counts().OK == before && !r.IsElection() && r.job.Recovery == nil {
		return errNothingSucceeded
	}
	if ctx.Err() != nil {
		r.watch.printProgress("all faults are healed; the history ends here")
		return r.recordWarnings(nil) // what was missed for lack of time goes without saying
	}
	if err := r.recordWarnings(missed); err != nil {
		return err
	}
	if r.stalled { // the schedule has waited already
		r.watch.printProgress("%v; the history ends here", nemesis.ErrNotRecovered)
		return nil
	}
	healed := time.Now()
	settled, err := r.awaitAgreement(ctx, w)
	if err != nil || ctx.Err() != nil {
		return err
	}
	err = w.Final(ctx, settled)
	if r.images != nil && settled {
		r.images.SaveControl() // later data is more likely to show that the nodes cannot start from a copy
	}
	unfollow() // a node is asked one question at a time
	if err == nil && r.cluster.Died() == nil {
		err = r.compareMetadata(ctx, healed)
	}
	return errors.Join(err, folder.Warn(r.run, nodesDown(ctx, signs)), r.cluster.Died(), r.rec.Err())
}

// recordWarnings records in the run what was asked for and not done. The verdict shows it.
func (r *activeRun) recordWarnings(missed []verdicts.Note) error {
	return folder.Warn(r.run, slices.Concat(missed, remarksOf(r.cluster.Can.ListWarnings), r.LeftOut))
}
