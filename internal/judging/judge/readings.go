package judge

import (
	"context"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/reading/formats"
)

// Files is like Judge for a subject that was read from files. If these have several plausible
// readings, there is a verdict only if all give the same final answer. A pass states what it assumes.
func Files(ctx context.Context, s Subject, read formats.Result, o Options) Result {
	s.History = read.History
	s.Input = read.Notes
	_, _, s.isDated = read.UnixTimes()
	r := Judge(ctx, s, o)
	read.IsLinearizable = r.Err == nil && r.Verdict.Verdict == checker.ClassLinearizable
	agreement, err := read.Confirm(formats.AnswerOf(r.Answer(), r.Err), func(h *histories.History, initial histories.Value) (formats.Answer, error) {
		s.History = h
		o.Check.Default = initial
		other := Judge(ctx, s, o)
		if ctx.Err() != nil {
			return "", ErrInterrupted
		}
		return formats.AnswerOf(other.Answer(), other.Err), nil
	})
	if err != nil {
		return Failed(s.Name, err)
	}
	if r.Err != nil {
		return r
	}
	for _, assumption := range agreement.Assumptions {
		if r.Answer() == checker.Holds {
			r.Verdict.Warn(checker.CodeAssumed, assumption)
		} else {
			r.Remark(assumption)
		}
	}
	if agreement.Note != "" {
		r.Remark(agreement.Note)
	}
	return r
}
