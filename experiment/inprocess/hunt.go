package inprocess

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/bubble"
	"github.com/stalemate-io/stalemate/experiment/inprocess/internal/seeded"
	"github.com/stalemate-io/stalemate/internal/hunt"
	"github.com/stalemate-io/stalemate/internal/hunt/lab"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/machine/outfile"
	"github.com/stalemate-io/stalemate/internal/machine/testreports"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/text/inert"
)

// The flags of go test.
var (
	timeFlag      = flag.Duration("stalemate.time", 0, "how long each hunt takes, in place of its budget")
	seedFlag      = flag.Int64("stalemate.seed", 0, "seed for the faults and settings of each hunt (default: random)")
	shrinkFlag    = flag.Bool("stalemate.shrink", true, "shrink and repeat what a hunt finds")
	shrinkForFlag = flag.Duration("stalemate.shrink-for", 0, "shrink a finding for up to this long, beyond the budget; also that of -stalemate.schedule")
	scheduleFlag  = flag.String("stalemate.schedule", "", "play the schedule in this `file`, in place of each hunt")
	debugFlag     = flag.String("stalemate.debug", "", "with -stalemate.schedule, write a script to this `file` that plays the finding under Delve")
)

// Outcome is what a hunt has found and covered.
type Outcome struct {
	Findings []Finding
	// Trials counts the runs of the search, Faults the faults that took effect in them, and Failovers
	// the changes of leader.
	Trials, Faults, Failovers, Operations int
	// Time is how long the search took.
	Time time.Duration
	// Summary says all that in a few lines, and what could not be tested.
	Summary string
}

// Finding is a broken promise or invariant, a node that crashed by itself, or a cluster that did not recover.
type Finding struct {
	// Symptom names it in a few words, such as "lost writes".
	Symptom string
	// After is how long the search had taken when it first showed.
	After time.Duration
	// Dir is the folder of a run that shows it, and Result the answer about that run. Result is nil if a node
	// crashed before there was anything to check.
	Dir    string
	Result *stalemate.Result `json:"-"`
	// Schedule is a file with the faults that it needs, for [Cluster.Replay].
	Schedule string
	// Exact is set if two plays of that schedule had the same history, logs and messages.
	Exact bool
	// Text tells what happened, how often the schedule fails, where the report is, and how to play it.
	Text string
	// Faults is a file like Schedule without the settings of virtual time, for stalemate run --schedule. It is empty if
	// the finding needs no fault of a schedule.
	Faults string
}

// Hunt searches for a bug, and fails the test if it finds one. It does random trials on all processors, for
// a budget of real time. That does not include the build of the test.
//
// It stops at the first finding. In the time that is left, it removes the faults that are not needed.
// It plays the rest twice, and if the plays differ, it counts how often they fail. It keeps a report
// and the schedule, where [stalemate.Require] would. A later hunt leaves these files alone. Of trials
// that pass, it keeps nothing.
func (c Cluster[S]) Hunt(t *testing.T, budget time.Duration) {
	t.Helper()
	o, again := c.huntOrPlay(t, budget, *scheduleFlag)
	failWithFindings(t, o, again)
}

// Search is like Hunt, but returns what it finds. It fails the test only if it could not search.
func (c Cluster[S]) Search(t *testing.T, budget time.Duration) Outcome {
	t.Helper()
	o, _ := c.huntOrPlay(t, budget, *scheduleFlag)
	for i, f := range o.Findings {
		o.Findings[i].Result, _ = stalemate.CheckFile(t.Context(), f.Dir, stalemate.Options{Timeout: checkTimeout}) // see Finding.Result
	}
	return o
}

// A schedule is played until it fails, but only so often and for so long.
const (
	maxRunsPerSchedule = 100
	maxTimePerSchedule = 10 * time.Second
)

