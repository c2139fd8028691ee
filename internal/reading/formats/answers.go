package formats

import (
	"cmp"
	"context"
	"errors"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// An Answer is what a check says about one reading, as users see it.
type Answer string

// The answers.
const (
	passes    Answer = "PASS"
	fails     Answer = "FAIL"
	undecided Answer = "UNDECIDED"
	// unproven is the answer for a reading that fails, but whose Doubt does not.
	unproven Answer = "UNDECIDED BY ITS TIMES"
	// failsLess is the answer for a reading that fails, but in which some findings of the first one are gone.
	failsLess      Answer = "FAIL WITH FEWER FINDINGS"
	nothingChecked Answer = "NOTHING TO CHECK"
	refusedInput   Answer = "AN ERROR"
	// damagedLine is the answer for a reading in which a line lacks a part. That does not speak against the reading.
	damagedLine Answer = "AN ERROR IN ONE LINE"
	// undecidedByDamage is like damagedLine for a reading that can still be checked.
	undecidedByDamage Answer = "UNDECIDED BY A DAMAGED LINE"
)

// A Judgement is what is compared between the readings. Only Answer is set if the check gave no verdict.
type Judgement struct {
	Answer Answer
	Class  verdicts.Class
	// findings counts what went wrong, and reads the results that were checked.
	findings, reads int
	// isDamaged is set if a line lacks a part.
	isDamaged bool
	// doubtsAllChanges is set if many operations change something, and none is known to have happened.
	doubtsAllChanges bool
}

// JudgementOf returns the judgement for a check that may have failed. a is the answer that the user gets.
func JudgementOf(a verdicts.Answer, v *verdicts.Verdict, err error) Judgement {
	switch {
	case errors.Is(err, checker.ErrNothingChecked):
		return Judgement{Answer: nothingChecked}
	case err != nil:
		return Judgement{}
	}
	const manyChanges = 5
	answers := map[verdicts.Answer]Answer{verdicts.Holds: passes, verdicts.Violated: fails}
	return Judgement{
		Answer: cmp.Or(answers[a], undecided), Class: v.Class,
		findings: len(v.Anomalies) + len(v.Episodes), reads: v.Reads, isDamaged: v.Warns(histories.CodeUnusableRecord),
		doubtsAllChanges: v.Unknown >= max(manyChanges, v.Operations-v.Reads),
	}
}

// A Judge checks one reading. The answer is "" if no model can check it. It returns an error only if it was interrupted.
type Judge func(Reading) (Judgement, error)

// Checking returns the judge that only checks a history, without a policy.
func Checking(ctx context.Context, o checker.Options) Judge {
	return func(r Reading) (Judgement, error) {
		o.Default = r.Initial
		v, err := checker.CheckWithLog(ctx, r.History, nil, o)
		if err != nil {
			return JudgementOf("", nil, err), ctx.Err()
		}
		return JudgementOf(v.Answer(), v, nil), ctx.Err()
	}
}

// ConfirmWith is like Confirm, but checks the first reading too, if there are others.
func (r Result) ConfirmWith(judge Judge) (Agreement, error) {
	if len(r.Questions) == 0 {
		return Agreement{}, nil
	}
	first, err := judge(r.reading())
	if err != nil {
		return Agreement{}, err
	}
	return r.Confirm(first, judge)
}
