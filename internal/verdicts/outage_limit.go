package verdicts

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/text/timetext"
)

// This file decides a limit on outages (--max-outage). An outage is a period in which clients tried, and no write or no
// read succeeded. In the election of an application, it is a period without a leader.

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
	answer, reason := v.judgeOutages(float64(limit) / float64(time.Millisecond))
	return &OutageLimit{Limit: limit, Kept: answer, Reason: reason}
}

// judgeOutages returns the answer and the reason for LimitOutages.
func (v *HistoryResult) judgeOutages(limitMS float64) (_ Answer, reason string) {
	// longest.MS is the length that the history proves, and longest.MostMS the greatest length that
	// it leaves possible.
	longest := v.LongestOutage
	if longest == nil {
		return Undecided, "outages were not measured, which needs a time for every operation"
	}
	if longest.MS > limitMS {
		return Violated, v.describeLongestOutage()
	}
	mayExceedLimit := longest.MostMS > limitMS
	listed := v.longestListedOutage()
	verification, _ := v.Verification(AboutOutages)
	switch {
	case mayExceedLimit && v.Election != nil:
		return Undecided, "one may have lasted " + OutageLength(longest.MostMS) + ", since the instances did not show their roles all the time"
	case listed.LengthMS > limitMS:
		// A listed outage has its measured length. The proven length is shorter by the error of the clocks.
		return Undecided, listed.Summary() + ", which exceeds the limit by less than the error of the clocks"
	case mayExceedLimit && longest.IfWritesLost:
		return Undecided, "one may have lasted " + OutageLength(longest.MostMS) + ", in which only a cut-off node acknowledged writes, and nothing shows that these lasted"
	case mayExceedLimit:
		return Undecided, "one may have lasted " + OutageLength(longest.MostMS) + ", but clients tried too seldom, or only what a healthy system may refuse too"
	case verification.Refusal != "": // the independent verifier did not confirm the measurement
		return Undecided, verification.Refusal
	}
	return Holds, "none was longer than " + OutageLength(longest.MostMS)
}

// describeLongestOutage describes the longest proven outage. v.LongestOutage must be set. The text says when the outage
// began only if it is in v.Outages, which leaves out short ones.
func (v *HistoryResult) describeLongestOutage() string {
	provenMS := v.LongestOutage.MS
	if listed := v.longestListedOutage(); listed.LengthMS >= provenMS {
		return fmt.Sprintf("%s, from %s on", listed.Summary(), timetext.Time(timetext.FromMS(*listed.FromMS)))
	}
	if v.Election != nil {
		return (&Outage{Of: Leading, LengthMS: provenMS}).Summary()
	}
	return "no write, or no read, succeeded for " + OutageLength(provenMS)
}

// longestListedOutage returns the longest of v.Outages, or the zero value if there is none.
func (v *HistoryResult) longestListedOutage() Outage {
	if len(v.Outages) == 0 {
		return Outage{}
	}
	return slices.MaxFunc(v.Outages, func(a, b Outage) int { return cmp.Compare(a.LengthMS, b.LengthMS) })
}
