package policy

import "github.com/stalemate-io/stalemate/checker"

func noDivergence(v *checker.Verdict) (checker.Answer, string) {
	for _, of := range []*checker.Verdict{v, v.CompletedByLog()} {
		for _, name := range paths(of) {
			if path := of.Paths[name]; path != nil && path.Verdict == checker.ClassDivergent {
				return checker.Violated, "path " + name + ": " + path.Reason
			}
		}
		if of.Verdict == checker.ClassDivergent || of.LostText() != "" {
			return checker.Violated, of.Reason
		}
	}
	kept, why := noLostWrites(v)
	switch logged := v.CompletedByLog(); {
	case v.WithLog != nil && len(v.WithLog.AnomalyCounts) > 0:
		return checker.Violated, logContradicts
	case kept == checker.Violated, kept == checker.Undecided && appearsToLose(v):
		return kept, why
	case logged.Verdict == checker.ClassUndecided && logged.Levels[checker.OrderedLag] != checker.Holds:
		return checker.Undecided, "the history does not show whether one order explains it"
	case len(v.LookStuck) > 0:
		return checker.Undecided, v.LookStuck[0] + " looks stuck: its last read had been stale for seconds with no fault in force; record the event final-reads, and read from every node after it"
	}
	return checker.Holds, "one order explains all reads"
}

func appearsToLose(v *checker.Verdict) bool { return v.JudgeLoss().Status == checker.LossSuspected }

func noLostWrites(v *checker.Verdict) (checker.Answer, string) {
	switch loss := v.JudgeLoss(); {
	case loss.Status == checker.LossProven:
		return checker.Violated, loss.Reason
	case loss.Status == checker.LossNone:
		return checker.Holds, loss.Reason
	case loss.Status == checker.LossUnknown && loss.Remedy != "": // a suspected loss has its remedy in a warning
		return checker.Undecided, loss.Reason + "; " + loss.Remedy
	default:
		return checker.Undecided, loss.Reason
	}
}
