package bubble

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual"
	"github.com/stalemate-io/stalemate/internal/hunt/lab"
	"github.com/stalemate-io/stalemate/internal/judging/runcheck"
	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Lab does the runs of one call of Enter. It implements lab.Lab.
type Lab struct {
	store      virtual.System
	flags      []lab.Flag // the user's
	assignment assignment
	dir        string // for temporary files
	// program is the executable of seeded workers, or "". processors holds one value for each seeded
	// worker that is running.
	program        seeded.Program
	processors     chan struct{}
	mains          []seeded.Main
	brokenInSurvey string
	// Ready is when the program of its workers had been built.
	Ready time.Time

	mu    sync.Mutex
	idle  []*workerProcess
	known learnedFacts
	// lastPlay is the latest run with the seeded runtime that was no trial of a search.
	lastPlay replayableRequest
	// failover is the shortest that a hunt has measured. The settings that follow from it slow a cluster
	// down, so the latest measurement would grow without end.
	failover time.Duration
}

// IsSeeded reports whether the workers have the seeded runtime.
func (l *Lab) IsSeeded() bool { return l.program != "" }

// Mistake is something wrong with a test, which no other run would get past.
type Mistake struct {
	Text string
	// Schedule and Flags come from the run that showed it. The schedule may be empty.
	Schedule string
	Flags    []lab.Flag
}

func (m *Mistake) Error() string { return m.Text }

// Survey does a short run without faults. It has the preflight, and finds out what later runs need to know.
//
// A node that does not stop here is a mistake. Under faults it is only remarked on, since libraries have rare
// races in their shutdown.
func (l *Lab) Survey(ctx context.Context) error {
	flags := slices.Concat(l.flags, []lab.Flag{
		{Name: "faults", Value: "none"}, {Name: "schedule", Value: ""}, {Name: "time", Value: "1s"}, {Name: lab.FirstStartSetting, Value: ""},
		{Name: "rate", Value: "100"}, // at a low one, all operations of that second might go to followers
	})
	ended := l.Record(ctx, l.dir, flags)
	if ended.Failure != nil && ended.Invariant == "" && l.currentKnowledge().awaitedInput { // a server may read all of its input before it serves
		l.updateKnowledge(func(k *learnedFacts) { k.Facts = virtual.Facts{ClosedInput: true} })
		if again := l.Record(ctx, l.dir, flags); again.Failure == nil {
			ended = again
		}
	}
	if left := l.currentKnowledge().left; left != "" && ended.Failure == nil {
		return errors.New(left + "\nMake them end with that context, for example by context.AfterFunc(ctx, server.Close).")
	}
	if ended.Invariant != "" && l.currentKnowledge().Surveyed { // the trials should make a finding of that
		l.brokenInSurvey = ended.Invariant
		return nil
	}
	return ended.Failure
}

// BrokenInSurvey returns an error if the survey has broken an invariant that is not known. Trials
// may not do that again, since they have no preflight.
func (l *Lab) BrokenInSurvey(known lab.Ignored) error {
	if l.brokenInSurvey == "" || known.Has(lab.BrokenInvariant+": "+l.brokenInSurvey) {
		return nil
	}
	return fmt.Errorf("%s in the preflight, which has no faults: %s", lab.BrokenInvariant, l.brokenInSurvey)
}

// Remarks says what the runs have shown that is no finding.
func (l *Lab) Remarks() (all []string) {
	if !l.store.Claims && !slices.Contains(l.currentKnowledge().LeaderOnly, "") {
		all = append(all, "Several nodes accept writes, so the leader is not known and no fault was aimed at it. If there is one, set Cluster.Leads.")
	}
	if l.currentKnowledge().LocksDisk {
		all = append(all, "The nodes hold a mutex while they use their disks, so no call of a disk can take virtual time. A slow disk holds back its node's messages instead.")
	}
	if left := l.currentKnowledge().left; left != "" {
		all = append(all, "In some trials, "+left)
	}
	return append(all, l.Caveats()...)
}

func (l *Lab) currentKnowledge() learnedFacts {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.known
}

func (l *Lab) updateKnowledge(change func(*learnedFacts)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	change(&l.known)
}