// Replay is a regression test. It plays each schedule that a pattern of files matches, such as
// "testdata/*.txt", and fails the test if one shows a finding. The first play has the schedule's seed. Changed code
// may need other luck, so it plays each up to a hundred times, for at most ten seconds.
// If the hunt has kept a policy beside a schedule, copy that file too.
func (c Cluster[S]) Replay(t *testing.T, pattern string) {
	t.Helper()
	files, err := filepath.Glob(pattern)
	if err != nil || len(files) == 0 {
		failWithError(t, cmp.Or(err, fmt.Errorf("no schedule matches %s", pattern)))
	}
	for _, file := range files {
		o, again := c.huntOrPlay(t, maxTimePerSchedule, file)
		failWithFindings(t, o, again)
	}
}

// failWithFindings fails a test with its findings, unless the test's own process has done that.
func failWithFindings(t *testing.T, o Outcome, again bool) {
	t.Helper()
	if again {
		return
	}
	for _, f := range o.Findings {
		t.Errorf("\n%s", inert.Lines(f.Text))
	}
	t.Log(inert.Lines(o.Summary))
}

// withLab calls do with a lab whose survey has passed, and ends the test after an error. See bubble.Enter.
func (c Cluster[S]) withLab(t *testing.T, do func(*bubble.Lab) (string, error)) (result string, again bool) {
	t.Helper()
	store, err := c.virtualStore()
	if err != nil {
		failWithError(t, err)
	}
	result, again = bubble.Enter(t, store, c.givenSettings(), func(l *bubble.Lab) (result string) {
		if err = l.Survey(t.Context()); err != nil {
			logCaveats(t, l) // they may be why a node cannot start
			return ""
		}
		result, err = do(l)
		return result
	})
	if err != nil {
		failWithError(t, err)
	}
	return result, again
}

func logCaveats(t *testing.T, l *bubble.Lab) {
	t.Helper()
	for _, line := range l.Caveats() {
		t.Log(inert.Lines(line))
	}
}

// huntOrPlay hunts, or plays a schedule unless that is "".
func (c Cluster[S]) huntOrPlay(t *testing.T, budget time.Duration, schedule string) (o Outcome, again bool) {
	t.Helper()
	text, again := c.withLab(t, func(l *bubble.Lab) (string, error) {
		h, err := c.newHunt(t, l, cmp.Or(*timeFlag, budget), schedule)
		if err != nil {
			return "", err
		}
		found, err := runHunt(t, l, h, schedule)
		if err == nil && found.Findings == nil {
			err = cmp.Or(l.BrokenInSurvey(c.Ignore), l.CheckPass())
		}
		if err == nil && *debugFlag != "" {
			err = prepareDebugger(t, l, found)
		}
		text, _ := json.Marshal(found) // its types can be encoded
		return string(text), err
	})
	if err := json.Unmarshal([]byte(text), &o); err != nil {
		failWithError(t, err)
	}
	return o, again
}

const (
	// checkTimeout limits the check of a trial, so that one hard history cannot take a whole hunt.
	checkTimeout = 5 * time.Second
	repeats      = 20
)

