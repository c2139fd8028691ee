package hunt

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/ddmin"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/nemesis"
)

// Most bugs need luck besides the right faults, so a few faults that are played once would rarely fail.
// A smaller schedule is therefore played several times in a row, with about as many faults as the
// trial had.

const (
	maxRounds  = 8
	lastFaults = 3 // before the first anomaly, which are tried first
	maxGap     = 500 * time.Millisecond
)

// maxAttempts returns how often a smaller schedule is played before it counts as passing.
func (s *shrinker) maxAttempts() int {
	switch {
	case s.exact:
		return 1
	case s.traits.Cheap:
		return 12
	}
	return 3
}

// shrinker removes the faults and server settings that a finding does not need.
type shrinker struct {
	*Hunt
	*Finding
	ctx      context.Context
	settings nemesis.Settings
	misses   counts        // by trial
	attempts int           // that each trial gets
	exact    bool          // the finding was, at the beginning
	limit    time.Duration // of Finding.Shrinking
	err      error
}

func (h *Hunt) shrinkFinding(ctx context.Context, f *Finding) error {
	s := &shrinker{Hunt: h, Finding: f, ctx: ctx, misses: counts{}, attempts: 1, exact: f.Exact, limit: h.ShrinkFor}
	if !h.Until.IsZero() {
		s.limit = min(s.limit, h.timeToShrink(f))
	}
	if f.Minimal || !s.canContinue() {
		return nil
	}
	x, err := h.prepareExperiment(f.Trial.Flags)
	if err != nil {
		return err
	}
	s.settings = settingsOf(x)
	if !f.hasSchedule() && !s.findSchedule() {
		f.Minimal = s.canContinue()
		return s.err
	}
	h.Say("shrinking %v: %s, for up to %v", f.Symptom, english.Count(f.Trial.faultCount(), "fault"), s.timeLeft())
	played := f.played
	if played == nil {
		played = f.Trial.Faults
	}
	suspects := f.Suspects
	if s.exact {
		s.cutEnd()
	}
	// Servers do not fail every time, so what passed is tried again in later rounds.
	for s.attempts = 1; s.attempts <= s.maxAttempts(); s.attempts++ {
		lines := played
		with := func(faults []Fault) bool { return s.failsWithFaults(lines, faults) }
		if len(suspects) > 0 && !with(likeliestSuspects(lines, suspects)) {
			with(suspects)
		}
		lines = f.Trial.Faults
		ddmin.Reduce(slices.DeleteFunc(slices.Clone(lines), Fault.isAwait), with)
		for i, flag := range slices.Backward(f.Trial.Flags) {
			if flag.Name == "set" || (slices.Contains(x.Dispensable, flag.Name) && flag.Value != "0") {
				t := f.Trial
				t.Flags = slices.Delete(slices.Clone(t.Flags), i, i+1)
				s.reproducesWith(t)
			}
		}
		suspects = f.Suspects
	}
	if s.exact {
		s.cutEnd()
	}
	f.Minimal = s.canContinue()
	return s.err
}

// timeToShrink returns how much of the time that is left is not needed to play a finding afterwards.
func (h *Hunt) timeToShrink(f *Finding) time.Duration {
	left := h.Until.Sub(h.now())
	if f.Exact {
		return left - h.twoPlays
	}
	return left * 2 / 3
}

// likeliestSuspects returns the last few suspects, and the others of the move in which these begin.
func likeliestSuspects(lines, suspects []Fault) []Fault {
	first := suspects[max(0, len(suspects)-lastFaults)].At
	for _, line := range slices.Backward(lines) {
		if line.awaitsRecovery() && line.At <= first {
			first = line.At
			break
		}
	}
	return slices.DeleteFunc(slices.Clone(suspects), func(f Fault) bool { return f.At < first })
}

func (s *shrinker) canContinue() bool {
	return s.err == nil && s.ctx.Err() == nil && s.Shrinking < s.limit
}

func (s *shrinker) timeLeft() time.Duration { return max(0, s.limit-s.Shrinking).Round(time.Second) }

// failsWithFaults tries some of the faults of a schedule, and reports whether they show the finding.
func (s *shrinker) failsWithFaults(lines, faults []Fault) bool {
	if len(faults) >= s.Trial.faultCount() || !s.mayFail(faults) {
		return false
	}
	t := Trial{Flags: s.Trial.Flags, Faults: closeGaps(keepOnlyFaults(lines, faults), maxGap)}
	if s.exact && s.reproducesWith(t) { // one failure is enough, so rounds only give it more chances
		return true
	}
	if len(faults) > 0 {
		t.Rounds = min(max(s.Drawn/len(faults), 1), maxRounds)
	}
	return s.reproducesWith(t)
}

