package judge

import (
	"context"
	"errors"
	"io/fs"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/judging/runcheck"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file judges stored runs, and decides when the verdict in a run's folder is reused or
// replaced.
//
// The folder holds the answer to the run's own question: whether the run meets the requirements
// with which it was made. A user can ask another question, for example with "check RUN --require
// linearizable". The answer to that is only returned, and must not overwrite the answer in the
// folder. question.go decides which question a command asks, and savePolicy whether it may write.

// savePolicy says when the answer to a run's own question is saved in its folder.
type savePolicy int

const (
	// saveNever is for commands that only show a run.
	saveNever savePolicy = iota
	// saveCorrections is for a run that is checked again. It saves a verdict if there is none, or if the
	// stored answer is wrong. Otherwise reports would go on showing an answer that check contradicts.
	saveCorrections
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

// Again is like Judge for a run that was made earlier, and perhaps by somebody else. It leaves the folder
// as it is, unless the verdict is missing or has another answer. If the folder cannot be written, the
// result is the same.
func Again(ctx context.Context, s Subject, o Options) Result {
	stored, _ := s.storedVerdict() // if the stored verdict is damaged, this check replaces it
	const mayReuse = false
	return judgeRun(ctx, s, stored, o, mayReuse, saveCorrections)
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
	// Tell the caller how the result relates to the folder. The field IsOwn says that the result
	// answers the run's own question. The field Agrees is also true for another question that has
	// the same outcome as the stored one. Both stay false if the subject has doubts, such as an
	// unread file next to the run, because the stored verdict does not include these doubts.
	if len(r.Subject.Doubts) == 0 {
		r.IsOwn = q.isOwn
		r.Agrees = q.isOwn || r.hasSameOutcome(final)
	}
	r.Notice = q.noticeFor(&r, final)
	return r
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
		withholdPass(r.Ruling, noDoubtsRequirement, policy.WholeOf(r.Verdict), r.Subject.Doubts)
		r.Verdict.Final = new(r.Ruling.Final(r.Verdict))
	}
}

// checkAndStore runs the checker on the run again, and returns the answer to the question q. stored
// is the verdict in the run's folder, or nil.
//
// If q is the run's own question, or the folder has no verdict yet, it also saves the new verdict
// as far as save allows. What it saves is always judged by the run's own requirements. So one check
// may be judged twice: once for the folder, and once for the user.
func (q *question) checkAndStore(ctx context.Context, s Subject, stored *verdicts.Verdict, save savePolicy) Result {
	v, err := s.checkRun(ctx, q.Check, save)
	if err != nil {
		return Result{Subject: s, Options: q.Options, Err: err}
	}
	lost := findLostEvidence(stored, v)
	if lost != "" && usesRunSettings(q.Check) {
		s.AddDoubt(verdicts.Note{Code: verdicts.CodeFilesUnread, Text: "the run did not pass, and its folder has since lost " + lost})
	}
	// Never save if the folder is read-only, if it has lost evidence, or if the checker ran with
	// other settings than the run's.
	maySave := s.readOnlyFiles == nil && lost == "" && q.producesOwnVerdict()
	shouldSave := save != saveNever && (q.isOwn || stored == nil)
	if !maySave || !shouldSave {
		return Rule(ctx, s, v, q.Options)
	}
	// Judge the verdict for the folder. Leave out the subject's notes and doubts, which are about
	// files outside the folder.
	r := Rule(ctx, Subject{Name: s.Name, Run: s.Run, History: s.History, Log: s.Log}, new(*v), q.own)
	switch {
	case ctx.Err() != nil: // an interrupted check is not saved
	case save == saveAlways:
		r.RunErr = r.updateStoredVerdict(stored)
	case stored == nil || storedAnswer(stored) != r.Answer():
		_ = r.updateStoredVerdict(stored) // the result's notice says if another answer remains
	}
	// Judge the verdict for the user. r already is that result if the user asked the run's own
	// question, and there is nothing to add: no notes, no doubts, and no exit code for a failure to
	// save.
	hasAdditions := len(s.FolderNotes) > 0 || len(s.Doubts) > 0 || r.RunErr != nil
	if q.isOwn && !hasAdditions {
		return r
	}
	return Result{Subject: s, Options: q.Options, Verdict: v, RunErr: r.RunErr, Revised: r.Revised}.conclude(ctx)
}

// findLostEvidence compares the stored verdict of a run that did not pass with the new verdict v.
// It names the evidence that has disappeared from the folder since, or returns "". For example, if
// the end of the history was deleted together with its stale reads, the rest must not pass.
func findLostEvidence(stored, v *verdicts.Verdict) string {
	switch {
	case stored == nil || stored.Final == nil || stored.Final.Answer == verdicts.Holds:
		return ""
	case stored.WithLog != nil && v.WithLog == nil: // the system's own record of its commits is gone
		return runs.LogFile
	case v.Operations < stored.Operations:
		return "a part of " + runs.HistoryFile
	case isCutOff(v) && !isCutOff(stored):
		return "a part of " + runs.HistoryFile
	}
	return ""
}

// isCutOff reports whether the file of a verdict's history lacks its end.
func isCutOff(v *verdicts.Verdict) bool {
	return v.Warns(histories.CodeCutOff) || v.Warns(histories.CodeTruncated)
}

// producesOwnVerdict reports whether the checker runs with the same settings as for the run's own
// question. A check with another engine does not count, since it is only a second opinion.
func (q *question) producesOwnVerdict() bool {
	usualEngine := q.Check.Engine == "" || q.Check.Engine == verdicts.EngineAuto
	return usualEngine && usesRunSettings(q.Check) && q.Check.Promise == q.own.Check.Promise && q.Check.MaxStaleness == q.own.Check.MaxStaleness
}

// updateStoredVerdict saves r.Verdict in the run's folder. stored is the verdict that is there now,
// or nil. A check that hit a search limit never replaces one that did not.
func (r *Result) updateStoredVerdict(stored *verdicts.Verdict) error {
	toStore := *r.Verdict
	if stored != nil && hitSearchLimit(&toStore) && !hitSearchLimit(stored) {
		return nil
	}
	if stored != nil && stored.Final != nil {
		r.Revised = stored.Final.Answer != r.Answer()
		if !r.Revised { // keep the stored exit code, which is special if a node crashed
			toStore.Final = new(*toStore.Final)
			toStore.Final.ExitCode = stored.Final.ExitCode
		}
	}
	err := runcheck.SaveVerdict(r.Subject.Run, &toStore)
	r.Revised = r.Revised && err == nil
	return err
}

// storedAnswer returns the answer of a stored verdict. One that was never compared with requirements has no final answer.
func storedAnswer(stored *verdicts.Verdict) verdicts.Answer {
	if stored.Final == nil {
		return stored.Answer()
	}
	return stored.Final.Answer
}

// hitSearchLimit reports whether the checker ran out of time, steps or memory.
func hitSearchLimit(v *verdicts.Verdict) bool {
	return slices.ContainsFunc(v.Doubts, func(doubt verdicts.Note) bool { return doubt.Code == verdicts.CodeSearchLimit })
}

// formatAnswer returns an answer with its deciding requirement, such as "FAIL (no stale-leader
// reads)".
func formatAnswer(final *verdicts.Final) string {
	if final.Requirement == "" {
		return reports.Result(final.Answer)
	}
	return reports.Result(final.Answer) + " (" + final.Requirement + ")"
}
