package hunt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/cmd/internal/judge"
	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/internal/serverlog"
	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/places"
	"github.com/stalemate-io/stalemate/runs"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/systems/own"
	"github.com/stalemate-io/stalemate/workloads"
)

// outcome is the result of a trial.
type outcome struct {
	store     string // a folder of its own
	dir       string // of the run in it, if there is one
	result    string // passed, partly, undecided, misread, failed or found
	why       string
	symptoms  []Symptom
	played    []Fault
	mistaken  bool   // the preflight found a mistake in the experiment file
	stalled   bool   // it ended because no write succeeded after the last move that it played
	stuck     bool   // it stalled, and not because the clients gave up early
	unchecked bool   // a node crashed, and left no history that could be checked
	length    []Flag // the flag that sets the length of the run, if it needs one
	covered   Coverage
	evidence  func(Symptom) (markdown string, moment time.Duration, suspects []Fault)
	// See measure.
	failovers []float64
	faulty    time.Duration
}

// name returns the name under which the run is kept. Runs side by side may begin at the same time.
func (o outcome) name() string { return filepath.Base(o.dir) + "-" + filepath.Base(o.store) }

// The results of trials.
const (
	passed    = "passed"
	partly    = "passed with faults left out"
	undecided = "undecided"
	misread   = "with answers that look like errors"
	failed    = "failed to run"
	found     = "with a finding"
)

// shortTail is how long clients go on after the last fault, twice, once writes succeed again.
const shortTail = 200 * time.Millisecond

// margin returns how long a run of a fixed length lasts, besides its faults.
func margin(usual systems.Usual) time.Duration { return 2*usual.Healthy + 5*time.Second }

// run runs a trial on a new cluster. An error means that no other trial would do better.
func (h *Hunt) run(ctx context.Context, t Trial, patient bool) (o outcome, err error) {
	x, err := h.experiment(t.Flags)
	if err != nil {
		return o, err
	}
	o.store = filepath.Join(h.Dir, scratchDir, fmt.Sprint(h.stores.Add(1)))
	x.Store = o.store
	x.CheckTimeout = h.CheckTimeout
	if err := os.MkdirAll(x.Store, 0o777); err != nil {
		return o, err
	}
	usual := x.System.Describe().Usual
	usualTimeout := experiment.New(x.System).Timeout
	stall, done := h.stalls.follow(x.Settle, patient)
	defer done()
	if patient {
		t = Trial{Faults: endingInRecovery(t, writeLimit(usual))}
		x.Settle *= patience
		x.Timeout = max(x.Timeout, usualTimeout)
	} else if n := len(t.Faults); n > 0 && t.Faults[n-1].awaits() { // writes succeed again, so clients need not go on
		x.Healthy = min(usual.Healthy, shortTail)
	}
	if len(t.Faults) > 0 {
		x.Schedule = filepath.Join(x.Store, experiment.ScheduleFile)
		if err := os.WriteFile(x.Schedule, []byte(t.schedule()), 0o666); err != nil {
			return o, err
		}
	}
	// The command run fits its length to a schedule, unless an experiment file sets one.
	fits := len(t.Faults) > 0 && x.Load == usual.Load
	length := end(t.lines())
	x.Load = margin(usual)
	if len(t.Faults) > 0 {
		x.Load = usual.Load
		x.FitLoad()
	}
	release := func() {}
	leftOut := counts{}
	started := false
	r, failure := experiment.Run(ctx, x, experiment.Watch{
		Fault:   stall.faultsChanged,
		Load:    func(elapsed, _ time.Duration, _ workloads.Counts) { length = max(length, elapsed) },
		Overdue: stall.overdue,
		Started: func(c io.Closer) {
			release = h.Hold(c)
			started = true
		},
		Skipped: func(_ nemesis.Step, why error) {
			leftOut[reason(why)]++
			o.stalled = errors.Is(why, nemesis.ErrNotRecovered)
		},
	})
	release()
	if !fits {
		o.length = []Flag{{"time", (length*5/4 + margin(usual)).Round(time.Second).String()}}
	}
	if r.Run == nil {
		return o, failure
	}
	ctx = context.WithoutCancel(ctx)
	o.dir = r.Run.Dir
	schedule, _ := os.ReadFile(r.Run.Path(experiment.ScheduleFile)) // a run without faults has none
	o.played = t.playedFaults(schedule, settingsOf(x))
	v := r.Verdict
	options := checker.Options{Timeout: h.CheckTimeout}
	if failure != nil {
		if m, ok := errors.AsType[*own.PreflightError](failure); ok && r.Run.Info.Crashes == nil {
			o.mistaken = !m.Unserved
		}
		o.result, o.why = failed, cmp.Or(r.Run.Info.Error, failure.Error()) // the latter names the folder, which is about to move
		if v, err = experiment.Judge(ctx, r.Run, options); err != nil {
			if started { // until then, a wrong command is more likely than a bug
				o.addCrashes(r.Run)
			}
			return o, nil
		}
	}
	ruling := judge.Rule(ctx, judge.OfRun(r.Run), v, judge.Options{Check: options, Policy: h.Policy, Now: time.Now()}).Ruling
	_, died := errors.AsType[*places.DiedError](failure)
	o.symptoms = Symptoms(h.Target, v, ruling, died && !errors.Is(failure, places.ErrPortTaken))
	if o.stalled && o.symptoms == nil {
		o.symptoms = []Symptom{{What: noRecovery}}
	}
	o.stuck = o.stalled
	if o.stalled && x.Timeout < usualTimeout {
		history, err := r.Run.History()
		o.stuck = err == nil && !timedOut(history, x.Timeout)
	}
	switch {
	case v.Warns(checker.CodeDoubtfulAnswers) && !slices.ContainsFunc(o.symptoms, Symptom.Crash):
		o.symptoms = nil
		o.result = misread
		o.why = v.Reason
	case o.symptoms != nil:
		o.result = found
	case failure != nil:
	case ruling.Answer == checker.Holds:
		o.result = passed
	case len(v.Doubts) > 0 && v.Doubts[0].Code == checker.CodeScheduleUnplayed:
		o.result, o.why = partly, leftOut.String()
	default:
		o.result = undecided
		o.why = v.Reason
	}
	o.covered = Coverage{Operations: v.Operations, Events: v.Tested.Activity, Faults: counts{}, LeftOut: leftOut, Untested: gapsOf(v)}
	o.failovers, o.faulty = measure(v.Tested.Faults, v.Leaders, usual)
	catalog := nemesis.Catalog(settingsOf(x))
	for _, f := range v.Tested.Faults {
		name := f.Name
		k := Kind{Idle: 1, Why: f.Why}
		if i := slices.IndexFunc(catalog, func(g nemesis.Fault) bool { return g.Name() == f.Name }); i >= 0 {
			name = kindOf(catalog[i])
		}
		if f.TookEffect {
			k = Kind{Effective: 1}
			o.covered.Faults[f.Name]++
		}
		o.covered.addKind(name, k)
	}
	o.evidence = func(s Symptom) (string, time.Duration, []Fault) {
		at := moment(s, ruling)
		logs := logsBetween(serverlog.In(os.DirFS(r.Run.Dir), r.Run.Dir), origin(at, v), healed(at, v.Tested.Faults))
		return proof(r.Run, v, ruling) + logs, at, suspects(o.played, v.Tested.Faults, at, settingsOf(x))
	}
	return o, nil
}