// mayFail reports whether it is worth a run to see if some faults show the finding.
func (s *shrinker) mayFail(faults []Fault) bool {
	switch {
	case len(faults) == 0:
		return s.attempts == 1 && s.Recovery == nil && s.What != noRecovery && s.What != notRestarted
	case s.What != notRestarted:
		return true
	}
	steps, _ := nemesis.ParseSteps([]byte(Trial{Faults: faults}.scheduleText()), "", s.settings) // a run reports the error
	return steps == nil || slices.ContainsFunc(steps, func(step nemesis.Step) bool {
		f := step.Fault()
		return f.Traits().Any(histories.Restarts) || (f.Family() != nemesis.Network && !f.Traits().Any(histories.Pauses))
	})
}

// reproducesWith plays a trial until it shows the finding, or has missed it in all attempts. A trial that shows it
// becomes its example.
func (s *shrinker) reproducesWith(t Trial) bool {
	key := formatFlags(t.Flags) + t.scheduleText()
	for s.canContinue() && s.misses[key] < s.attempts {
		start := s.now()
		limited, cancel := context.WithTimeout(s.ctx, s.limit-s.Shrinking)
		o, err := s.play(limited, t, s.What == noRecovery && !s.exact)
		cutShort := limited.Err() != nil
		cancel()
		if s.ctx.Err() != nil {
			return false
		}
		s.Shrinking += s.now().Sub(start)
		if cutShort {
			s.Shrinking = max(s.Shrinking, s.limit)
			s.err = s.clearStore(o.store)
			return false
		}
		if err != nil {
			s.err = err
			return false
		}
		shown := slices.ContainsFunc(o.symptoms, s.shownBy)
		result := "still fails"
		if shown {
			s.setExample(t, o)
			s.Suspects = nil // they were for the first trial
			if s.Recovery != nil {
				s.Recovery.Scheduled = true
			}
		} else {
			s.misses[key]++
			result = "not seen"
		}
		s.Say("  %s: %s; %d of %d kept, %v left", english.Count(t.faultCount(), "fault"), result, s.Trial.faultCount(), s.Drawn, s.timeLeft())
		s.err = cmp.Or(s.state.saveWithRun(o), s.clearStore(o.store))
		if shown {
			return true
		}
	}
	return false
}

// keepOnlyFaults returns a schedule without the faults that are not kept, and without the lines that await
// something only for the removed faults.
func keepOnlyFaults(lines, kept []Fault) []Fault {
	rest := xslices.Filter(lines, func(line Fault) bool { return line.isAwait() || slices.Contains(kept, line) })
	needed := func(i int) bool {
		line := rest[i]
		inForce := slices.ContainsFunc(rest[:i], func(f Fault) bool { return !f.isAwait() && f.At+f.For > line.At })
		if line.What == nemesis.Elected.Await() || line.What == nemesis.FailedOver.Await() {
			return inForce
		}
		if line.awaitsRecovery() || line.awaitsEvent() { // if its move has a fault
			return slices.ContainsFunc(lastMove(rest[:i+1]), func(f Fault) bool { return !f.isAwait() })
		}
		return !line.isAwait() || (i+1 == len(rest) && len(kept) > 0) || (i+1 < len(rest) && !rest[i+1].isAwait())
	}
	for i := len(rest) - 1; i >= 0; i-- {
		if !needed(i) {
			rest = slices.Delete(rest, i, i+1)
		}
	}
	return rest
}

// measureFailureRate measures how often a finding's schedule fails. The run that selected it does not count.
func (h *Hunt) measureFailureRate(ctx context.Context, f *Finding) error {
	if !f.hasSchedule() {
		return nil
	}
	return h.repeat(ctx, f, f.Trial, &f.Repeats, &f.Failures)
}

// repeat plays a trial of a finding, and counts its repeats and failures.
func (h *Hunt) repeat(ctx context.Context, f *Finding, t Trial, repeats, failures *int) error {
	began := h.now()
	hasTime := func() bool {
		return (h.RepeatFor == 0 || h.now().Sub(began) < h.RepeatFor) && (h.Until.IsZero() || h.now().Before(h.Until))
	}
	for !f.Exact && *repeats < h.Repeat && hasTime() && ctx.Err() == nil {
		o, err := h.play(ctx, t, f.What == noRecovery)
		if err != nil || ctx.Err() != nil {
			return err
		}
		*repeats++
		if slices.ContainsFunc(o.symptoms, f.shownBy) {
			*failures++
		}
		h.Say("repeating %v: it failed in %d of %d, %d to go", f.Symptom, *failures, *repeats, h.Repeat-*repeats)
		if err := cmp.Or(h.state.save(), h.clearStore(o.store)); err != nil {
			return err
		}
	}
	return nil
}
