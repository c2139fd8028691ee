package bubble

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/virtual/kernel"
	"github.com/stalemate-io/stalemate/internal/experiment/load"
	"github.com/stalemate-io/stalemate/internal/experiment/place"
	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/experiment/run"
	"github.com/stalemate-io/stalemate/internal/hunt/lab"
	"github.com/stalemate-io/stalemate/internal/machine/outfile"
	"github.com/stalemate-io/stalemate/internal/machine/testreports"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/nemesis"
)

// worker does the runs that the test's own process asks for. It implements virtual.Supervisor.
type worker struct {
	t     *testing.T
	store virtual.System
	virtualTime
	// busy is set during a run, and enough once that is to end early.
	busy, enough atomic.Bool
	// ticks advances with the virtual clock.
	ticks, diskWaits atomic.Int64

	kernel *kernel.Kernel

	// messages is nil in a trial of a search.
	messages *messageRecorder

	mu           sync.Mutex
	violations   violations
	running      map[virtual.IncarnationID]bool
	historyBegan time.Time
}

// serveRequests returns when the test's own process has no more requests.
func serveRequests(t *testing.T, store virtual.System) {
	runtime.GOMAXPROCS(1)
	if os.Getenv("GOGC") == "" && len(store.Programs) == 0 { // clients make little garbage
		debug.SetGCPercent(400)
	}
	outfile.SkipSyncs()
	store.Seeded = seeded.Active()
	w := &worker{t: t, store: store, virtualTime: newVirtualTime()}
	requests := make(chan request)
	if isDebugged {
		go forwardRequestOfDebugger(requests)
	} else {
		go w.forwardRequests(requests)
		go w.watchForStoppedClock()
	}
	sendNote(workerMessage{Ready: true})
	w.serveAll(w, requests)
}

func (w *worker) serve(r request) {
	w.busy.Store(true)
	result := w.recordAndAwaitNodes(r)
	w.busy.Store(false)
	sendNote(workerMessage{Done: &result})
}

// forwardRequests passes on the requests. A run in progress is abandoned if the test's own process is gone.
func (w *worker) forwardRequests(requests chan<- request) {
	defer close(requests)
	for input := json.NewDecoder(os.Stdin); ; {
		var r request
		err := input.Decode(&r)
		if err != nil && w.busy.Load() {
			os.Exit(1)
		}
		if err != nil {
			return
		}
		w.enough.Store(r.Enough)
		if !r.Enough {
			requests <- r
		}
	}
}

// notes is the standard output before any test has replaced it.
var notes = os.Stdout

func sendNote(n workerMessage) {
	if isDebugged {
		return
	}
	text, _ := json.Marshal(n)                               // its types can be encoded
	_, _ = notes.WriteString(noteMark + string(text) + "\n") // if the reader is gone, so is the input
}

// recordAndAwaitNodes records a run, and waits until its nodes have stopped.
func (w *worker) recordAndAwaitNodes(r request) (result runEnd) {
	ctx, endRun := context.WithCancel(context.Background())
	defer endRun()
	w.beginRun(r)
	w.mu.Lock()
	w.running = map[virtual.IncarnationID]bool{}
	w.violations = violations{ignore: r.Ignore}
	if r.Surveyed { // the trials need all that a survey finds
		w.violations.endRun = endRun
	}
	w.historyBegan = time.Time{}
	w.mu.Unlock()
	w.messages = nil
	failedBefore := w.t.Failed()
	stopTicking := w.signalClockAdvances()
	defer stopTicking()
	goroutines := runtime.NumGoroutine()
	err := w.recordRun(ctx, r, &result)
	if err != nil {
		result.Failure = cmp.Or(result.Failure, err.Error())
	}
	// In a trial, its faults may be to blame for these.
	neverServed := !r.Surveyed && (errors.As(err, new(virtual.FormingError)) || errors.Is(err, virtual.ErrNoLineLeads))
	if errors.As(err, new(*plan.RefusedError)) || errors.As(err, new(*virtual.PreflightError)) || neverServed {
		result.Mistake = result.Failure
	}
	result.AwaitedInput = w.kernel.AwaitedInput()
	result.Left = w.awaitNodes(goroutines)
	result.TestFailed = w.t.Failed() && !failedBefore
	return result
}

