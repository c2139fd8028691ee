package judge

import (
	"context"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/reading/formats"
)

// Files is like Judge for a subject that was read from files. If these have several plausible
// readings, there is a verdict only if all give the same final answer. A pass states what it assumes.
// If they disagree on whether the history lags or diverges, the verdict claims neither.
func Files(ctx context.Context, s Subject, read formats.Result, o Options) Result {
	_, _, s.hasUnixTimes = read.UnixTimes()
	judgeReading := func(reading formats.Reading) Result {
		s.History = reading.History
		s.Input = reading.Notes
		o.Check.Default = reading.Initial
		return Judge(ctx, s, o)
	}
	r := judgeReading(formats.Reading{History: read.History, Initial: o.Check.Default, Notes: read.Notes})
	agreement, err := read.Confirm(r.answerAndClass(), func(h *histories.History, initial histories.Value) (formats.Judgement, error) {
		other := judgeReading(formats.Reading{History: h, Initial: initial})
		if ctx.Err() != nil {
			return formats.Judgement{}, ErrInterrupted
		}
		return other.answerAndClass(), nil
	})
	if err != nil {
		return Failed(s.Name, err)
	}
	if r.Err != nil {
		return r
	}
	if d := agreement.Dispute; d != nil {
		r = judgeReading(d.Lagging)
		divergent := judgeReading(d.Divergent)
		if r.Err != nil || divergent.Err != nil || ctx.Err() != nil { // both were checked before, so time has run out
			return Failed(s.Name, ErrInterrupted)
		}
		r.Verdict.Unclassify(divergent.Verdict, d.Text)
		r.applyRequirements(ctx)
	}
	if read.RoleAdvice != "" || read.Resignation != "" {
		r.Verdict.AdviseOnRoles(read.RoleAdvice, read.Resignation)
		r.refreshUndecidedLeaderFindings(ctx)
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

func (r *Result) answerAndClass() formats.Judgement {
	j := formats.Judgement{Answer: formats.AnswerOf(r.Answer(), r.Err)}
	if r.Err == nil {
		j.Class = r.Verdict.Verdict
	}
	return j
}

// refreshUndecidedLeaderFindings gives undecided conditions on leaders the advice that the verdict has now.
func (r *Result) refreshUndecidedLeaderFindings(ctx context.Context) {
	for _, f := range r.Ruling.Findings {
		if f.Answer == checker.Undecided && (f.About == checker.AboutStaleLeader || f.About == checker.AboutOverlap || f.About == checker.AboutUntested) {
			r.applyRequirements(ctx)
			return
		}
	}
}
