package judge

import (
	"errors"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/judging/runcheck"
	"github.com/stalemate-io/stalemate/policy"
)

// ErrInterrupted marks the error about a history that was not read to its end, because of a signal
// or a time limit. Nothing is known against such a history, and nothing for it.
var ErrInterrupted = errors.New("interrupted while reading")

// Result is the final answer about a subject. Either Err is set, or Verdict and Ruling are.
type Result struct {
	Subject Subject
	Options Options
	// Verdict is what the checks found, with the doubts of the subject. It is verdict.json, and has
	// the final answer.
	Verdict *checker.Verdict
	// Ruling compares the verdict with the policy, or with its own promises.
	Ruling *policy.Ruling
	// Err is why there is no verdict.
	Err error
	// RunErr is why the verdict of a run is not in its folder.
	RunErr error

	// IsOwn is set if this is the answer to a run's own question. Agrees is also set for another question, if
	// the same requirement gives the same answer.
	IsOwn, Agrees bool
	// Revised is set if it has replaced another answer in the run's folder.
	Revised bool
	// Notice says how it relates to the answer in that folder, if the user should know.
	Notice string

	usedCheckOptions *checker.Options // of the verdict, if they differ from Options.Check
}

// Failed returns the result for a subject that could not be judged.
func Failed(name string, why error) Result { return Result{Subject: Subject{Name: name}, Err: why} }

// Answer returns the one answer that counts. It is "" if there is no verdict.
func (r *Result) Answer() checker.Answer {
	if r.Err != nil {
		return ""
	}
	return r.Ruling.Answer
}

// CheckOptions returns the options of the verdict, with what the run or the test recorded.
func (r *Result) CheckOptions() (checker.Options, error) {
	if r.Subject.Run != nil {
		return runcheck.Options(&r.Subject.Run.Info, r.Options.Check)
	}
	return r.checkOptions(), nil
}

// checkOptions is like CheckOptions, but leaves it to package runcheck to add those of a run.
func (r *Result) checkOptions() checker.Options {
	if r.usedCheckOptions != nil {
		return *r.usedCheckOptions
	}
	return r.Options.Check
}

// Remark adds a line to what the verdict says about its input.
func (r *Result) Remark(text string) {
	r.Verdict.Input = append(slices.Clip(r.Verdict.Input), text)
}

// Release lets go of the history and the log, which are large.
func (r *Result) Release() {
	r.Subject.History = nil
	r.Subject.Log = nil
}
