package formats

import (
	"context"
	"errors"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
)

// An Answer is what a check says about one reading, as users see it.
type Answer string

// The answers.
const (
	passes         Answer = "PASS"
	fails          Answer = "FAIL"
	undecided      Answer = "UNDECIDED"
	nothingChecked Answer = "NOTHING TO CHECK"
	refusedInput   Answer = "AN ERROR"
)

// A Judge checks one reading. It returns "" if no model can check the reading. It returns an
// error only if it was interrupted.
type Judge func(*histories.History) (Answer, error)

// AnswerOf returns the answer of a check that may have failed.
func AnswerOf(a checker.Answer, err error) Answer {
	switch {
	case errors.Is(err, checker.ErrNothingChecked):
		return nothingChecked
	case err != nil:
		return ""
	case a == checker.Holds:
		return passes
	case a == checker.Violated:
		return fails
	}
	return undecided
}

// Checking returns the judge that only checks a history, without a policy.
func Checking(ctx context.Context, o checker.Options) Judge {
	return func(h *histories.History) (Answer, error) {
		v, err := checker.CheckWithLog(ctx, h, nil, o)
		if err != nil {
			return AnswerOf("", err), ctx.Err()
		}
		return AnswerOf(v.Answer(), nil), ctx.Err()
	}
}

// ConfirmWith is like Confirm, but checks the first reading too, if there are others.
func (r Result) ConfirmWith(judge Judge) (note string, err error) {
	if len(r.questions) == 0 {
		return "", nil
	}
	first, err := judge(r.History)
	if err != nil {
		return "", err
	}
	return r.Confirm(first, judge)
}