func (l *Lab) Prepare(flags []lab.Flag) (lab.Experiment, error) {
	store := l.store
	store.Facts = l.currentKnowledge().Facts
	flags = slices.Concat(flags, l.flags, []lab.Flag{{Name: "faults", Value: "none"}})
	x, err := newExperiment(store, flags)
	if err != nil {
		return lab.Experiment{}, err
	}
	var compare func(first, second string) (string, error)
	if l.IsSeeded() {
		compare = ComparePlays
	}
	return lab.Experiment{
		Traits:  lab.Traits{Cheap: true, Undisturbed: true, OneShape: true},
		Compare: compare, Dispensable: []string{"preempt", "duplicates", "loss", "late", lab.FirstStartSetting},
		FirstStartFaults: func(actions []string) systems.Choice {
			return systems.OneOf(lab.FirstStartSetting, store.EarlyCrashes(actions)...)
		},
		System: x.store, Place: systems.InProcess, Workload: x.Workload, Clients: x.Clients, Rate: x.Rate,
		Load: x.Load, Settle: x.Settle, Timeout: x.Timeout, UsualTimeout: store.Describe().Usual.Timeout, Settings: x.allSettings(),
		Open: func(string) bool { return true },
		Choices: func(failover time.Duration, overwrites bool) []systems.Choice {
			return x.huntChoices(l.updateShortestFailover(failover), overwrites)
		},
		Check: func() error {
			_, _, err := x.checkedPlan(nil)
			return err
		},
		Shape:    func(context.Context) (systems.Shape, error) { return systems.ShapeIn(x.store, systems.InProcess), nil },
		HasDisks: func(context.Context) bool { return true },
		Run:      func(ctx context.Context, job lab.Job) lab.Ended { return l.runTrial(ctx, flags, job) },
	}, nil
}

func (l *Lab) updateShortestFailover(failover time.Duration) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.failover = min(cmp.Or(l.failover, failover), failover)
	return l.failover
}

// Clean does nothing, since nodes end with their worker.
func (*Lab) Clean(string) error { return nil }

// runTrial records and checks a trial of a hunt.
func (l *Lab) runTrial(ctx context.Context, flags []lab.Flag, job lab.Job) lab.Ended {
	length := job.Load
	if job.Schedule != "" {
		length = l.store.Describe().Usual.Load // which is fitted to the schedule
	}
	r := request{Store: job.Store, Ignore: job.Ignore, Searching: job.Enough != nil, Flags: slices.Concat(flags, []lab.Flag{
		{Name: "schedule", Value: job.Schedule}, {Name: "time", Value: length.String()},
		{Name: "settle", Value: job.Settle.String()}, {Name: "op-timeout", Value: job.Timeout.String()},
	})}
	if job.Healthy > 0 {
		r.Flags = append(r.Flags, lab.Flag{Name: "fault-rest", Value: job.Healthy.String()})
	}
	ended := l.recordWithRetries(ctx, r, job.Schedule, job.Enough)
	for _, usual := range []lab.Flag{usualDate, usualHandshakes} { // a play would not have them by default
		if l.IsSeeded() && !slices.ContainsFunc(flags, func(f lab.Flag) bool { return f.Name == usual.Name }) {
			ended.Chosen = append(ended.Chosen, usual)
		}
	}
	if m, ok := errors.AsType[*Mistake](ended.Failure); ok {
		text, _ := os.ReadFile(job.Schedule) // a trial without faults has none
		m.Schedule = string(text)
		m.Flags = slices.Concat(flags[:len(flags)-1], ended.Chosen)
	}
	if ended.Run != nil && job.Required != nil {
		ended.Run.Info.Required = job.Required
		if err := ended.Run.SetInfo(ended.Run.Info); err != nil {
			return lab.Ended{Failure: err}
		}
	}
	if ended.Failure == nil {
		_, ended.Verdict, ended.Failure = runcheck.RecoverAndJudge(ctx, ended.Run, checker.Options{Timeout: job.CheckTimeout})
	}
	return ended
}

// Record does one run in a store, and does not check it.
func (l *Lab) Record(ctx context.Context, store string, flags []lab.Flag) lab.Ended {
	return l.recordWithRetries(ctx, request{Store: store, Flags: flags}, "", nil)
}

// maxStopAttempts is how often a run is tried if a node panics or hangs after it was told to stop. Libraries
// have rare races there, which a process that is killed never meets.
const maxStopAttempts = 3

