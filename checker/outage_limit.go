package checker

import (
	"fmt"
	"time"
)

// OutageLimit says whether the outages of a history stayed within a limit.
type OutageLimit struct {
	Limit time.Duration `json:"limit_ns"`
	Kept  Answer        `json:"holds"`
	// Reason explains the answer.
	Reason string `json:"reason"`
}

// LimitOutages compares the outages of a verdict with a limit on their length. It holds only if the
// history shows that none was longer. It does not change the verdict.
func (v *Verdict) LimitOutages(limit time.Duration) *OutageLimit {
	l := &OutageLimit{Limit: limit, Kept: Undecided}
	allowed := float64(limit) / 1e6
	switch longest := v.LongestOutage; {
	case longest == nil:
		l.Reason = "outages were not measured, which needs a time for every operation"
	case longest.MS > allowed:
		l.Kept = Violated
		l.Reason = "no write, or no read, succeeded for " + outageLength(longest.MS)
		for i := range v.Outages {
			if o := &v.Outages[i]; o.LengthMS == longest.MS {
				l.Reason = fmt.Sprintf("%s, from %.1f s on", o.Summary(), *o.FromMS/1000)
				break
			}
		}
	case longest.MostMS > allowed:
		l.Reason = "one may have lasted " + outageLength(longest.MostMS) + ", but clients tried too seldom, or only what a healthy system may refuse too"
	default:
		l.Kept = Holds
		l.Reason = "none was longer than " + outageLength(longest.MostMS)
	}
	return l
}
