// Package judge makes the final answer about a history or a run. Every command that passes or
// fails something gets that answer here, and only prints it. Otherwise run, check and report could give one run three answers.
//
//	Subject ─► Judge, Stored or Rule ─► Result
//
// The three differ only in where the verdict comes from: a new check, the folder of a run, or the
// caller. All end in the same steps. The doubts of the subject are added, the verdict is compared
// with the policy, and a subject in doubt is kept from passing.
//
// A run keeps what was required of it. Judge and Stored apply that, unless the options ask another question.
package judge

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/judging/runcheck"
	"github.com/stalemate-io/stalemate/policy"
)

// Options say what is required of a subject.
type Options struct {
	// Check has the options of the checks. They take precedence over what a run or a test recorded.
	Check checker.Options
	// FirstValues takes the initial value of each key from its first read.
	FirstValues bool
	// Policy replaces the promises, unless it is nil. A promise in Check replaces its levels in turn.
	Policy *policy.Policy
	// MaxOutage, if positive, limits the length of every outage, in addition to the policy.
	MaxOutage time.Duration
	// MaxOverlap, FailOn and ByWork are as in policy.Flags, and OneOfMany as in policy.Request.
	MaxOverlap time.Duration
	FailOn     []checker.About
	ByWork     bool
	OneOfMany  bool
	// Now decides which allowances of the policy have expired.
	Now time.Time

	// policyText is the content of the policy's file. policyFound is set if nobody named that file, and
	// policyDeclined if the user asked for no policy.
	policyText                  string
	policyFound, policyDeclined bool
}

// Judge checks a subject and returns the final answer. If that is the answer to a run's own question, it is also
// written to the run's folder. A deadline of ctx covers the checks that a policy needs, too.
func Judge(ctx context.Context, s Subject, o Options) Result {
	if s.Run != nil {
		stored, _ := s.storedVerdict() // a new check is the remedy for a damaged one
		return judgeRun(ctx, s, stored, o, false)
	}
	r := Result{Subject: s, Options: o}
	if r.Err = r.checkHistory(ctx); r.Err != nil {
		return r
	}
	return r.conclude(ctx)
}

// Rule is like Judge for a subject that has just been checked with o.Check. It takes over v. It requires
// only what the options say, and writes nothing.
func Rule(ctx context.Context, s Subject, v *checker.Verdict, o Options) Result {
	return Result{Subject: s, Options: o, Verdict: v}.conclude(ctx)
}

// checkHistory sets the verdict on a history that does not belong to a run, and completes the
// options with what the history and its test record.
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
	if err != nil && o.Model == (checker.Model{}) && o.Promise != given.Promise {
		// Jepsen records an isolation level even for workloads without transactions. The model
		// that was detected then refuses it, and its own strictest level applies.
		test.Level = ""
		o, testNotes = applyTestSettings(given, test)
		v, err = checker.CheckWithLog(ctx, s.History, s.Log, o)
	}
	if err != nil {
		return err
	}
	runcheck.WarnOfPausedAnswers(s.History, v)
	v.Input = slices.Concat(testNotes, s.Input, finalNotes)
	r.Verdict = v
	r.usedCheckOptions = &o
	return nil
}

// conclude turns a result that has only a verdict into the final one.
func (r Result) conclude(ctx context.Context) Result {
	r.addSubjectNotes()
	if r.Options.MaxOutage > 0 {
		r.Verdict.OutageLimit = r.Verdict.LimitOutages(r.Options.MaxOutage)
	}
	r.rule(ctx)
	r.warnOfUnrecordedEvents()
	return r
}

// addSubjectNotes adds to the verdict what is known about its subject from outside.
func (r *Result) addSubjectNotes() {
	r.Verdict.Input = slices.Concat(r.Subject.FolderNotes, r.Verdict.Input)
	r.Subject.addDoubtsTo(r.Verdict)
}

// noDoubtsRequirement is the requirement that a subject in doubt does not meet.
const noDoubtsRequirement = "a check without doubts"

