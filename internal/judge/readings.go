package judge

import (
	"context"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/formats"
)

// Files is like Judge for a subject that was read from files. If these have several plausible
// readings, there is a verdict only if all give the same final answer.
func Files(ctx context.Context, s Subject, read formats.Result, o Options) Result {
	s.History = read.History
	s.Input = read.Notes
	r := Judge(ctx, s, o)
	note, err := read.Confirm(formats.AnswerOf(r.Answer(), r.Err), func(h *histories.History) (formats.Answer, error) {
		s.History = h
		other := Judge(ctx, s, o)
		if ctx.Err() != nil {
			return "", ErrInterrupted
		}
		return formats.AnswerOf(other.Answer(), other.Err), nil
	})
	if err != nil {
		return Failed(s.Name, err)
	}
	if note != "" && r.Err == nil {
		r.Remark(note)
	}
	return r
}