func (w *worker) recordRun(ctx context.Context, r request, result *runEnd) error {
	if err := checkDumps(); err != nil {
		return &plan.RefusedError{Err: err}
	}
	store := w.store
	store.Facts = r.Facts
	for i := range store.Programs {
		store.Programs[i].Built = r.Mains[i]
	}
	x, err := newExperiment(store, r.Flags)
	if err != nil {
		return &plan.RefusedError{Err: err}
	}
	x.conditions.Ports = x.conditions.Ports || r.Ports
	p, in, err := x.checkedPlan(w)
	if err != nil {
		return err
	}
	in.Kernel = w.kernel
	in.Dir = nodesDir
	in.DebuggedNode = os.Getenv(nodeVariable)
	job := run.Job{
		Plan: p, Place: announcingDeployment{in, w, r.Surveyed && !r.Searching}, Store: r.Store, WritesInBatches: r.Searching, Watch: w.watchOf(r, x, &result.Progress),
		HistoryBegins: w.beginHistory,
		Info: func(p *plan.Plan) runs.Info {
			info := x.runInfo(testreports.Name(w.t), p)
			info.Started = r.Now
			return info
		},
	}
	var waits string
	job.Watch.Skipped = func(step nemesis.Step, why error) {
		result.Progress.Skipped(step, why)
		if result.Progress.Stalled {
			waits = w.describeWaits()
		}
	}
	if !r.Surveyed {
		job.Preflight = func(ctx context.Context, data load.Data) error {
			return virtual.Survey(ctx, data, p.Work, x.skipPreflight)
		}
	}
	ahead := time.Since(r.Now)
	recorded, err := run.Record(ctx, job)
	err = errors.Join(err, w.messages.saveMessages())
	result.LoadBegan = recorded.LoadBegan
	result.Facts = x.store.Facts
	if recorded.Run == nil {
		return err
	}
	if waits != "" {
		err = errors.Join(err, recorded.Run.WriteFile(waitsFile, []byte(waits)))
	}
	info := recorded.Run.Info
	w.mu.Lock()
	broken := w.violations
	w.mu.Unlock()
	result.Invariant = broken.first
	result.IgnoredInvariant = broken.firstIgnored
	if broken.first != "" { // other errors follow from the early end
		info.Outcome = runs.Broken
		info.Error = broken.String()
		info.BrokenInvariant, _, _ = strings.Cut(info.Error, "\n")
	}
	result.Failure = info.Error         // err also names the folder, which is about to go
	info.Ended = info.Ended.Add(-ahead) // as if the run had begun at the real time
	if !info.HistoryBegan.IsZero() {
		info.HistoryBegan = info.HistoryBegan.Add(-ahead)
	}
	return errors.Join(err, recorded.Run.SetInfo(info))
}

func (w *worker) beginHistory() {
	seeded.BeginHistory()
	w.messages.beginHistory()
	w.remarkOnRealResources()
	sendNote(workerMessage{LoadBegan: true})
	w.mu.Lock()
	defer w.mu.Unlock()
	w.historyBegan = time.Now()
}

// watchOf returns what follows the progress of a run. In virtual time no machine is overloaded, so a recovery
// is simply awaited until the time to settle has passed.
func (w *worker) watchOf(r request, x *experiment, progress *lab.Progress) run.Watch {
	var changed atomic.Int64 // when the faults last did
	changed.Store(time.Now().UnixNano())
	watch := run.Watch{
		Load:    progress.Loaded,
		Started: func(io.Closer) { progress.Started = true },
		Fault:   func(string) { changed.Store(time.Now().UnixNano()) },
		Overdue: func() bool { return time.Since(time.Unix(0, changed.Load())) < x.Settle },
	}
	if r.Searching || x.moves > 0 || (w.repeatsRuns() && x.Schedule != "") { // a play must end as its trial did
		watch.Enough = w.enoughAfter(x.moves)
	}
	return watch
}

// enoughAfter returns a run.Watch.Enough that also ends a schedule after some moves, unless that is 0.
func (w *worker) enoughAfter(maxMoves int) func() bool {
	moves := 0
	return func() bool {
		moves++
		told := w.enough.Load()
		if told && w.repeatsRuns() {
			sendNote(workerMessage{CutAfter: moves})
		}
		return told || moves == maxMoves
	}
}

const seededNodesDir = ownDir + "/nodes"

// nodesDir has the directories of a worker's nodes. configureAsWorker has set the variable.
var nodesDir = func() string {
	if seeded.Active() {
		return seededNodesDir
	}
	return filepath.Join(os.Getenv("GOTMPDIR"), fmt.Sprint("nodes-", os.Getpid()))
}()

// announcingDeployment is a place that names the run's folder before any node can end the process.
type announcingDeployment struct {
	virtual.Deployment
	worker        *worker
	listsMessages bool
}

func (a announcingDeployment) Start(ctx context.Context, needs place.Needs) (*place.Cluster, error) {
	dir := filepath.Dir(needs.Dir)
	sendNote(workerMessage{Dir: dir})
	if a.listsMessages {
		a.worker.messages = recordMessages(dir, a.System.Label, &a.worker.ticks)
		a.Observer = a.worker.messages.observeMessage
	}
	return a.Deployment.Start(ctx, needs)
}

// nodeStopTimeout is how long a node may take to stop, in virtual time.
const nodeStopTimeout = 5 * time.Minute

// awaitGoroutines reports whether the number of goroutines has fallen to what it was.
func awaitGoroutines(before int) bool {
	for pause := time.Millisecond; runtime.NumGoroutine() > before; pause *= 2 {
		if pause > nodeStopTimeout {
			return false
		}
		time.Sleep(pause)
	}
	return true
}

// startingStacks is the depth of holdStack that gives about a megabyte.
const startingStacks = 16

// holdStack blocks for ever on a large stack. Go starts each goroutine with the average size of all stacks, and
// a cluster starts a goroutine for almost every message. With this one in the average they need not grow theirs,
// which would take a tenth of the time.
func holdStack(depth int) {
	var frame [64 << 10]byte
	if depth == 0 {
		select {}
	}
	holdStack(depth - 1)
	runtime.KeepAlive(&frame)
}
