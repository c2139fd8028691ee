package verdicts

import (
	"fmt"
	"math"

	"github.com/stalemate-io/stalemate/internal/words"
)

// An overlap is a time in which two nodes both act as leader. It is cut short if the test ended it, for example by healing
// the partition. It might otherwise have gone on, so it cannot show that a limit on overlaps holds. This file builds the
// undecided answer for that case, with advice on how to change the test.

// faultLengthToExceed returns how long a fault has to last for an overlap to exceed a limit.
// faultAgeMS is how long the fault had lasted when the overlap began. If that is 6 s and the limit is
// 2 s, the result is 8 s. The result is 0 if faultAgeMS is nil.
func faultLengthToExceed(limitMS float64, faultAgeMS *float64) float64 {
	if faultAgeMS == nil {
		return 0
	}
	return *faultAgeMS + limitMS
}

const remedySpreadFaults = "leave more time between the faults"

// undecidedByCut returns the answer about an overlap that is within its limit, but was cut short.
// overlap is a clause that describes it. neededFaultMS is how long the fault would have had to last
// to decide the matter, or 0 if that is not known.
func undecidedByCut(overlap string, by Cut, neededFaultMS float64) ConditionResult {
	remedy := longerFaultRemedy(neededFaultMS)
	switch by {
	case CutByHeal:
		return conditionUndecided(overlap+". The overlap was not seen to end before the fault ended, so a longer fault may give a longer overlap", remedy)
	case CutByFault:
		return conditionUndecided(overlap+". A kill or a pause ended that, so it could have lasted longer", remedySpreadFaults)
	case CutByEnd:
		if neededFaultMS == 0 {
			remedy = "record for longer"
		}
		return conditionUndecided(overlap+". The overlap was not seen to end before the history ended, so it may have lasted longer", remedy+", and watch the old leader until it stops")
	}
	return conditionUndecided(overlap+". That went on until the fault or the run ended", remedy) // for CutByUnknown
}

// longerFaultRemedy advises a fault that lasts longer than neededMS, which is 0 if it is not known. The
// advice adds LongestElection (1 s), because the election in the next run may take longer than this one did. It names no flag,
// since the fault may come from a schedule or from the user's own test.
func longerFaultRemedy(neededMS float64) string {
	if neededMS == 0 {
		return "let the fault last longer"
	}
	seconds := math.Ceil((neededMS + words.MS(LongestElection)) / 1000)
	return fmt.Sprintf("let the fault last for %.0f s", seconds)
}
