package hunt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/median"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/nemesis"
)

// trialJob is a trial of the search.
type trialJob struct {
	Trial
	number  int
	crowded bool // others ran beside it
	// doubted is set if it repeats a trial that did not recover. It runs alone, and waits longer.
	// An overloaded machine can look like a cluster that does not recover.
	doubted bool
	// source is nil unless it is a recovery. number is then that of the source.
	source *imageSource
	// onOtherPorts is set if the recovery does not use the ports of its source.
	onOtherPorts bool

	trialOutcome
	took time.Duration
	err  error
	done chan *trialJob // gets it when it has ended
}

// searcher runs trials side by side, and notes their results one at a time.
type searcher struct {
	*Hunt
	recoveries
	throttle   *throttle
	running    []*trialJob
	doubted    []*trialJob // that wait for the others to end
	done       chan *trialJob
	failures   int       // in a row
	unchecked  int       // trials in a row whose crash left nothing to check
	earlier    int       // findings that replays have shown
	firstTrial int       // State.Begun at the start or the resume
	saved      time.Time // when the state last was
	// endOfTrials is the Unix time in nanoseconds after which the running trials begin no more moves.
	endOfTrials atomic.Int64
}

func (h *Hunt) runSearch(ctx context.Context) (err error) {
	trials, stop := context.WithCancel(ctx)
	defer stop()
	r := &searcher{Hunt: h, throttle: newThrottle(h.sideBySide()), done: make(chan *trialJob), earlier: len(h.state.Findings), firstTrial: h.state.Begun}
	r.passes = map[nemesis.CrashPoint]int{}
	r.situations = map[situationKey]bool{}
	defer r.releaseSources()
	var look <-chan time.Time
	if r.throttle.read != nil {
		ticker := time.NewTicker(loadSampleInterval)
		defer ticker.Stop()
		look = ticker.C
	}
	for last := h.now(); ; {
		if trials.Err() == nil {
			if err = r.startTrials(trials); err != nil {
				stop()
			}
		}
		if len(r.running) == 0 {
			return err
		}
		var j *trialJob
		select {
		case j = <-r.running[0].done:
		case <-look:
			r.throttle.adjustLimit(r.runningTrials(), len(r.running)-r.runningTrials())
		}
		now := h.now()
		h.state.Spent += now.Sub(last)
		h.state.Covered.Time += now.Sub(last)
		last = now
		if j != nil {
			r.running = slices.DeleteFunc(r.running, func(other *trialJob) bool { return other == j })
			if err = cmp.Or(err, r.finishTrial(trials, j), r.clearStore(j.store)); err != nil || r.foundEnough() {
				stop()
			}
			j.saved.Release()
		}
	}
}

// foundEnough reports whether StopOnViolation ends the search, or a crash that no trial gets past.
func (r *searcher) foundEnough() bool {
	if r.unchecked >= maxConsecutiveFailures {
		return true
	}
	return r.StopOnViolation && slices.ContainsFunc(r.state.Findings[r.earlier:], func(f *Finding) bool { return !f.Known })
}

// sideBySide returns how many trials run at once; 0 for as many as the machine has room for.
func (h *Hunt) sideBySide() int {
	x, err := h.prepareExperiment(nil)
	sharesMachine := x.System.Abilities().SharesMachine
	if err != nil || x.Adopts || (h.Parallel == 0 && sharesMachine != nil && !sharesMachine()) {
		return 1
	}
	return h.Parallel
}

// startTrials begins as many trials as may run now.
func (r *searcher) startTrials(ctx context.Context) (err error) {
	s := r.state
	reported := s.findingFor(Symptom{What: noRecovery}) != nil
	r.stalls.setReported(reported)
	if reported {
		r.doubted = nil // they would show the same
	}
	if r.stalls.hasWaitingTrial() {
		return nil
	}
	if len(r.doubted) > 0 && len(r.running) == 0 {
		r.Say("trial %d again, alone and with more patience", r.doubted[0].number)
		r.start(ctx, r.doubted[0])
		r.doubted = r.doubted[1:]
	}
	r.endOfTrials.Store(r.now().Add(r.timeLeftForTrials()).UnixNano())
	for r.hasRoom() {
		j := r.nextRecovery()
		if j == nil && !r.wantsMore() {
			break
		}
		if j == nil {
			if j, err = r.nextTrial(ctx); err != nil {
				return err
			}
		}
		r.start(ctx, j)
	}
	return nil
}

