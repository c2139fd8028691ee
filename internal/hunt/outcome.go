package hunt

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/crashimage"
	"github.com/stalemate-io/stalemate/internal/hunt/lab"
	"github.com/stalemate-io/stalemate/internal/judging/judge"
	"github.com/stalemate-io/stalemate/internal/machine/crash"
	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/reading/serverlog"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/nemesis"
)

type trialOutcome struct {
	store     string // a folder of its own
	dir       string // of the run in it, if there is one
	result    string // passed, partly, undecided, suspected, misread, unformed, failed, ignored or found
	why       string
	symptoms  []Symptom
	ignored   []Symptom
	played    []Fault
	mistaken  bool   // the description of the system has a mistake
	stalled   bool   // it ended because no write succeeded after the last move that it played
	stuck     bool   // if it did not recover, neither a busy machine nor impatient clients are to blame
	unchecked bool   // a node crashed, and left no history that could be checked
	length    []Flag // the flag that sets the length of the run, if it needs one, and the flags that the lab chose
	covered   Coverage
	required  *runs.Required
	versions  Tested
	evidence  func(Symptom) (markdown string, moment time.Duration, suspects []Fault)
	// saved is nil unless the trial has saved images, and nobody has taken them yet.
	saved          *crashimage.Set
	majorityServed bool // as in lab.Ended
	// See measureFailovers.
	failovers []float64
	faulty    time.Duration
	// leaderChanges counts the changes of leader in the run. If there were none, missedFailovers counts
	// how often it awaited one.
	leaderChanges, missedFailovers int
}

// name returns the name under which the run is kept. Runs side by side may begin at the same time.
func (o trialOutcome) name() string { return filepath.Base(o.dir) + "-" + filepath.Base(o.store) }

// The results of trials.
const (
	passed    = "passed"
	partly    = "passed with faults left out"
	undecided = "undecided"
	suspected = "with a suspected loss or lasting lag"
	misread   = "with answers that look like errors"
	unformed  = "whose cluster did not come up after a crash in a first start"
	failed    = "failed to run"
	ignored   = "with an ignored symptom"
	found     = "with a finding"
	// unfit is only for a recovery that has failed as its control did.
	unfit = "not caused by the crash"
)

// troubledRecovery is the sample of a recovery that has neither passed nor found something.
const troubledRecovery = "recovery without a result"

// ofEachTrial returns the options with which a trial is judged.
func (h *Hunt) ofEachTrial() judge.Options {
	o := h.Required
	o.Check = checker.Options{Timeout: h.CheckTimeout}
	o.OneOfMany = true
	return o
}

// assessTrial judges the run of a trial, and completes its outcome.
func (h *Hunt) assessTrial(ctx context.Context, o *trialOutcome, x lab.Experiment, r lab.Ended) {
	v := r.Verdict
	required := h.ofEachTrial()
	o.required = r.Run.Info.Required
	if r.Unformed {
		h.assessUnformed(o, r)
		return
	}
	if r.Failure != nil {
		o.mistaken = r.Mistaken && r.Run.Info.Crashes == nil
		o.result, o.why = failed, cmp.Or(r.Run.Info.Error, r.Failure.Error()) // the latter names the folder, which is about to move
		v = judge.Judge(ctx, judge.OfRun(r.Run), judge.Options{Check: required.Check}).Verdict
		if v == nil {
			if r.Started || r.Invariant != "" { // until then, a wrong command is more likely than a bug
				o.addUnchecked(r)
			}
			return
		}
	}
	judged := judge.Rule(ctx, judge.OfRun(r.Run), v, required)
	ruling := judged.Ruling
	_, died := errors.AsType[*local.DiedError](r.Failure)
	o.symptoms = Symptoms(h.Target, v, ruling, died && !errors.Is(r.Failure, local.ErrPortTaken))
	if r.Invariant != "" { // it has ended the run, and explains the rest
		o.symptoms = symptomsOfInvariant(r.Invariant)
	}
	if o.stalled && o.symptoms == nil {
		o.symptoms = []Symptom{{What: noRecovery}}
	}
	o.stuck = o.stalled
	if o.stalled && x.Timeout < x.UsualTimeout {
		history, err := r.Run.History()
		o.stuck = err == nil && !timedOut(history, x.Timeout)
	}
	if h.traits.Undisturbed && v.Tested.Writes.OK > 0 { // the clients' timeout has been enough
		o.stuck = true
	}
	o.setResult(v, ruling, r.LeftOut)
	// The faults of a short trial often miss their aim. The coverage tells if faults of some kind never take effect.
	if o.result == undecided && judged.HasOnlyMissedItsAim() && h.Given == nil {
		o.result = partly
	}
	o.recordCoverage(v, x, r.LeftOut)
	played := o.played
	o.evidence = func(s Symptom) (string, time.Duration, []Fault) {
		at := firstProofTime(s, ruling)
		logs := logsBetween(serverlog.In(os.DirFS(r.Run.Dir), r.Run.Dir), troubleStartTime(at, v), healTimeAfter(at, v.Tested.Faults))
		return describeRun(r.Run, v, ruling) + logs, at, suspectFaults(played, v.Tested.Faults, at, settingsOf(x))
	}
}