func (c Cluster[S]) newHunt(t *testing.T, l *bubble.Lab, budget time.Duration, schedule string) (*hunt.Hunt, error) {
	if budget <= 0 {
		return nil, fmt.Errorf("a budget of %v: expected a positive duration", budget)
	}
	if deadline, ok := t.Deadline(); ok && time.Until(deadline) < budget {
		return nil, fmt.Errorf("go test ends in %v, before a hunt of %v would; raise its flag -timeout", time.Until(deadline).Round(time.Second), budget)
	}
	if *debugFlag != "" && (schedule == "" || !l.IsSeeded()) {
		return nil, errors.New("-stalemate.debug needs -stalemate.schedule, and the seeded runtime")
	}
	if err := lab.Ignored(c.Ignore).Check(); err != nil {
		return nil, err
	}
	required, err := judge.WithPolicy(policyOf(schedule))
	if err != nil {
		return nil, err
	}
	required.Now = time.Now()
	h := &hunt.Hunt{
		Subject: hunt.Subject{Target: t.Name(), Flags: c.givenSettings(), Faults: c.huntedFaults()},
		Lab:     l, Required: required, Replay: replayOf(t.Name()), Ignore: c.Ignore, Until: l.Ready.Add(budget),
		Seed: cmp.Or(*seedFlag, 1+int64(rand.Uint32())), Shards: 1, For: searchTime(budget, time.Since(l.Ready)), CheckTimeout: checkTimeout,
		Parallel: runtime.GOMAXPROCS(0), StopOnViolation: true, Say: func(string, ...any) {},
	}
	if l.IsSeeded() {
		h.Parallel *= 2 // the hunt waits for its oldest trial, and the lab runs one on each processor meanwhile
	}
	if *debugFlag != "" || (*shrinkFlag && (schedule == "" || l.IsSeeded())) {
		h.Repeat = repeats
		h.RepeatFor = budget / 4
	}
	if schedule != "" {
		h.Plays = maxRunsPerSchedule
		if *timeFlag > 0 {
			h.Plays = math.MaxInt
		}
		h.Given, err = readSchedule(schedule, l)
	} else if *shrinkFlag {
		h.ShrinkFor = min(budget/2, time.Minute)
	}
	if *shrinkForFlag > 0 {
		h.ShrinkFor = *shrinkForFlag
		h.Until = time.Time{}
	}
	return h, err
}

// searchTime returns how much of a budget is for the search, given how long the survey took. Each processor then
// has two trials to end, which takes about as long as two surveys.
func searchTime(budget, survey time.Duration) time.Duration {
	return max(budget-3*survey, budget/2, 1)
}

// prepareDebugger writes the script of -stalemate.debug. It then skips the test, so that a command after && is run.
func prepareDebugger(t *testing.T, l *bubble.Lab, o Outcome) error {
	if o.Findings == nil {
		return errors.New("the schedule passes, so there is nothing to debug")
	}
	crashed := ""
	if run, err := runs.Open(o.Findings[0].Dir); err == nil && len(run.Info.Crashes) > 0 {
		crashed = run.Info.Crashes[0].Node
	}
	script := outfile.Named(*debugFlag, outfile.Inputs{Files: []string{*scheduleFlag}})
	if err := l.WriteDebugScript(t.Context(), script, crashed); err != nil {
		return err
	}
	t.Skip("stalemate: wrote " + *debugFlag)
	return nil
}

// policyOf returns the policy that a hunt has kept beside a schedule, or "" for the usual one.
func policyOf(schedule string) string {
	kept := hunt.PolicyBeside(schedule)
	if _, err := os.Stat(kept); schedule == "" || err != nil {
		return ""
	}
	return kept
}

