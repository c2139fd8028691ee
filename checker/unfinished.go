package checker

import (
	"fmt"
	"math"
)

// Unfinished describes a run that did not reach its end. Such a run can show a violation, but it
// cannot pass, because the part that it skipped might have failed.
type Unfinished struct {
	// Killed is set if the run recorded no end: it was killed, or was still in progress when it was
	// checked. Otherwise it was interrupted.
	Killed bool `json:"killed"`
	// RanMS is how long the clients worked, and PlannedMS is how long they were meant to work.
	RanMS     float64 `json:"ran_ms"`
	PlannedMS float64 `json:"planned_ms"`
}

// String says how and when the run ended, such as "the run was interrupted after 12.5 s of 60 s".
func (u *Unfinished) String() string {
	ran, planned := math.Round(u.RanMS/100)/10, math.Round(u.PlannedMS/100)/10
	when := fmt.Sprintf("after %g s of %g s", ran, planned)
	if ran >= planned {
		when += ", before its final steps were done"
	}
	if u.Killed {
		return "the run was killed " + when + ", unless it is still in progress"
	}
	return "the run was interrupted " + when
}