// setResult classifies a trial once its symptoms are known.
func (o *trialOutcome) setResult(v *verdicts.Verdict, ruling *policy.Ruling, leftOut counts) {
	isSuspicion := func(f policy.Finding) bool {
		isAboutData := f.About == verdicts.AboutLostWrites || f.About == verdicts.AboutLastingLag
		return f.From == policy.Default && isAboutData && f.Counts() == verdicts.Undecided
	}
	switch {
	case v.Warns(verdicts.CodeDoubtfulAnswers) && !slices.ContainsFunc(o.symptoms, Symptom.Crash):
		o.symptoms = nil
		o.result = misread
		o.why = v.Final.Reason
	case o.symptoms != nil:
		o.result = found
	case o.result == failed:
	case ruling.Answer == verdicts.Holds:
		o.result = passed
	case slices.ContainsFunc(ruling.Findings, isSuspicion):
		o.result = suspected
		o.why = v.Final.Reason
	case len(v.Doubts) > 0 && v.Doubts[0].Code == verdicts.CodeScheduleUnplayed:
		o.result, o.why = partly, leftOut.String()
	default:
		o.result = undecided
		o.why = v.Final.Reason
	}
}

// recordCoverage notes what a trial has tested, and how long its failovers took.
func (o *trialOutcome) recordCoverage(v *verdicts.Verdict, x lab.Experiment, leftOut counts) {
	o.covered = Coverage{Operations: v.Operations, Events: v.Tested.Activity, Faults: counts{}, LeftOut: leftOut, Untested: gapsOf(v)}
	if v.NamesLeaders() && v.WhyUntested() == "" {
		o.covered.StaleLeaderTrials = 1
	}
	o.leaderChanges = len(v.Tested.LeaderChanges)
	o.missedFailovers = countMissedFailovers(o.played, v.Tested)
	o.failovers, o.faulty = measureFailovers(v.Tested.Faults, v.Leaders, x.System.Describe().Usual)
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
}

func symptomsOfInvariant(text string) []Symptom {
	if text == "" {
		return nil
	}
	line, _, _ := strings.Cut(text, "\n")
	return []Symptom{{What: brokenInvariant, Line: line, Gist: crash.Gist(line, nil)}}
}

// setAside takes the symptoms that the user knows of out of the outcome.
func (o *trialOutcome) setAside(known lab.Ignored, r lab.Ended) {
	o.ignored = symptomsOfInvariant(r.IgnoredInvariant)
	var others []Symptom
	for _, s := range o.symptoms {
		if known.Has(s.String()) {
			o.ignored = append(o.ignored, s)
		} else {
			others = append(others, s)
		}
	}
	o.symptoms = others
	if o.result == found && others == nil {
		o.result = ignored
	}
}

// addUnchecked makes findings of the crashes and the broken invariant of a run that has no verdict.
func (o *trialOutcome) addUnchecked(r lab.Ended) {
	run := r.Run
	crashed := xslices.ConvertAll(run.Info.Crashes, func(c runs.Crash) verdicts.Crash { return verdicts.Crash(c) })
	o.symptoms = append(symptomsOfInvariant(r.Invariant), symptomsOfCrashes(crashed, nil)...)
	if o.symptoms != nil {
		o.markUnchecked(run)
	}
}

// markUnchecked completes an outcome that has symptoms, but no verdict.
func (o *trialOutcome) markUnchecked(run *runs.Run) {
	o.result = found
	o.unchecked = true
	text := versionAndSettingSections(run) + markdownSection("The run left nothing to check", o.why)
	faults := slices.DeleteFunc(slices.Clone(o.played), Fault.isAwait)
	o.evidence = func(Symptom) (string, time.Duration, []Fault) { return text, 0, faults }
}
