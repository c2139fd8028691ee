package verdicts

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/text/timetext"
)

// OutageLimit says whether the outages of a history stayed within a limit.
type OutageLimit struct {
	Limit time.Duration `json:"limit_ns"` // The longest outage that is allowed.
	Kept  Answer        `json:"holds"`    // Whether all outages stayed within the limit.
	// Reason explains the answer.
	Reason string `json:"reason"`
}

// LimitOutages compares the outages of v with a limit on their length. The result holds only if the
// history shows that no outage was longer, and is undecided if one may have been. LimitOutages does
// not change v.
func (v *HistoryResult) LimitOutages(limit time.Duration) *OutageLimit {
	l := &OutageLimit{Limit: limit, Kept: Undecided}
	limitMS := float64(limit) / float64(time.Millisecond)
	var listed Outage
	if len(v.Outages) > 0 {
		listed = slices.MaxFunc(v.Outages, func(a, b Outage) int { return cmp.Compare(a.LengthMS, b.LengthMS) })
	}
	verification, _ := v.Verification(AboutOutages)
	// longest.MS is the length that the history proves, and longest.MostMS the greatest length that
	// it leaves possible.
	switch longest := v.LongestOutage; {
	case longest == nil:
		l.Reason = "outages were not measured, which needs a time for every operation"
	case longest.MS > limitMS:
		l.Kept = Violated
		l.Reason = "no write, or no read, succeeded for " + OutageLength(longest.MS)
		if v.Election != nil {
			l.Reason = (&Outage{Of: Leading, LengthMS: longest.MS}).Summary()
		}
		if listed.LengthMS >= longest.MS {
			l.Reason = fmt.Sprintf("%s, from %s on", listed.Summary(), timetext.Time(timetext.FromMS(*listed.FromMS)))
		}
	case longest.MostMS > limitMS && v.Election != nil:
		l.Reason = "one may have lasted " + OutageLength(longest.MostMS) + ", since the instances did not show their roles all the time"
	case listed.LengthMS > limitMS:
		l.Reason = listed.Summary() + ", which exceeds the limit by less than the error of the clocks"
	case longest.MostMS > limitMS:
		l.Reason = "one may have lasted " + OutageLength(longest.MostMS) + ", but clients tried too seldom, or only what a healthy system may refuse too"
		if longest.IfWritesLost {
			l.Reason = "one may have lasted " + OutageLength(longest.MostMS) + ", in which only a cut-off node acknowledged writes, and nothing shows that these lasted"
		}
	case verification.Refusal != "":
		l.Reason = verification.Refusal
	default:
		l.Kept = Holds
		l.Reason = "none was longer than " + OutageLength(longest.MostMS)
	}
	return l
}
