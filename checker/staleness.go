package checker

import (
	"cmp"
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
	"github.com/stalemate-io/stalemate/internal/words"
)

// JudgeStaleness decides a limit on the staleness of every read, or on its 99th percentile if about is
// AboutP99Staleness. Only the lower bound can break the limit, and only an upper bound can keep it.
func (v *Verdict) JudgeStaleness(about About, limit time.Duration) (_ Answer, why string) {
	b := v.stalenessBounds()
	if about == AboutP99Staleness {
		b.AtLeast = timetext.FromMS(v.StalenessMS.P99)
		b.AtMost = timetext.FromMS(cmp.Or(v.StalenessMostMS, &v.StalenessMS).P99)
	}
	atLeast := timetext.Exact(b.AtLeast.Truncate(time.Microsecond))
	switch {
	case b.HasAtMost && (b.AtLeast > limit) != (b.AtMost > limit):
		return Undecided, fmt.Sprintf("it was %s or %s, depending on the order of writes, which is open", atLeast, timetext.Exact(b.AtMost.Truncate(time.Microsecond)))
	case b.AtLeast > limit:
		return Violated, "it was " + atLeast
	case b.HasAtMost && b.AtMost != b.AtLeast:
		return Holds, "it was at least " + atLeast + ", and within the limit"
	case b.HasAtMost && b.AtMost == 0 && v.StaleReads == 0:
		return Holds, "no read was stale"
	case b.HasAtMost:
		return Holds, "it was " + atLeast
	case v.Untimed > 0:
		return Undecided, "the history has no times, so nothing shows how stale its reads were"
	case !v.Measured:
		return Undecided, "staleness could not be measured on every key"
	}
	return Undecided, "no order of the writes was found in which every read keeps the limit"
}

// stalenessBounds returns v.StalenessBounds, or else the bounds that follow from the other fields.
func (v *Verdict) stalenessBounds() StalenessBounds {
	if v.StalenessBounds != nil {
		return *v.StalenessBounds
	}
	b := StalenessBounds{AtLeast: timetext.FromMS(v.StalenessMS.Max), HasAtMost: v.Measured && v.Untimed == 0}
	if b.HasAtMost {
		b.AtMost = timetext.FromMS(cmp.Or(v.StalenessMostMS, &v.StalenessMS).Max)
	}
	return b
}

func (v *Verdict) setStalenessBounds(b StalenessBounds) {
	if b != v.stalenessBounds() {
		v.StalenessBounds = &b
	}
}

// judgeStalenessLimit records the bounds that the checks have found, and decides Options.MaxStaleness from them. If they
// leave it open, a search may still give an upper bound. The result is "" if there is no limit.
func (v *Verdict) judgeStalenessLimit(f *findings.Path) Answer {
	v.setStalenessBounds(f.Bounds)
	if f.MaxStaleness <= 0 {
		return ""
	}
	answer, why := v.JudgeStaleness(AboutStaleness, f.MaxStaleness)
	if answer != Undecided {
		return answer
	}
	if f.FindsOrderWithinLimit == nil || !f.FindsOrderWithinLimit() {
		v.BoundUndecided = true
		v.Warn(CodeBoundUndecided, "the bound on staleness is not decided: "+why)
		return Undecided
	}
	limit := words.MS(f.MaxStaleness.Nanoseconds())
	v.StalenessMostMS = &Spread{P50: limit, P99: limit, Max: limit}
	v.StalenessBounds = &StalenessBounds{AtLeast: f.Bounds.AtLeast, AtMost: f.MaxStaleness, HasAtMost: true}
	return Holds
}
