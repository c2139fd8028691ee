package policy

import "github.com/stalemate-io/stalemate/checker"

// This file checks the two fail-on conditions about a history's data: divergence and lost writes.
// Each check reads a finished verdict, and returns its answer with a reason for the user.

// checkNoDivergenceInHistory checks that one order of the writes explains all reads. Stale reads
// are acceptable, but a lost write is not. It looks at the verdict on what the clients saw, and
// also at the verdict in which the system's own log has filled in unknown outcomes
// (CompletedByLog).
func checkNoDivergenceInHistory(v *checker.Verdict) (checker.Answer, string) {
	for _, verdict := range []*checker.Verdict{v, v.CompletedByLog()} {
		for _, name := range paths(verdict) {
			if path := verdict.Paths[name]; path != nil && path.Verdict == checker.ClassDivergent {
				return checker.Violated, "path " + name + ": " + path.Reason
			}
		}
		if verdict.Verdict == checker.ClassDivergent || verdict.LostText() != "" {
			return checker.Violated, verdict.Reason
		}
	}
	lossAnswer, why := checkNoLostWrites(v)
	switch logged := v.CompletedByLog(); {
	case v.WithLog != nil && len(v.WithLog.AnomalyCounts) > 0:
		return checker.Violated, logContradicts
	case lossAnswer == checker.Violated, lossAnswer == checker.Undecided && isLossSuspected(v):
		return lossAnswer, why
	case logged.Verdict == checker.ClassUndecided && logged.Levels[checker.OrderedLag] != checker.Holds:
		return checker.Undecided, "the history does not show whether one order explains it"
	case len(v.LookStuck) > 0:
		return checker.Undecided, v.LookStuck[0] + " looks stuck: its last read had been stale for seconds with no fault in force; record the event final-reads, and read from every node after it"
	}
	return checker.Holds, "one order explains all reads"
}

func isLossSuspected(v *checker.Verdict) bool { return v.JudgeLoss().Status == checker.LossSuspected }

// checkNoLostWrites checks that no acknowledged write was lost. A loss that is only suspected gives
// Undecided.
func checkNoLostWrites(v *checker.Verdict) (checker.Answer, string) {
	switch loss := v.JudgeLoss(); {
	case loss.Status == checker.LossProven:
		return checker.Violated, loss.Reason
	case loss.Status == checker.LossNone:
		return checker.Holds, loss.Reason
	case loss.Status == checker.LossUnknown && loss.Remedy != "": // for a suspected loss, a warning already gives the remedy
		return checker.Undecided, loss.Reason + "; " + loss.Remedy
	default:
		return checker.Undecided, loss.Reason
	}
}
