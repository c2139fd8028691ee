package judge

import (
	"context"
	"errors"
	"io/fs"

	"github.com/stalemate-io/stalemate/internal/judging/runcheck"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file judges stored runs, and decides when the verdict in a run's folder is reused or saved.
//
// The folder holds the answer to the run's own question: whether the run meets the requirements
// with which it was made. A user can ask another question, for example with "check RUN --require
// linearizable". The answer to that is only returned. question.go decides which question a command
// asks, and savePolicy whether it may write.

// savePolicy says when the answer to a run's own question is saved in its folder.
type savePolicy int

const (
	// saveNever is for commands that only show a run.
	saveNever savePolicy = iota
	// saveIfMissing is for a run that is checked again. A stored verdict is a record, so it stays even if it is wrong.
	saveIfMissing
	// saveAlways is for the program that made the run.
	saveAlways
)

// Require saves the requirements in o in a new run's run.json, unless the run already has
// requirements.
func Require(run *runs.Run, o Options) error {
	info := run.Info
	info.Required = o.Required()
	if info.Required == nil || run.Info.Required != nil {
		return nil
	}
	return run.SetInfo(info)
}

// Stored is like Judge for a run, but avoids a new check if it can. For the run's own question, it
// reuses the verdict in the folder, unless that is missing or out of date. It saves nothing.
func Stored(ctx context.Context, s Subject, o Options) Result {
	stored, err := s.storedVerdict()
	if err != nil {
		return Result{Subject: s, Options: o, Err: err}
	}
	return judgeRun(ctx, s, stored, o, s.isUpToDate(stored), saveNever)
}

// Again is like Judge for a run that was made earlier, and perhaps by somebody else. It replaces no file,
// but adds the verdict if that is missing. If the folder cannot be written, the result is the same.
func Again(ctx context.Context, s Subject, o Options) Result {
	stored, _ := s.storedVerdict() // a new check does not need it
	const mayReuse = false
	return judgeRun(ctx, s, stored, o, mayReuse, saveIfMissing)
}

// judgeRun judges a run. stored is the verdict in its folder, or nil. If mayReuse is set, that
// verdict may be used instead of a new check.
func judgeRun(ctx context.Context, s Subject, stored *verdicts.Verdict, given Options, mayReuse bool, save savePolicy) Result {
	var final *verdicts.Final
	if stored != nil {
		final = stored.Final
	}
	q, err := questionFor(s.Run, final, given)
	if err != nil {
		return Result{Subject: s, Options: given, Err: err}
	}
	r := Result{Subject: s, Options: q.Options, Verdict: stored}
	switch {
	case q.isOwn && q.mustUseStoredAnswer:
		// Not all requirements are known, so the answer cannot be computed again.
		r.restoreStoredAnswer()
	case q.isOwn && mayReuse:
		// Compare the stored verdict with the requirements, without running the checker.
		r = r.conclude(ctx)
	default:
		r = q.checkAndStore(ctx, s, stored, save)
		if mayReuse && errors.Is(r.Err, fs.ErrNotExist) { // the history is gone, and only the verdict was archived
			r = Rule(ctx, s, stored, q.Options)
		}
	}
	if r.Err != nil {
		return r
	}
	// Tell the caller how the result relates to the folder. Both fields stay false if the subject has
	// doubts, such as an unread file next to the run, because the stored verdict does not include these.
	if len(r.Subject.Doubts) == 0 {
		r.IsOwn = q.isOwn
		r.Agrees = r.hasSameOutcome(final) || (q.isOwn && !differs(final, r.Answer()))
	}
	r.Notice = q.noticeFor(&r, final)
	if q.isOwn && differs(final, r.Answer()) {
		r.Remark(r.Notice) // for the reports
	}
	return r
}

// differs reports whether there is a stored answer, and it is not the given one.
func differs(stored *verdicts.Final, answer verdicts.Answer) bool {
	return stored != nil && stored.Answer != answer
}

// hasSameOutcome reports whether r has the stored answer, decided by the same requirement. stored
// may be nil.
func (r *Result) hasSameOutcome(stored *verdicts.Final) bool {
	return stored != nil && stored.Answer == r.Answer() && stored.Requirement == r.Verdict.Final.Requirement
}

// restoreStoredAnswer sets r.Ruling from the stored answer, instead of comparing the verdict with
// the requirements. The subject's doubts can still turn a stored pass into undecided.
func (r *Result) restoreStoredAnswer() {
	r.Ruling = reports.ByStoredAnswer(r.Subject.Name, r.Verdict).Ruling
	r.addSubjectNotes()
	if len(r.Subject.Doubts) > 0 {
		r.Ruling = r.Ruling.Decide(r.Verdict)
		r.Verdict.Final = new(r.Ruling.Final(r.Verdict))
	}
}

// checkAndStore runs the checker on the run again, and returns the answer to the question q. stored
// is the verdict in the run's folder, or nil.
//
// It also saves the new verdict as far as save allows. What it saves is always judged by the run's own
// requirements. So one check may be judged twice: once for the folder, and once for the user.
func (q *question) checkAndStore(ctx context.Context, s Subject, stored *verdicts.Verdict, save savePolicy) Result {
	v, err := s.checkRun(ctx, q.Check, save)
	if err != nil {
		return Result{Subject: s, Options: q.Options, Err: err}
	}
	lost := s.findLostEvidence(stored, v, usesRunSettings(q.Check))
	if lost != "" {
		s.AddDoubt(lostEvidenceDoubt(lost))
	}
	// Never save if the folder is read-only, if it has lost evidence, or if the checker ran with
	// other settings than the run's.
	maySave := s.readOnlyFiles == nil && lost == "" && q.producesOwnVerdict()
	// No later check could replace a verdict that a short --timeout has left undecided.
	isMissing := stored == nil && !hitSearchLimit(v)
	shouldSave := save == saveAlways || (save == saveIfMissing && isMissing)
	if !maySave || !shouldSave {
		return Rule(ctx, s, v, q.Options)
	}
	// Judge the verdict for the folder. Leave out the subject's notes and doubts, which are about
	// files outside the folder.
	r := Rule(ctx, Subject{Name: s.Name, Run: s.Run, History: s.History, Log: s.Log}, new(*v), q.own)
	switch {
	case ctx.Err() != nil: // an interrupted check is not saved
	case save == saveAlways:
		r.RunErr = runcheck.SaveVerdict(s.Run, r.Verdict)
	default:
		_ = runcheck.AddVerdict(s.Run, r.Verdict) // the folder may be read-only, or have a damaged verdict
	}
	// Judge the verdict for the user. r already is that result if the user asked the run's own
	// question, and there is nothing to add: no notes, no doubts, and no exit code for a failure to
	// save.
	hasAdditions := len(s.FolderNotes) > 0 || len(s.Doubts) > 0 || r.RunErr != nil
	if q.isOwn && !hasAdditions {
		return r
	}
	return Result{Subject: s, Options: q.Options, Verdict: v, RunErr: r.RunErr}.conclude(ctx)
}

// producesOwnVerdict reports whether the checker runs with the same settings as for the run's own
// question. A check with another engine does not count, since it is only a second opinion.
func (q *question) producesOwnVerdict() bool {
	usualEngine := q.Check.Engine == "" || q.Check.Engine == verdicts.EngineAuto
	return usualEngine && usesRunSettings(q.Check) && q.Check.Promise == q.own.Check.Promise && q.Check.MaxStaleness == q.own.Check.MaxStaleness
}

// hitSearchLimit reports whether the checker ran out of time, steps or memory.
func hitSearchLimit(v *verdicts.Verdict) bool {
	return v.Kept == verdicts.Undecided && v.UndecidedCode == verdicts.CodeSearchLimit
}

// formatAnswer returns an answer with its deciding requirement, such as "FAIL (no stale-leader
// reads)".
func formatAnswer(final *verdicts.Final) string {
	if final.Requirement == "" {
		return reports.Result(final.Answer)
	}
	return reports.Result(final.Answer) + " (" + final.Requirement + ")"
}