// recordWithRetries sends a request, and again if the worker's end has only taught something about the store.
func (l *Lab) recordWithRetries(ctx context.Context, r request, schedule string, enough func() bool) lab.Ended {
	r.Flags = slices.Concat([]lab.Flag{usualDate}, r.Flags) // the clock of a worker is not real
	r.Mains = l.mains
	for tries := 1; ; {
		r.learnedFacts = l.currentKnowledge()
		r.Now = time.Now()
		l.rememberPlay(r, schedule)
		a, err := l.attemptOnWorker(ctx, r, enough)
		if err != nil {
			return lab.Ended{Failure: err}
		}
		for _, remark := range a.remarks {
			l.updateKnowledge(func(k *learnedFacts) { k.remarks = withRemark(k.remarks, remark) })
		}
		if a.done != nil {
			return l.finishedRun(a)
		}
		d := a.causeOfDeath()
		call := a.fatalCall(d)
		switch {
		case !a.ready:
			return endedByMistake("the test ended before it reached this call again. It is run from its beginning in further processes, so it must do the same each time. It printed:\n" + a.outputTail())
		case a.stalled != nil && a.stalled.OnDisk:
			l.updateKnowledge(func(k *learnedFacts) { k.LocksDisk = true })
		case a.stalled != nil && a.crashed[a.stalled.Start] && tries < maxStopAttempts:
			tries++
		case a.stalled != nil:
			return endedByMistake(a.stalled.Why + l.endsOfLogs(a))
		case a.dir == "":
			return endedByMistake("a worker ended between two runs:\n" + d.text)
		case !r.Surveyed && !r.Ports && a.exiting != nil && a.exiting.WrongType: // as in Listener.Addr().(*net.TCPAddr)
			l.updateKnowledge(func(k *learnedFacts) { k.Ports = true })
		case call != "":
			l.updateKnowledge(func(k *learnedFacts) { k.FatalCalls = append(slices.Clip(k.FatalCalls), call) })
		case !a.crashed[d.start]:
			run, failure := a.completeRunFolder(d, schedule)
			failure = errors.Join(failure, a.addRemarksTo(run))
			if !r.Surveyed {
				failure = errors.Join(failure, l.adviceOnFirstExit(a.exiting))
			}
			return lab.Ended{
				Run: run, Failure: failure, Unformed: a.endedAfterEarlyCrash(), GaveUpOnPeer: a.gaveUpOnCrashedPeer(),
				Chosen: a.chosenSettings(), Progress: lab.Progress{Started: true},
			}
		case tries == maxStopAttempts:
			return endedByMistake(d.start.Node + " ended the process after it was told to stop. Once the context of Start is over, its sockets are closed, and their errors are no reason to exit:\n" + d.text)
		default:
			tries++
		}
		if err := os.RemoveAll(a.dir); err != nil {
			return lab.Ended{Failure: err}
		}
	}
}

// adviceOnFirstExit says what a test may lack whose program exits without any fault. e may be nil, and so may the result.
func (l *Lab) adviceOnFirstExit(e *virtual.Exit) error {
	switch {
	case e == nil, l.store.ProgramOf(e.Node) == nil:
	case e.Status == 0:
		return errors.New("(if the program is a tool that sets the cluster up, set Program.Once)")
	case len(l.store.Nodes)+len(l.store.Controllers) > 1 && !(l.store.StartsInOrder && l.store.HasReady):
		return errors.New("(if it needs another node to be up, set Cluster.StartInOrder and Cluster.Ready)")
	}
	return nil
}

func endedByMistake(text string) lab.Ended { return lab.Ended{Failure: &Mistake{Text: text}} }

// finishedRun returns a run that its worker has ended in order.
func (l *Lab) finishedRun(a *requestOutcome) lab.Ended {
	l.updateKnowledge(func(k *learnedFacts) { k.awaitedInput = a.done.AwaitedInput })
	if a.done.TestFailed && a.done.Invariant == "" && a.done.IgnoredInvariant == "" {
		return endedByMistake("a node has failed the test:\n" + a.outputTail() + l.endsOfLogs(a))
	}
	if a.done.Mistake != "" {
		return endedByMistake(a.done.Mistake + l.endsOfLogs(a))
	}
	l.updateKnowledge(func(k *learnedFacts) {
		k.Surveyed = a.done.Facts.Surveyed
		k.LeaderOnly = a.done.Facts.LeaderOnly
		k.VagueFollowers = a.done.Facts.VagueFollowers
		k.left = cmp.Or(k.left, a.done.Left)
	})
	ended := lab.Ended{Progress: a.done.Progress, Invariant: a.done.Invariant, IgnoredInvariant: a.done.IgnoredInvariant, FailedTest: a.done.TestFailed, Chosen: a.chosenSettings()}
	if a.done.Failure != "" {
		ended.Failure = errors.New(a.done.Failure)
	}
	if ended.Failure != nil && a.earlyCrash != nil && !a.done.LoadBegan && ended.Invariant == "" {
		ended.Unformed = true
		ended.Failure = fmt.Errorf("%s, and then: %w", a.earlyCrash.Story, ended.Failure)
	}
	if a.dir != "" {
		var err error
		ended.Run, err = runs.Open(a.dir)
		ended.Failure = cmp.Or(ended.Failure, err, a.addRemarksTo(ended.Run))
	}
	return ended
}

// endsOfLogs returns the last lines that the nodes have logged in a run which is not kept.
func (l *Lab) endsOfLogs(a *requestOutcome) (text string) {
	const maxLines = 8
	for _, node := range slices.Concat(l.store.Nodes, l.store.Controllers) {
		if tail := local.Tail(virtual.LogPath(filepath.Join(a.dir, runs.NodesDir), node), maxLines); tail != "" {
			text += fmt.Sprintf("\n\nThe log of %s ends with:\n%s", node, tail)
		}
	}
	return text
}

// chosenSettings returns the flags that make a replay end where this run did.
func (a *requestOutcome) chosenSettings() []lab.Flag {
	if a.cutAfter == 0 {
		return nil
	}
	return []lab.Flag{{Name: lab.MovesSetting, Value: strconv.Itoa(a.cutAfter)}}
}
