package verdicts

import (
	"cmp"
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/internal/text/timetext"
)

// This file decides a limit on staleness (--max-staleness). If the order of some writes is unknown, a history gives only
// bounds on its staleness. With bounds of 200 ms and 700 ms, a limit of 100 ms is violated, a limit of 1 s holds, and a
// limit of 500 ms is undecided. There may also be no upper bound at all.

// JudgeStaleness decides a limit on the staleness of every read, or on its 99th percentile if about is
// AboutP99Staleness. Only the lower bound can break the limit, and only an upper bound can keep it.
func (v *Staleness) JudgeStaleness(about About, limit time.Duration) (_ Answer, why string) {
	b := v.Bounds()
	if about == AboutP99Staleness {
		b.AtLeast = timetext.FromMS(v.StalenessMS.P99)
		b.AtMost = timetext.FromMS(cmp.Or(v.StalenessMostMS, &v.StalenessMS).P99)
	}
	atLeast := timetext.Exact(b.AtLeast.Truncate(time.Microsecond))
	boundsDisagree := (b.AtLeast > limit) != (b.AtMost > limit)
	switch {
	case b.HasAtMost && boundsDisagree:
		return Undecided, fmt.Sprintf("it was %s or %s, depending on the order of writes, which is open", atLeast, timetext.Exact(b.AtMost.Truncate(time.Microsecond)))
	case b.AtLeast > limit:
		return Violated, "it was " + atLeast
	case b.HasAtMost && b.AtMost != b.AtLeast:
		return Holds, "it was at least " + atLeast + ", and within the limit"
	case b.HasAtMost && b.AtMost == 0 && v.StaleReads == 0:
		return Holds, "no read was stale"
	case b.HasAtMost:
		return Holds, "it was " + atLeast

	// The lower bound keeps the limit, but there is no upper bound. The remaining cases say why.
	case v.Untimed > 0:
		return Undecided, "the history has no times, so nothing shows how stale its reads were"
	case !v.Measured:
		return Undecided, "staleness could not be measured on every key"
	}
	return Undecided, "no order of the writes was found in which every read keeps the limit"
}

// Bounds returns v.StalenessBounds, or else the bounds that follow from the other fields.
func (v *Staleness) Bounds() StalenessBounds {
	if v.StalenessBounds != nil {
		return *v.StalenessBounds
	}
	b := StalenessBounds{AtLeast: timetext.FromMS(v.StalenessMS.Max), HasAtMost: v.Measured && v.Untimed == 0}
	if b.HasAtMost {
		b.AtMost = timetext.FromMS(cmp.Or(v.StalenessMostMS, &v.StalenessMS).Max)
	}
	return b
}

// SetBounds records the bounds on staleness, unless they follow from the other fields. So set those fields first.
func (v *Staleness) SetBounds(b StalenessBounds) {
	if b != v.Bounds() {
		v.StalenessBounds = &b
	}
}