// runHunt does a hunt in the folder for the test's reports. It removes that folder unless there is something to see.
// schedule is the file that it plays, or "".
func runHunt(t *testing.T, l *bubble.Lab, h *hunt.Hunt, schedule string) (o Outcome, err error) {
	if *shrinkForFlag > 0 { // the result is a new finding, with a schedule of its own
		schedule = ""
	}
	var dir string
	if schedule == "" {
		dir, err = testreports.NewDir(t)
	} else {
		dir, err = testreports.NewPlayDir(t, schedule)
	}
	if err != nil {
		return o, err
	}
	h.Dir = filepath.Join(dir, testreports.HuntDir)
	ctx, cancel := beforeTimeout(t, h.For)
	defer cancel()
	s, err := h.Run(ctx)
	if s == nil {
		return o, errors.Join(err, testreports.Remove(dir))
	}
	o = Outcome{Failovers: s.Covered.Events["election"], Operations: s.Covered.Operations, Time: s.Covered.Time}
	o.Trials, o.Faults = s.Covered.Totals()
	o.Summary = huntSummary(o, s, l.Remarks())
	pageDir := dir // of the first finding
	for _, f := range s.Findings {
		o.Findings = append(o.Findings, describeFinding(t.Context(), s, f, replayOf(t.Name()), cmp.Or(schedule, s.Schedule(f)), pageDir, l.Caveats()))
		pageDir = ""
	}
	mistake, isMistake := errors.AsType[*bubble.Mistake](err)
	switch {
	case o.Findings != nil && err != nil:
		o.Summary += "\nThe hunt ended early: " + err.Error()
		return o, nil
	case o.Findings != nil:
		return o, nil
	case isMistake && mistake.Schedule != "":
		file := filepath.Join(dir, runs.ScheduleFile)
		unkept := outfile.Owned(file).Write([]byte(h.Replay.Header(mistake.Flags) + mistake.Schedule))
		return o, errors.Join(fmt.Errorf("%w\nplay  %s", err, h.Replay.Command(file)), unkept)
	case err != nil:
		return o, err
	case s.Covered.Passed() == 0:
		return o, fmt.Errorf("no trial has passed, so the hunt is undecided\n%s\n%s", o.Summary, strings.Join(s.Troubled(), "\n"))
	case o.Faults == 0 && h.Given == nil:
		return o, fmt.Errorf("no fault took effect, so the hunt is undecided\n%s", o.Summary)
	case s.Troubled() != nil:
		o.Summary += "\n" + strings.Join(s.Troubled(), "\n")
		return o, nil
	}
	return o, testreports.Remove(dir)
}

// reportTimeout is how long it may take to end the workers, and to describe the findings.
const reportTimeout = 20 * time.Second

// beforeTimeout returns a context that is cancelled before go test panics at its -timeout, but after the
// budget. So shrinking cannot cost a late finding.
func beforeTimeout(t *testing.T, budget time.Duration) (context.Context, func()) {
	ctx, cancel := context.WithCancel(t.Context())
	deadline, ok := t.Deadline()
	if !ok {
		return ctx, cancel
	}
	timer := time.AfterFunc(max(budget, time.Until(deadline)-reportTimeout), cancel)
	return ctx, func() {
		timer.Stop()
		cancel()
	}
}

// Run does one run with some faults, such as "isolate-leader,kill-node", and returns the answer. The faults come
// one after another for a minute of virtual time. [stalemate.Require] fails a test with the result:
//
//	stalemate.Require(t, cluster.Run(t, "isolate-leader"), nil)
//
// The run's folder lasts as long as the test.
func (c Cluster[S]) Run(t *testing.T, faults string) *stalemate.Result {
	t.Helper()
	var unreached error
	dir, _ := c.withLab(t, func(l *bubble.Lab) (string, error) {
		chosen := []lab.Flag{{Name: "seed", Value: fmt.Sprint(cmp.Or(*seedFlag, int64(rand.Uint32())))}, {Name: "faults", Value: cmp.Or(faults, "none")}}
		ended := l.Record(t.Context(), t.TempDir(), slices.Concat(chosen, c.givenSettings()))
		logCaveats(t, l)
		if ended.Run == nil || ended.FailedTest {
			return "", ended.Failure
		}
		if ended.Invariant != "" { // its run says more
			return ended.Run.Dir, nil
		}
		if seeded.IsForThisPlatform { // a missing go command must not turn a failure into a pass
			unreached = l.CheckPass()
		}
		return ended.Run.Dir, l.BrokenInSurvey(nil)
	})
	run, err := runs.Open(dir)
	if err != nil {
		failWithError(t, err)
	}
	result, err := stalemate.Run(t.Context(), finishedExperiment{run}, stalemate.Options{})
	if err != nil {
		failWithError(t, err)
	}
	if unreached != nil && result.Answer == stalemate.Holds {
		failWithError(t, unreached)
	}
	return result
}

// failWithError ends a test with an error, which may quote a node.
func failWithError(t *testing.T, err error) {
	t.Helper()
	t.Fatal("stalemate: " + inert.Lines(err.Error()))
}
