package checker

import (
	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// judgeStalenessLimit records the bounds that the checks have found, and decides Options.MaxStaleness from them. If they
// leave it open, an order that keeps the limit still gives an upper bound. The result is "" if there is no limit.
func (v *draft) judgeStalenessLimit(f *findings.Path) Answer {
	v.SetBounds(f.Bounds)
	if f.MaxStaleness <= 0 {
		return ""
	}
	answer, why := v.JudgeStaleness(verdicts.AboutStaleness, f.MaxStaleness)
	if answer != Undecided {
		return answer
	}
	if !f.HasOrderWithinLimit {
		v.BoundUndecided = true
		v.Warn(verdicts.CodeBoundUndecided, "the bound on staleness is not decided: "+why)
		return Undecided
	}
	limit := words.MS(f.MaxStaleness.Nanoseconds())
	v.StalenessMostMS = &verdicts.Spread{P50: limit, P99: limit, Max: limit}
	v.StalenessBounds = &verdicts.StalenessBounds{AtLeast: f.Bounds.AtLeast, AtMost: f.MaxStaleness, HasAtMost: true}
	return Holds
}
