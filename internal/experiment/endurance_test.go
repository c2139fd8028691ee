package experiment

import (
	"cmp"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/median"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/runfolder"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
	"github.com/stalemate-io/stalemate/internal/toys/processes"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/workloads"
)

// In the environment, endurance is how long each system is to be borne with, and
// enduranceStore the folder that the runs are kept in; by default they are not.
const (
	endurance      = "STALEMATE_ENDURANCE"
	enduranceStore = "STALEMATE_ENDURANCE_STORE"
)

// What is asked of the machine: as much as two processors carry.
const (
	enduringClients = 40
	enduringThink   = 20 * time.Millisecond
	faultEach       = 2500 * time.Millisecond
	faultLasts      = time.Second
	faultApart      = 500 * time.Millisecond
)

func TestEndurance(t *testing.T) {
	needs.Declare(t, needs.Servers, needs.Long)
	length, err := time.ParseDuration(cmp.Or(os.Getenv(endurance), "1m"))
	must(t, err)
	for _, system := range processes.Systems() {
		t.Run(system, func(t *testing.T) { endure(t, system, length) })
	}
}

func endure(t *testing.T, system string, length time.Duration) {
	s := Named(system)
	if err := s.Find(t.Context(), systems.Processes, systems.NoHardware); err != nil {
		t.Fatal("nothing to run against: ", err)
	}
	s.Bear(3 * time.Second)
	x := New(s)
	x.Place, x.Name, x.Store = systems.Processes, "endurance-"+system, os.Getenv(enduranceStore)
	if x.Store == "" {
		x.Store = runtest.Store(t)
	}
	var faults []string
	for _, f := range nemesis.All(nemesis.Settings{}) {
		if f.Available(s.Shape(x.Place)) == nil {
			faults = append(faults, f.Name())
		}
	}
	x.Faults, x.FaultEvery, x.FaultFor, x.Healthy = strings.Join(faults, ","), faultEach, faultLasts, faultApart
	x.Clients, x.Think, x.Load = enduringClients, enduringThink, length
	stop := sampleHeap()
	r, err := Run(t.Context(), x, Watch{})
	heap := stop()
	must(t, err)
	flat(t, heap)
	nothingIsLost(t, r.Run, r.Counts)
	t.Logf("verdict on %d reads: %s, promise %s", r.Verdict.Reads, r.Verdict.Class, r.Verdict.Answer())
	// Most faults are shorter than an election, so some kinds may never replace the leader.
	isOtherDoubt := func(n verdicts.Note) bool { return n.Code != verdicts.CodeLeaderUnchanged }
	lacksOnlyFailovers := r.Verdict.Answer() == verdicts.Undecided && len(r.Verdict.Doubts) > 0 && !slices.ContainsFunc(r.Verdict.Doubts, isOtherDoubt)
	if r.Verdict.Answer() != verdicts.Holds && !lacksOnlyFailovers {
		var told strings.Builder
		must(t, reports.Text(&told, r.Run.Dir, r.Verdict, reports.TextOptions{Verbose: true}))
		t.Errorf("promise %s:\n%s", r.Verdict.Answer(), told.String())
	}
}

// nothingIsLost reads what clients recorded: each operation has one beginning and at
// most one end, and there are as many ends as clients counted.
func nothingIsLost(t *testing.T, run *runs.Run, counted workloads.Counts) {
	t.Helper()
	f, err := os.Open(run.Path(runfolder.ClientsFile))
	must(t, err)
	defer f.Close()
	open := map[int]bool{}
	var invoked, struck int
	var ends workloads.Counts
	index := 0
	summary, err := histories.ReadEvents(f, histories.ReadOptions{Format: histories.JSONL}, func(e *histories.Event) error {
		if e.Index != index {
			t.Errorf("event %d stands where %d is expected", e.Index, index)
		}
		index++
		if !e.Process.IsClient() {
			if strings.HasPrefix(e.F, "start-") {
				struck++
			}
			return nil
		}
		client := e.Process.Client
		if begins := e.Type == histories.Invoke; begins == open[client] {
			t.Errorf("event %d: %v of client %d, whose last operation is open: %v", e.Index, e.Type, client, open[client])
		}
		switch e.Type {
		case histories.Invoke:
			invoked++
			open[client] = true
			return nil
		case histories.OK:
			ends.OK++
		case histories.Fail:
			ends.Failed++
		case histories.Info:
			ends.Unknown++
		}
		delete(open, client)
		return nil
	})
	must(t, err)
	t.Logf("%d operations: %d ok, %d failed, %d unknown, %d open; %d faults", invoked, ends.OK, ends.Failed, ends.Unknown, len(open), struck/2)
	if !summary.Whole || summary.Events != index {
		t.Errorf("the history is cut off after %d events: %v", index, summary.Notes)
	}
	// An accepted reassignment counts as a success, but is recorded as failed: see package leadership.
	if ends.OK != counted.OK-counted.Accepted || ends.Failed != counted.Failed+counted.Accepted || ends.Unknown != counted.Unknown || int64(invoked) != counted.Completed()+int64(len(open)) {
		t.Errorf("clients counted %+v, recorded are %d invoked, %+v, and %d open", counted, invoked, ends, len(open))
	}
	if len(open) > 0 { // all clients have said that they ended
		t.Errorf("open at the end: %v", open)
	}
}

// sampleHeap looks at what the garbage collector leaves, until it is told to stop.
func sampleHeap() (stop func() []float64) {
	quit, done := make(chan struct{}), make(chan []float64)
	go func() {
		var mib []float64
		ticks := time.NewTicker(3 * time.Second)
		defer ticks.Stop()
		for {
			select {
			case <-quit:
				done <- mib
				return
			case <-ticks.C:
				runtime.GC()
				var m runtime.MemStats
				runtime.ReadMemStats(&m)
				mib = append(mib, float64(m.HeapAlloc)/(1<<20))
			}
		}
	}()
	return func() []float64 {
		close(quit)
		return <-done
	}
}

// flat says whether the heap has stopped growing after the first third.
func flat(t *testing.T, mib []float64) {
	t.Helper()
	third := len(mib) / 3
	if third < 3 {
		t.Fatalf("%d looks at the heap: too few to tell anything; let it last for longer", len(mib))
	}
	middle, last := median.Of(mib[third:2*third]), median.Of(mib[2*third:])
	t.Logf("heap: %.1f MiB in the middle third, %.1f MiB in the last, %.1f MiB at most", middle, last, slices.Max(mib))
	if last > 1.2*middle+1 {
		t.Errorf("the heap grows: %.1f", mib)
	}
}