// hasRoom reports whether another job may run beside those that do.
func (r *searcher) hasRoom() bool {
	oneRunsAlone := len(r.running) > 0 && r.running[0].doubted
	return len(r.doubted) == 0 && !oneRunsAlone && len(r.running) < r.throttle.jobs
}

func (r *searcher) nextTrial(ctx context.Context) (j *trialJob, err error) {
	s := r.state
	j = &trialJob{number: s.Begun*r.Shards + r.Shard}
	if j.Trial, err = r.generateTrial(ctx, s.Seed, j.number, r.sizeOfTrial(), s.Begun > 0 && r.failures == 0); err != nil {
		return nil, err
	}
	s.Begun++
	r.completeRequest(&j.Trial, r.randOfTrial(s.Seed, j.number))
	if r.Given == nil {
		j.enough = func() bool { return r.now().UnixNano() >= r.endOfTrials.Load() }
	}
	r.Say("%v of %v, trial %d: %s%s", s.Spent.Round(time.Second), r.For, j.number, english.Count(j.faultCount(), "fault"), formatFlags(j.Flags[1:]))
	return j, nil
}

// wantsMore reports whether another trial is to begin. None does that would only have the time to start and end.
func (r *searcher) wantsMore() bool {
	if r.runningTrials() >= r.throttle.limit {
		return false
	}
	left := r.timeLeftForTrials()
	if !r.traits.Cheap && r.pace.overheads != nil {
		left -= time.Duration(median.Of(r.pace.overheads) * float64(time.Second))
	}
	return left > 0 && (r.Given == nil || r.state.Begun < r.Plays)
}

// sizeOfTrial returns the size of the next trial. The size of a cheap trial does not depend on the time that is left.
func (r *searcher) sizeOfTrial() scheduleSize {
	if r.traits.Cheap && r.pace.stretches != nil {
		return sizeOfCheapTrial(r.state.Begun, r.Parallel)
	}
	size := r.pace.sizeOfTrial(r.timeLeftForTrials())
	// If the first trials have seen no crash point, the nodes do not use their disks.
	n := r.state.Begun - r.firstTrial
	size.explores = isExploringTrial(n) && (n < firstExploringTrials || len(r.passes) > 0)
	return size
}

func (r *searcher) start(ctx context.Context, j *trialJob) {
	j.done = r.done
	if r.compare != nil { // results are taken in order, so that a seed always leads to the same trials
		j.done = make(chan *trialJob)
	}
	r.running = append(r.running, j)
	for _, other := range r.running {
		other.crowded = other.crowded || len(r.running) > 1
	}
	go func() {
		start := r.now()
		if j.source != nil {
			j.trialOutcome, j.err = r.playRecovery(ctx, j)
		} else {
			j.trialOutcome, j.err = r.play(ctx, j.Trial, j.doubted)
		}
		j.took = r.now().Sub(start)
		j.done <- j
	}()
}

// finishTrial takes the result of a trial.
func (r *searcher) finishTrial(ctx context.Context, j *trialJob) error {
	if r.compare != nil && r.foundEnough() { // whether it got to its end is chance
		return nil
	}
	if ctx.Err() != nil { // only what is proven counts
		if j.symptoms = slices.DeleteFunc(j.symptoms, Symptom.isUnproven); len(j.symptoms) == 0 {
			return nil
		}
	}
	if j.err != nil {
		return j.err
	}
	if j.testsPorts() {
		r.acceptsOtherPorts = j.result == passed
		return nil
	}
	s := r.state
	r.recordTested(j.versions)
	isRepeated := r.doubtStall(j)
	if j.source != nil {
		if isRepeated && len(j.symptoms) == 0 {
			return nil
		}
		return r.finishRecovery(j)
	}
	r.trialTimes.add(j.took)
	r.takeImages(j)
	if !j.doubted && !j.stalled {
		r.pace.recordTrial(j.Trial, j.trialOutcome, j.took)
	}
	j.covered.Trials = counts{j.result: 1}
	j.covered.Settings = counts{}
	for _, f := range j.Flags[1:] {
		j.covered.Settings[f.Name+"="+f.Value]++
		if j.result == failed || j.result == undecided {
			r.spoilt[f.String()]++
		} else {
			r.useful[f.String()]++
		}
	}
	s.Covered.add(j.covered)
	r.noteIgnored(j)
	if err := r.recordOutcome(j); err != nil {
		return err
	}
	if j.unchecked {
		r.unchecked++
	} else {
		r.unchecked = 0
	}
	switch {
	case j.result != failed:
		r.failures = 0
	case j.mistaken && s.Covered.Trials.sum() == s.Covered.Trials[failed]:
		return errors.New(j.why)
	case j.crowded && !r.traits.Undisturbed: // they may have been in each other's way
		r.throttle.capAt(len(r.running))
	default:
		if r.failures++; r.failures == maxConsecutiveFailures {
			return fmt.Errorf("%d trials in a row failed to run: %s\n(the last is in %s)", r.failures, j.why, s.runDir(s.Samples[failed]))
		}
	}
	return nil
}

