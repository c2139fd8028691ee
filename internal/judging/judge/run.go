package judge

import (
	"context"
	"errors"
	"io/fs"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/judging/runcheck"
	"github.com/stalemate-io/stalemate/reports"
	"github.com/stalemate-io/stalemate/runs"
)

// This file judges stored runs, and decides when the verdict in a run's folder is reused or
// replaced. The folder holds the answer to the run's own question: whether it meets the
// requirements with which it was made. A check with other requirements must not overwrite that
// answer. See question.go.
//
// The function Rule and the method conclude compare an existing verdict with the requirements. A
// doubt is a reason not to trust a pass, and turns it into undecided.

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
// reuses the verdict in the folder, unless that is missing or out of date.
func Stored(ctx context.Context, s Subject, o Options) Result {
	stored, err := s.storedVerdict()
	if err != nil {
		return Result{Subject: s, Options: o, Err: err}
	}
	r := judgeRun(ctx, s, stored, o, s.isUpToDate(stored))
	r.RunErr = nil // failing to save is harmless here, since the next call just checks again
	return r
}

// judgeRun judges a run. stored is the verdict in its folder, or nil. If mayReuse is set, that
// verdict may be used instead of a new check.
func judgeRun(ctx context.Context, s Subject, stored *checker.Verdict, given Options, mayReuse bool) Result {
	var final *checker.Final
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
		r.restoreStoredAnswer()
	case q.isOwn && mayReuse:
		r = r.conclude(ctx)
	default:
		r = q.checkAndStore(ctx, s, stored)
		if mayReuse && errors.Is(r.Err, fs.ErrNotExist) { // the history is gone, and only the verdict was archived
			r = Rule(ctx, s, stored, q.Options)
		}
	}
	if r.Err != nil {
		return r
	}
	// The stored verdict does not include the subject's doubts, so a result with doubts is never
	// equivalent to it.
	if len(r.Subject.Doubts) == 0 {
		r.IsOwn = q.isOwn
		r.Agrees = q.isOwn || r.hasSameOutcome(final)
	}
	r.Notice = q.noticeFor(&r, final)
	return r
}

// hasSameOutcome reports whether r has the stored answer, decided by the same requirement. stored
// may be nil.
func (r *Result) hasSameOutcome(stored *checker.Final) bool {
	return stored != nil && stored.Answer == r.Answer() && stored.Requirement == r.Verdict.Final.Requirement
}

// restoreStoredAnswer is like conclude for a stored answer that cannot be computed again. It
// rebuilds the ruling from that answer. New doubts can still turn a pass into undecided.
func (r *Result) restoreStoredAnswer() {
	r.Ruling = reports.ByStoredAnswer(r.Subject.Name, r.Verdict).Ruling
	r.addSubjectNotes()
	if len(r.Subject.Doubts) > 0 {
		withholdPass(r.Ruling, noDoubtsRequirement, r.Verdict, r.Subject.Doubts)
		r.Verdict.Final = new(r.Ruling.Final(r.Verdict))
	}
}

// checkAndStore answers the question by checking the run again. It also saves the verdict, judged
// by the run's own requirements, if this is the run's own question or the folder has no verdict. It
// saves nothing if the folder is read-only or has lost evidence, or if the check used other
// settings than the run's.
func (q *question) checkAndStore(ctx context.Context, s Subject, stored *checker.Verdict) Result {
	v, err := s.checkRun(ctx, q.Check)
	if err != nil {
		return Result{Subject: s, Options: q.Options, Err: err}
	}
	lost := findLostEvidence(stored, v)
	if lost != "" && usesRunSettings(q.Check) {
		s.AddDoubt(checker.Note{Code: checker.CodeFilesUnread, Text: "the run did not pass, and its folder has since lost " + lost})
	}
	maySave := s.readOnlyFiles == nil && lost == "" && q.producesOwnVerdict()
	shouldSave := q.isOwn || stored == nil
	if !maySave || !shouldSave {
		return Rule(ctx, s, v, q.Options)
	}
	// Leave out the subject's notes and doubts. They are about files outside the run's folder, and
	// so do not belong in its verdict.
	r := Rule(ctx, Subject{Name: s.Name, Run: s.Run, History: s.History, Log: s.Log}, new(*v), q.own)
	if ctx.Err() == nil { // an interrupted check is not saved
		r.updateStoredVerdict(stored)
	}
	// r is also the result for the user, unless the user asked another question, or it lacks notes,
	// doubts or the exit code for a failure to save. In that case, judge the verdict once more.
	hasAdditions := len(s.FolderNotes) > 0 || len(s.Doubts) > 0 || r.RunErr != nil
	if q.isOwn && !hasAdditions {
		return r
	}
	return Result{Subject: s, Options: q.Options, Verdict: v, RunErr: r.RunErr, Revised: r.Revised}.conclude(ctx)
}

// findLostEvidence detects that files were removed from a run that did not pass, which must not
// turn it into a pass. It names what the stored verdict had seen and the new verdict v has not, or
// returns "".
func findLostEvidence(stored, v *checker.Verdict) string {
	switch {
	case stored == nil || stored.Final == nil || stored.Final.Answer == checker.Holds:
		return ""
	case stored.WithLog != nil && v.WithLog == nil: // the system's own record of its commits is gone
		return runs.LogFile
	case v.Operations < stored.Operations:
		return "a part of " + runs.HistoryFile
	case v.Warns(histories.CodeCutOff) && !stored.Warns(histories.CodeCutOff): // the file is now truncated
		return "a part of " + runs.HistoryFile
	}
	return ""
}

// producesOwnVerdict reports whether the checker runs with the same settings as for the run's own
// question. A check with another engine does not count, since it is only a second opinion.
func (q *question) producesOwnVerdict() bool {
	usualEngine := q.Check.Engine == "" || q.Check.Engine == checker.EngineAuto
	return usualEngine && usesRunSettings(q.Check) && q.Check.Promise == q.own.Check.Promise && q.Check.MaxStaleness == q.own.Check.MaxStaleness
}

// updateStoredVerdict saves r.Verdict in the run's folder. stored is the verdict that is there now,
// or nil. A check that hit a search limit never replaces one that did not.
func (r *Result) updateStoredVerdict(stored *checker.Verdict) {
	toStore := *r.Verdict
	if stored != nil && hitSearchLimit(&toStore) && !hitSearchLimit(stored) {
		return
	}
	if stored != nil && stored.Final != nil {
		r.Revised = stored.Final.Answer != r.Answer()
		if !r.Revised { // keep the stored exit code, which is special if a node crashed
			toStore.Final = new(*toStore.Final)
			toStore.Final.ExitCode = stored.Final.ExitCode
		}
	}
	r.RunErr = runcheck.SaveVerdict(r.Subject.Run, &toStore)
	r.Revised = r.Revised && r.RunErr == nil
}

// hitSearchLimit reports whether the checker ran out of time, steps or memory.
func hitSearchLimit(v *checker.Verdict) bool {
	return slices.ContainsFunc(v.Doubts, func(doubt checker.Note) bool { return doubt.Code == checker.CodeSearchLimit })
}

// formatAnswer returns an answer with its deciding requirement, such as "FAIL (no stale-leader
// reads)".
func formatAnswer(final *checker.Final) string {
	if final.Requirement == "" {
		return reports.Result(final.Answer)
	}
	return reports.Result(final.Answer) + " (" + final.Requirement + ")"
}
