package hunt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/crashimage"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/nemesis"
)

// Before its search, a command replays the findings of earlier commands. One that shows is a finding again. One whose
// replays pass is cleared. Any other stays open, and the hunt is undecided.

// replayOldFindings replays all old findings, and decides how much time the search has.
func (h *Hunt) replayOldFindings(ctx context.Context) error {
	s := h.state
	for _, f := range slices.Clone(s.OldFindings) {
		if err := h.replayFinding(ctx, f); err != nil {
			return err
		}
	}
	// The time that an interrupted command has searched must not count towards a pass.
	if !slices.ContainsFunc(s.Findings, func(f *Finding) bool { return !f.Known }) {
		s.Spent = 0
	}
	return s.save()
}

// replayFinding replays an old finding until it shows or is cleared, or until the replays turn out to decide nothing.
func (h *Hunt) replayFinding(ctx context.Context, f *OldFinding) error {
	f.WhyNotCleared = ""
	if h.HasConfirmedFaults && f.Subject.String() != h.Subject.String() {
		f.WhyNotCleared = "it was found with other flags, so a replay might inject faults that you have not confirmed"
		return nil
	}
	passes := 0
	undecidedInARow := 0
	for needed := f.replaysToClear(); passes < needed; {
		j := h.playOldFinding(ctx, &f.Finding)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		h.recordTested(j.versions)
		if slices.ContainsFunc(j.symptoms, f.shownBy) {
			h.Say("replaying %v: it still shows", f.Symptom)
			return cmp.Or(h.state.restoreFinding(f, j.trialOutcome), h.clearStore(j.store))
		}
		why := whyReplayIsUndecided(j)
		if err := cmp.Or(h.recordOtherSymptoms(j), h.clearStore(j.store)); err != nil {
			return err
		}
		if why == "" {
			passes++
			undecidedInARow = 0
			h.Say("replaying %v: %d of %d passed", f.Symptom, passes, needed)
			continue
		}
		h.Say("replaying %v: %s", f.Symptom, why)
		undecidedInARow++
		if undecidedInARow == maxConsecutiveFailures {
			f.WhyNotCleared = fmt.Sprintf("%d replays in a row decided nothing (%s)", undecidedInARow, why)
			return nil
		}
	}
	switch {
	case f.IsCleared():
	case f.mayPassByLuck():
		f.WhyNotCleared = english.Count(passes, "replay") + " passed, but it may need luck, and the hunt sees no change in what it tests"
	default:
		f.ClearedBy = passes
	}
	return nil
}

// playOldFinding plays a finding once. A trial that is refused, as for a node that no longer exists, has the result failed.
func (h *Hunt) playOldFinding(ctx context.Context, f *Finding) *trialJob {
	j := &trialJob{Trial: f.Trial, doubted: f.NoRecovery()}
	if f.hasSchedule() {
		j.trialOutcome, j.err = h.play(ctx, j.Trial, j.doubted)
	} else {
		j = h.recoverFromNewImages(ctx, f)
	}
	if j.err != nil {
		j.result = failed
		j.why = j.err.Error()
	}
	return j
}

// recoverFromNewImages replays a finding that only a crash image has shown. That image has the files of the old servers, and
// goes on failing after a fix that prevents such files. So it plays the image's trial again, and recovers from new images
// at the same operation. It returns the first job that does not pass, or else the last.
func (h *Hunt) recoverFromNewImages(ctx context.Context, f *Finding) *trialJob {
	j := &trialJob{Trial: f.trialOfImage()}
	x, err := h.prepareExperiment(j.Flags)
	if err != nil {
		j.err = err
		return j
	}
	j.images = &crashimage.Request{Kills: !f.CrashAt.PowerLoss, PowerLosses: f.CrashAt.PowerLoss, Unsynced: workloadOf(x).Unsynced, PassOf: f.passToSave}
	j.trialOutcome, j.err = h.play(ctx, j.Trial, false)
	set := j.saved
	defer set.Release()
	if j.err != nil || !j.hasPassed() {
		return j
	}
	if set == nil || len(set.Passes) == 0 {
		j.err = errors.New("the trial saw no crash point")
		return j
	}
	if len(set.Images) == 0 { // without a failure, the servers no longer do that operation
		j.err = set.Failure
		return j
	}
	source := &imageSource{Set: set, trial: Trial{Flags: j.Flags, Faults: j.played}}
	for _, image := range set.Images {
		if j.err = h.clearStore(j.store); j.err != nil {
			return j
		}
		recovery := crashimage.Recovery{Image: image, MajorityFirst: f.Recovery.MajorityFirst && len(image.Minority) > 0}
		j = &trialJob{Trial: source.trialOf(recovery), source: source, doubted: f.NoRecovery()}
		j.trialOutcome, j.err = h.playRecovery(ctx, j)
		if j.err != nil || !j.hasPassed() {
			return j
		}
	}
	return j
}

// passToSave implements crashimage.Request.PassOf. It chooses the points with the operation of a finding's crash.
func (f *Finding) passToSave(point nemesis.CrashPoint) int {
	if point.Op == f.CrashAt.Op {
		return 1
	}
	return 0
}

// hasPassed reports whether a run has passed, apart from symptoms that are known or ignored.
func (o trialOutcome) hasPassed() bool {
	if o.result == found {
		return !hasNewSymptom(o.symptoms)
	}
	return o.result == passed || o.result == partly || o.result == ignored
}

// whyReplayIsUndecided says why a replay is no evidence that its finding is gone, or returns "" if it has passed.
func whyReplayIsUndecided(j *trialJob) string {
	switch {
	case !j.hasPassed():
		return cmp.Or(j.describeFailure(), j.result)
	case j.faultCount() > 0 && j.covered.Faults.sum() == 0:
		return "none of its faults took effect"
	}
	return ""
}

// restoreFinding makes an old finding count again, with the run of the replay that has shown it.
func (s *State) restoreFinding(old *OldFinding, o trialOutcome) error {
	f := &old.Finding
	f.Run = o.name()
	f.Required = o.required
	f.Unchecked = o.unchecked
	f.Evidence, _, _ = o.evidence(f.Symptom)
	if old.Changed { // they were measured on other servers
		f.Repeats = 0
		f.Failures = 0
	}
	s.OldFindings = slices.DeleteFunc(s.OldFindings, func(other *OldFinding) bool { return other == old })
	s.Findings = append(s.Findings, f)
	return s.saveWithRun(o)
}

// recordOtherSymptoms makes findings of what a replay has shown in place of its own finding. A stall is none, unless
// the replay has waited long enough to prove it.
func (h *Hunt) recordOtherSymptoms(j *trialJob) error {
	if !j.doubted && !j.stuck {
		j.symptoms = slices.DeleteFunc(j.symptoms, Symptom.NoRecovery)
	}
	switch {
	case !hasNewSymptom(j.symptoms):
		return nil
	case j.source != nil:
		return h.recordRecovery(j, "a replay")
	}
	h.addFindings(j, "a replay")
	return h.state.saveWithRun(j.trialOutcome)
}