// doubtStall takes a stall out of the symptoms of a job, unless it is proven. It reports whether the job will be played
// again, to prove it.
func (r *searcher) doubtStall(j *trialJob) (isRepeated bool) {
	stall := Symptom{What: noRecovery}
	isProven := j.doubted || j.stuck || r.state.findingFor(stall) != nil
	if isProven || !slices.ContainsFunc(j.symptoms, stall.isRepeatedBy) {
		return false
	}
	again := Trial{Flags: j.Flags, Faults: j.Faults, recovery: j.recovery}
	if j.stalled && j.source == nil {
		again.Faults = stallRetrySchedule(j.played)
	}
	// Damaged data explains a stall, and the proof of a stall holds up all other trials for minutes.
	if isRepeated = !slices.ContainsFunc(j.symptoms, Symptom.showsDamagedData); isRepeated {
		r.doubted = append(r.doubted, &trialJob{Trial: again, number: j.number, doubted: true, source: j.source, onOtherPorts: j.onOtherPorts})
	}
	if j.symptoms = slices.DeleteFunc(j.symptoms, stall.isRepeatedBy); len(j.symptoms) == 0 {
		j.result = undecided
		j.why = "it did not recover in time"
	}
	return isRepeated
}

// noteIgnored counts the known symptoms of a trial. Like a finding that repeats, they make later trials avoid their faults.
func (r *searcher) noteIgnored(j *trialJob) {
	s := r.state
	for _, symptom := range j.ignored {
		i := slices.IndexFunc(s.ignored, func(v Variant) bool { return v.isRepeatedBy(symptom) })
		if i < 0 {
			i = len(s.ignored)
			s.ignored = append(s.ignored, Variant{Symptom: symptom})
		}
		s.ignored[i].Seen++
	}
	if j.result == ignored {
		_, _, suspects := j.evidence(j.ignored[len(j.ignored)-1])
		r.blameLastFaults(&Finding{Trial: j.Trial, Suspects: suspects})
	}
}

// saveInterval is how often a search saves its state while cheap trials pass. It keeps none of their runs.
const saveInterval = time.Second

// recordOutcome saves the outcome of a trial.
func (r *searcher) recordOutcome(j *trialJob) error {
	s := r.state
	if len(j.symptoms) == 0 {
		why := j.why
		if end := strings.IndexAny(why, ";\n"); end > 0 && j.result == failed {
			why = why[:end] // the end of a log may follow
		}
		r.Say("  trial %d %s", j.number, strings.TrimSuffix(j.result+": "+why, ": "))
		if !r.traits.Cheap || (j.result != passed && j.result != partly && j.result != ignored) {
			s.setSampleRun(j.result, j.name())
			s.whyOfSample[j.result] = why
		} else if r.now().Sub(r.saved) < saveInterval {
			return nil
		}
	}
	r.addFindings(j, fmt.Sprint("trial ", j.number))
	r.saved = r.now()
	return s.saveWithRun(j.trialOutcome)
}

// addFindings adds the symptoms of a trial to the findings. name is what the progress calls the trial.
func (h *Hunt) addFindings(j *trialJob, name string) {
	s := h.state
	t := Trial{Flags: j.Flags, Faults: j.played}
	for _, symptom := range j.symptoms {
		f := &Finding{Symptom: s.withoutKnownPaths(symptom), Seen: 1, After: s.Covered.Time, Drawn: t.faultCount()}
		if len(f.Paths) == 0 { // all were seen
			f.Symptom = symptom
		}
		f.setExample(t, j.trialOutcome)
		if n := len(f.Suspects); n > 0 && f.Moment > 0 { // later moves came after the proof
			f.Trial.Faults = upTo(t.Faults, f.Suspects[n-1])
		}
		if h.compare != nil { // any other schedule is another run
			f.played = f.Trial.Faults
			f.Trial.Faults = j.Faults
			f.Drawn = j.faultCount()
		}
		if s.add(f) == f {
			h.Say("  %s found: %v", name, f.Symptom)
		} else {
			h.Say("  %s again: %v", name, symptom)
			h.blameLastFaults(f)
		}
	}
}
