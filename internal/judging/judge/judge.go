// Package judge computes the final answer (holds, violated or undecided) for a history or a stored
// run. Every command that passes or fails something gets its answer here, and only prints it.
// Otherwise run, check and report could give three different answers for the same run.
//
//	Subject ─► Judge, Again, Stored or Rule ─► Result
//
// These functions differ only in where the checker's verdict comes from (a new check, the run's folder, or
// the caller), and in what they save. The remaining steps are the same:
//
//   - Add the subject's doubts to the verdict. A doubt is a reason not to trust a pass, such as a
//     file that could not be read.
//   - Compare the verdict with the requirements, which gives a policy.Ruling. The requirements
//     come from flags, from a policy file, or from the system's own promises. Ruling.Decide gives
//     the answer, which is no pass if there is any doubt.
//
// A run stores the requirements with which it was made. All but Rule apply them, together with
// those in the options. See question.go.
package judge

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/judging/finding"
	"github.com/stalemate-io/stalemate/internal/judging/runcheck"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Options say what is required of a subject.
type Options struct {
	// Check has the checker's options. They take precedence over the settings that a run or a
	// Jepsen test recorded.
	Check checker.Options
	// FirstValues takes the initial value of each key from its first read.
	FirstValues bool
	// Policy, if not nil, replaces the system's promises. Check.Promise in turn replaces the
	// policy's levels.
	Policy *policy.Policy
	// MaxOutage, if positive, limits the length of every outage, in addition to the policy.
	MaxOutage time.Duration
	// MaxOverlap, if positive, limits how long an old and a new leader may both act.
	MaxOverlap time.Duration
	// FailOn has the conditions of --fail-on, such as stale-leader, that must not occur.
	FailOn []verdicts.About
	// Allow has the known weaknesses that --allow accepts.
	Allow []policy.Allowance
	// ByWork applies to an application's leader election. Two leaders then overlap only while both
	// do work, and not while one merely keeps its role.
	ByWork bool
	// OneOfMany is set if the subject is one of several that are judged together. A requirement to
	// test reads at a deposed leader then does not apply to this subject alone. The caller makes
	// sure that at least one of the subjects meets it.
	OneOfMany bool
	// Now decides which of the policy's allowances (its exceptions for known anomalies) have expired.
	Now time.Time

	// policyText is the content of the policy file. policyFound is set if the user did not name
	// that file, but it was found in the working directory. policyDeclined is set if the user asked
	// for no policy.
	policyText                  string
	policyFound, policyDeclined bool
}

// Judge checks a subject and returns the final answer. If the subject is a run, it also writes the
// run's verdict, so only the program that has just made the run may call it. Others call Again. The
// deadline of ctx also covers any further checks that the policy needs.
func Judge(ctx context.Context, s Subject, o Options) Result {
	if s.Run != nil {
		stored, _ := s.storedVerdict() // a new check does not need it
		const mayReuse = false
		return judgeRun(ctx, s, stored, o, mayReuse, saveAlways)
	}
	r := Result{Subject: s, Options: o}
	if r.Err = r.checkHistory(ctx); r.Err != nil {
		return r
	}
	return r.conclude(ctx)
}

// Rule is like Judge for a verdict that the caller has just computed with o.Check. It modifies v
// and keeps it in the result. It applies only the requirements in o, and writes no file.
func Rule(ctx context.Context, s Subject, v *verdicts.Verdict, o Options) Result {
	return Result{Subject: s, Options: o, Verdict: v}.conclude(ctx)
}

// checkHistory checks a history that does not belong to a run, and sets r.Verdict. Options that the
// user has not set are taken from the Jepsen or Maelstrom test that recorded the history.
func (r *Result) checkHistory(ctx context.Context) error {
	s := &r.Subject
	given := r.Options.Check
	finalNotes := s.markFinalReads()
	if r.Options.FirstValues {
		if !hasReads(s.History) {
			return errors.New("--initial first-read needs operations called read or cas, and the history has none")
		}
		given.Initial = checker.FirstValues(s.History)
	}
	test := s.Test
	o, testNotes := applyTestSettings(given, test)
	v, err := checker.CheckWithLog(ctx, s.History, s.Log, o)
	modelWasDetected := o.Model == (checker.Model{})
	levelIsFromTest := o.Promise != given.Promise
	if err != nil && modelWasDetected && levelIsFromTest {
		// Jepsen records an isolation level even for workloads without transactions. The detected
		// model then refuses that level. So try again without it, and the model's own strictest
		// level applies.
		test.Level = ""
		o, testNotes = applyTestSettings(given, test)
		v, err = checker.CheckWithLog(ctx, s.History, s.Log, o)
	}
	if err != nil {
		return err
	}
	runcheck.DoubtRecordedFaults(s.History, v)
	v.Input = slices.Concat(testNotes, s.Input, finalNotes)
	r.Verdict = v
	r.usedCheckOptions = &o
	return nil
}

