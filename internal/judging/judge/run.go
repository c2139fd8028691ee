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

// This file judges runs, and decides what is written to their folders.

// Require makes the requirements of some options those of a new run, unless it has some.
func Require(run *runs.Run, o Options) error {
	info := run.Info
	info.Required = o.Required()
	if info.Required == nil || run.Info.Required != nil {
		return nil
	}
	return run.SetInfo(info)
}

// Stored is like Judge for a run. If the question is the run's own, it takes the verdict in the folder, unless that
// is missing or out of date.
func Stored(ctx context.Context, s Subject, o Options) Result {
	stored, err := s.storedVerdict()
	if err != nil {
		return Result{Subject: s, Options: o, Err: err}
	}
	r := judgeRun(ctx, s, stored, o, s.isUpToDate(stored))
	r.Unkept = nil // it is made again next time
	return r
}

// judgeRun answers a question about a run. stored is the verdict in its folder, or nil. If reuse is set, that
// verdict may stand in for a new check.
func judgeRun(ctx context.Context, s Subject, stored *checker.Verdict, given Options, reuse bool) Result {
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
	case q.isOwn && q.finalStands:
		r.restore()
	case q.isOwn && reuse:
		r = r.conclude(ctx)
	default:
		r = q.check(ctx, s, stored)
		if reuse && errors.Is(r.Err, fs.ErrNotExist) { // only the verdict was archived
			r = Rule(ctx, s, stored, q.Options)
		}
	}
	if r.Err != nil {
		return r
	}
	r.IsOwn = q.isOwn && len(r.Subject.Doubts) == 0
	r.Agrees = r.IsOwn || (final != nil && len(r.Subject.Doubts) == 0 && final.Answer == r.Answer() && final.Requirement == r.Verdict.Final.Requirement)
	r.Notice = q.noticeOn(&r, final)
	return r
}

// restore is like conclude for a stored verdict whose final answer stands.
func (r *Result) restore() {
	r.Ruling = reports.ByStoredAnswer(r.Subject.Name, r.Verdict).Ruling
	r.addSubject()
	if len(r.Subject.Doubts) > 0 {
		withhold(r.Ruling, withoutDoubts, r.Verdict, r.Subject.Doubts)
		r.Verdict.Final = new(r.Ruling.Final(r.Verdict))
	}
}

// check answers the question by a new check of a run, and updates the verdict in its folder if that is right.
func (q *question) check(ctx context.Context, s Subject, stored *checker.Verdict) Result {
	v, err := s.checkRun(ctx, q.Check)
	if err != nil {
		return Result{Subject: s, Options: q.Options, Err: err}
	}
	lost := lostEvidence(stored, v)
	if lost != "" && checksAsRecorded(q.Check) {
		s.AddDoubt(checker.Note{Code: checker.CodeFilesUnread, Text: "the run did not pass, and its folder has since lost " + lost})
	}
	if s.readOnly != nil || lost != "" || !q.makesOwnVerdict() || (!q.isOwn && stored != nil) {
		return Rule(ctx, s, v, q.Options)
	}
	// What was found beside the run's folder does not belong in it.
	r := Rule(ctx, Subject{Name: s.Name, Run: s.Run, History: s.History, Log: s.Log}, new(*v), q.own)
	if ctx.Err() == nil {
		r.update(stored)
	}
	if q.isOwn && len(s.Accounts)+len(s.Doubts) == 0 && r.Unkept == nil {
		return r
	}
	return Result{Subject: s, Options: q.Options, Verdict: v, Unkept: r.Unkept, Revised: r.Revised}.conclude(ctx)
}

// lostEvidence names what a stored verdict that did not pass had seen, and a new one lacks. It may return "".
func lostEvidence(stored, v *checker.Verdict) string {
	switch {
	case stored == nil || stored.Final == nil || stored.Final.Answer == checker.Holds:
		return ""
	case stored.WithLog != nil && v.WithLog == nil:
		return runs.LogFile
	case v.Operations < stored.Operations, v.Warns(histories.CodeCutOff) && !stored.Warns(histories.CodeCutOff):
		return "a part of " + runs.HistoryFile
	}
	return ""
}

// makesOwnVerdict reports whether the checks are those of the run's own question. Another engine gives a second opinion.
func (q *question) makesOwnVerdict() bool {
	usualEngine := q.Check.Engine == "" || q.Check.Engine == checker.EngineAuto
	return usualEngine && checksAsRecorded(q.Check) && q.Check.Promise == q.own.Check.Promise && q.Check.MaxStaleness == q.own.Check.MaxStaleness
}

// update replaces the verdict in a run's folder, which may be nil, by that of a later check. A check that gave up
// replaces none that came to an end.
func (r *Result) update(stored *checker.Verdict) {
	kept := *r.Verdict
	if stored != nil && gaveUp(&kept) && !gaveUp(stored) {
		return
	}
	if stored != nil && stored.Final != nil {
		r.Revised = stored.Final.Answer != r.Answer()
		if !r.Revised { // a run in which a node crashed has an exit code of its own
			kept.Final = new(*kept.Final)
			kept.Final.ExitCode = stored.Final.ExitCode
		}
	}
	r.Unkept = runcheck.Keep(r.Subject.Run, &kept)
	r.Revised = r.Revised && r.Unkept == nil
}

// gaveUp reports whether a search ran out of time, steps or memory.
func gaveUp(v *checker.Verdict) bool {
	return slices.ContainsFunc(v.Doubts, func(doubt checker.Note) bool { return doubt.Code == checker.CodeSearchLimit })
}

// inWords returns an answer with the requirement that decides it, such as "FAIL (no stale-leader reads)".
func inWords(final *checker.Final) string {
	if final.Requirement == "" {
		return reports.Result(final.Answer)
	}
	return reports.Result(final.Answer) + " (" + final.Requirement + ")"
}
