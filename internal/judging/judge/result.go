package judge

import (
	"errors"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/judging/runcheck"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// ErrInterrupted is wrapped by the error for a history that was not read and checked to its end, because of
// a signal or a limit on time or memory. Such a history has neither passed nor failed.
var ErrInterrupted = errors.New("interrupted")

// Result is the outcome of judging a subject, which is a history or a stored run. Either Err is
// set, or Verdict and Ruling are.
type Result struct {
	Subject Subject
	Options Options
	// Verdict is what the checker found, together with the subject's doubts and the final answer.
	// It is the content of verdict.json.
	Verdict *verdicts.Verdict
	// Ruling has the answer to each requirement, from the flags, the policy or the system's own
	// promises.
	Ruling *policy.Ruling
	// Err says why there is no verdict.
	Err error
	// RunErr is an error that occurred although there is a verdict: the verdict could not be saved
	// in the run's folder. Callers also put other failures of the run here.
	RunErr error

	// IsOwn is set if a run was judged by the requirements with which it was made, and the subject
	// has no doubts.
	IsOwn bool
	// Agrees is set if the result is consistent with the run's folder. Either IsOwn is set and no other answer is
	// stored, or the subject has no doubts and both the answer and the requirement that decided it are as stored.
	Agrees bool
	// Notice tells the user how this result relates to the answer in the run's folder. It may be
	// empty.
	Notice string

	usedCheckOptions *checker.Options // Options.Check as completed from a Jepsen test, or nil
}

// Failed returns the result for a subject that could not be judged.
func Failed(name string, why error) Result { return Result{Subject: Subject{Name: name}, Err: why} }

// Answer returns the final answer, or "" if there is no verdict.
func (r *Result) Answer() verdicts.Answer {
	if r.Err != nil {
		return ""
	}
	return r.Ruling.Answer
}

// HasOnlyMissedItsAim reports whether a run is undecided for no other reason than that its faults missed their aim.
func (r *Result) HasOnlyMissedItsAim() bool {
	if r.Answer() != verdicts.Undecided || !r.Verdict.IsInDoubt() || r.Verdict.CompletedByLog().Kept == verdicts.Undecided {
		return false
	}
	isOtherDoubt := func(n verdicts.Note) bool { return !slices.Contains(missedAimCodes, n.Code) }
	return !slices.ContainsFunc(r.Verdict.Doubts, isOtherDoubt)
}

var missedAimCodes = []verdicts.Code{
	verdicts.CodeMomentMissed, verdicts.CodeLeaderUnchanged, verdicts.CodeOldLeaderUnasked, verdicts.CodeLeaderSilenced,
	verdicts.CodeNoFault, verdicts.CodeFaultMissed, verdicts.CodeFaultUnplayed,
}

// CheckOptions returns the options with which the history was checked, including the settings that
// came from its run or its Jepsen test.
func (r *Result) CheckOptions() (checker.Options, error) {
	if r.Subject.Run != nil {
		return runcheck.Options(&r.Subject.Run.Info, r.Options.Check)
	}
	return r.checkOptions(), nil
}

// checkOptions is like CheckOptions without a run's settings, which package runcheck adds itself.
func (r *Result) checkOptions() checker.Options {
	if r.usedCheckOptions != nil {
		return *r.usedCheckOptions
	}
	return r.Options.Check
}

// Remark adds a line to the verdict's notes about its input.
func (r *Result) Remark(text string) {
	r.Verdict.Input = append(slices.Clip(r.Verdict.Input), text)
}

// Release drops the references to the history and the log, so that their memory can be freed.
func (r *Result) Release() {
	r.Subject.History = nil
	r.Subject.Log = nil
}