// addCrashes makes findings of the crashes of a run that has no verdict.
func (o *outcome) addCrashes(run *runs.Run) {
	var crashed []checker.Crash
	for _, c := range run.Info.Crashes {
		crashed = append(crashed, checker.Crash(c))
	}
	if crashed == nil {
		return
	}
	o.symptoms = symptomsOfCrashes(crashed, nil)
	o.result = found
	o.unchecked = true
	text := circumstances(run) + section("The run left nothing to check", o.why)
	faults := slices.DeleteFunc(slices.Clone(o.played), Fault.awaits)
	o.evidence = func(Symptom) (string, time.Duration, []Fault) { return text, 0, faults }
}

// reason returns why a fault was left out, without what each node answered, so that reasons can be counted.
func reason(why error) string {
	if errors.Is(why, nemesis.ErrNoLeader) {
		why = nemesis.ErrNoLeader
	}
	return why.Error()
}

// clearScratch removes all trials, which must have ended.
func (h *Hunt) clearScratch() (err error) {
	scratch := filepath.Join(h.Dir, scratchDir)
	stores, _ := os.ReadDir(scratch)
	for _, store := range stores {
		err = errors.Join(err, heal(filepath.Join(scratch, store.Name())))
	}
	if err != nil {
		return err
	}
	return clearStore(scratch) // the hunts of 49b386f kept their trial there
}

// clearStore removes the folder of a trial, if it has one.
func clearStore(dir string) error {
	if dir == "" {
		return nil
	}
	if err := heal(dir); err != nil {
		return err
	}
	return os.RemoveAll(dir)
}

// heal heals what a trial may have left if it was killed.
func heal(store string) error {
	return experiment.Clean(context.Background(), store, io.Discard)
}