// rule compares the verdict with the policy, or with its own promises.
func (r *Result) rule(ctx context.Context) {
	o := &r.Options
	request := policy.Request{
		System: r.Subject.System(), Now: o.Now, Recheck: r.newRecheck(ctx), OneOfMany: o.OneOfMany, KnownPaths: runcheck.BuiltInPaths,
		KeepsStaleness: func(paths []string, limit time.Duration) bool { return r.keepsStaleness(ctx, paths, limit) },
		Flags:          policy.Flags{Level: o.Check.Promise, MaxStaleness: o.Check.MaxStaleness, MaxOverlap: o.MaxOverlap, FailOn: o.FailOn, ByWork: o.ByWork},
	}
	r.Ruling = o.Policy.Rule(r.Verdict, request)
	withholdPass(r.Ruling, noDoubtsRequirement, r.Verdict, r.collectDoubts())
	r.Verdict.Final = new(r.Ruling.Final(r.Verdict))
	if r.RunErr != nil && r.Answer() == checker.Holds {
		r.Verdict.Final.ExitCode = ExitFailed
	}
	r.chooseIncident()
}

// ExitFailed is the exit code of a run that failed, or whose verdict could not be kept.
const ExitFailed = 3

// chooseIncident takes the incident from a path that breaks the policy, which need not be one that breaks
// its promise.
func (r *Result) chooseIncident() {
	v := r.Verdict
	chosen := r.Ruling.Incident(v)
	if chosen == v.Incident {
		return
	}
	v.Incident = chosen
	if run := r.Subject.Run; run != nil {
		runcheck.ExplainIncident(&run.Info, r.Subject.Files(), v)
	}
}

// collectDoubts returns the reasons not to pass under any policy: those of the subject, or else those that
// the verdict already had, such as a run that failed. The latter leave even the level none undecided.
func (r *Result) collectDoubts() []checker.Note {
	v := r.Verdict.CompletedByLog() // the log may settle what the history leaves open
	if len(r.Subject.Doubts) == 0 && v.Levels[checker.None] == checker.Undecided {
		return []checker.Note{{Code: checker.CodeNotDecided, Text: "the history shows less than it seems to; see the warnings"}}
	}
	return r.Subject.Doubts
}

// withholdPass turns a pass into undecided if there are doubts. It looks neither at what the policy
// requires nor at what it allows, so no policy can get around it.
func withholdPass(ruling *policy.Ruling, requirement string, v *checker.Verdict, doubts []checker.Note) {
	if ruling.WithoutAdded().Answer != checker.Holds { // otherwise a report would say that all else holds
		return
	}
	for _, doubt := range doubts {
		if ruling.Answer == checker.Holds {
			ruling.Answer = checker.Undecided
		}
		ruling.Findings = append(ruling.Findings, policy.Finding{Asked: requirement, About: checker.AboutRun, From: policy.Promise, Answer: checker.Undecided, Why: doubt.Text, Verdict: v})
	}
}

// newRecheck returns what checks the subject again for a policy. Each of its verdicts has the doubts
// of the subject.
func (r *Result) newRecheck(ctx context.Context) policy.Recheck {
	s, first := r.Subject, r.checkOptions()
	return func(paths []string, level checker.Level, allowed []checker.Kind) (*checker.Verdict, error) {
		if err := s.load(); err != nil {
			return nil, err
		}
		o := first
		o.Paths = paths
		o.Promise = level
		o.Allowed = allowed
		v, err := s.checkLevel(ctx, o)
		if err != nil {
			return nil, err
		}
		s.addDoubtsTo(v)
		return v, nil
	}
}

// keepsStaleness implements policy.Request.KeepsStaleness. Only recorded histories have deletes or repeated values.
func (r *Result) keepsStaleness(ctx context.Context, paths []string, limit time.Duration) bool {
	if r.Subject.History == nil {
		return false
	}
	o := r.checkOptions()
	o.Paths = paths
	o.Promise = checker.None
	o.Promises = nil
	o.MaxStaleness = limit
	v, err := checker.CheckContext(ctx, r.Subject.History, o)
	return err == nil && v.Kept == checker.Holds
}

// checkLevel checks a subject that is loaded, without any limit on staleness.
func (s *Subject) checkLevel(ctx context.Context, o checker.Options) (*checker.Verdict, error) {
	o.MaxStaleness = 0
	if s.Run == nil {
		return checker.CheckWithLog(ctx, s.History, s.Log, o)
	}
	info := s.Run.Info
	info.MaxStaleness = 0
	return runcheck.JudgeHistory(ctx, &info, s.History, s.Log, o)
}

// ErrIfNothingToCheck returns why a subject need not even be read, or nil.
func ErrIfNothingToCheck(s Subject, o Options) error {
	if s.Test.Stateless && o.Check.Model == (checker.Model{}) {
		return fmt.Errorf("%w: this is %s, which keeps no state", checker.ErrNothingChecked, s.Test.Workload)
	}
	return nil
}