// conclude performs the steps after the check: it adds the subject's doubts to r.Verdict, and
// compares the verdict with the requirements. It returns r with the Ruling and the final answer.
func (r Result) conclude(ctx context.Context) Result {
	r.addSubjectNotes()
	if why := r.Verdict.Facts.NothingTested; why != "" {
		r.Verdict.Doubt(verdicts.CodeNothingTested, why)
	}
	if r.Options.MaxOutage > 0 {
		r.Verdict.OutageLimit = r.Verdict.LimitOutages(r.Options.MaxOutage)
	}
	r.applyRequirements(ctx)
	r.warnOfUnrecordedEvents()
	return r
}

// addSubjectNotes adds the subject's notes and doubts to the verdict.
func (r *Result) addSubjectNotes() {
	r.Verdict.Input = slices.Concat(r.Subject.FolderNotes, r.Verdict.Input)
	r.Subject.addDoubtsTo(r.Verdict)
}

// applyRequirements compares the verdict with the requirements, and sets r.Ruling and the verdict's
// final answer. It may be called again after the verdict has changed.
func (r *Result) applyRequirements(ctx context.Context) {
	o := &r.Options
	// The verdict alone cannot decide every requirement. So the policy also gets two functions,
	// Recheck and RecheckStaleness, with which it can run the checker again.
	recheck := r.newRecheck(ctx)
	request := policy.Request{
		System: r.Subject.System(), Now: o.Now, OneOfMany: o.OneOfMany, KnownPaths: runcheck.BuiltInPaths,
		RunNamesLevel: r.Subject.Run != nil && r.Subject.Run.Info.Settings["require"] != "",
		Recheck: func(paths []string, level verdicts.Level, allowed []verdicts.Kind) (*verdicts.Verdict, error) {
			return recheck(paths, level, 0 /* limit */, allowed)
		},
		RecheckStaleness: func(paths []string, limit time.Duration, allowed []verdicts.Kind) (*verdicts.Verdict, error) {
			return recheck(paths, verdicts.None, limit, allowed)
		},
		Flags: policy.Flags{Level: o.Check.Promise, MaxStaleness: o.Check.MaxStaleness, MaxOverlap: o.MaxOverlap, FailOn: o.FailOn, Allow: o.Allow, ByWork: o.ByWork},
	}
	r.Ruling = o.Policy.Rule(r.Verdict, request)
	r.Verdict.Final = new(r.Ruling.Final(r.Verdict))
	// A pass must not exit with 0 if the run itself failed, or its verdict could not be saved.
	if r.RunErr != nil && r.Answer() == verdicts.Holds {
		r.Verdict.Final.ExitCode = ExitFailed
	}
	r.chooseIncident()
}

// ExitFailed is the exit code of a run that failed, or whose verdict could not be saved.
const ExitFailed = 3

// chooseIncident selects the incident: the period of wrong responses that reports explain in
// detail. The checker has already chosen one, but it knows only the system's promises. If the
// user's policy is violated by other reads, the reports should explain those instead.
func (r *Result) chooseIncident() {
	v := r.Verdict
	chosen := r.Ruling.Incident(v)
	if found := finding.Choose(v, r.Ruling); found.Episode > 0 {
		chosen = found.Incident
	}
	if chosen == v.Incident {
		return
	}
	v.Incident = chosen
	if run := r.Subject.Run; run != nil {
		runcheck.ExplainIncident(&run.Info, r.Subject.Files(), v)
	}
}

// newRecheck returns the function with which a policy checks the subject again, for other read
// paths, levels, limits on staleness or allowed anomalies.
func (r *Result) newRecheck(ctx context.Context) func([]string, verdicts.Level, time.Duration, []verdicts.Kind) (*verdicts.Verdict, error) {
	s, first := r.Subject, r.checkOptions()
	return func(paths []string, level verdicts.Level, limit time.Duration, allowed []verdicts.Kind) (*verdicts.Verdict, error) {
		if err := s.load(); err != nil {
			return nil, err
		}
		o := first
		o.Paths = paths
		o.Promise = level
		o.MaxStaleness = limit
		o.Allowed = allowed
		return s.checkAgain(ctx, o)
	}
}

// checkAgain checks the subject with only the limit on staleness that o has. The caller must have called load.
func (s *Subject) checkAgain(ctx context.Context, o checker.Options) (*verdicts.Verdict, error) {
	if s.Run == nil {
		return checker.CheckWithLog(ctx, s.History, s.Log, o)
	}
	info := s.Run.Info
	info.MaxStaleness = 0
	return runcheck.JudgeHistory(ctx, &info, s.History, s.Log, o)
}

// ErrIfNothingToCheck returns an error if the subject's Jepsen or Maelstrom workload keeps no
// state, so that its history need not even be read. It returns nil if the user has chosen a model.
func ErrIfNothingToCheck(s Subject, o Options) error {
	if s.Test.Stateless && o.Check.Model == (checker.Model{}) {
		return fmt.Errorf("%w: this is %s, which keeps no state", checker.ErrNothingChecked, s.Test.Workload)
	}
	return nil
}
