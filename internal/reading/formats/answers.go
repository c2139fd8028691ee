package formats

import (
	"context"
	"errors"

	"github.com/stalemate-io/stalemate/checker"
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
	unproven       Answer = "UNDECIDED BY ITS TIMES"
	nothingChecked Answer = "NOTHING TO CHECK"
	refusedInput   Answer = "AN ERROR"
	// damagedLine is the answer for a reading in which a line lacks a part. That does not speak against the reading.
	damagedLine Answer = "AN ERROR IN ONE LINE"
)

// A Judgement is the answer about one reading, and the class of its verdict if it has one.
type Judgement struct {
	Answer Answer
	Class  verdicts.Class
}

// A Judge checks one reading. The answer is "" if no model can check it. It returns an error only if it was interrupted.
type Judge func(Reading) (Judgement, error)

// AnswerOf returns the answer of a check that may have failed.
func AnswerOf(a verdicts.Answer, err error) Answer {
	switch {
	case errors.Is(err, checker.ErrNothingChecked):
		return nothingChecked
	case err != nil:
		return ""
	case a == verdicts.Holds:
		return passes
	case a == verdicts.Violated:
		return fails
	}
	return undecided
}

// Checking returns the judge that only checks a history, without a policy.
func Checking(ctx context.Context, o checker.Options) Judge {
	return func(r Reading) (Judgement, error) {
		o.Default = r.Initial
		v, err := checker.CheckWithLog(ctx, r.History, nil, o)
		if err != nil {
			return Judgement{Answer: AnswerOf("", err)}, ctx.Err()
		}
		return Judgement{AnswerOf(v.Answer(), nil), v.Class}, ctx.Err()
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
