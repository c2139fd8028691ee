package policy

import "github.com/stalemate-io/stalemate/internal/verdicts"

// This file checks the conditions about a history's data: divergence, lost writes and lasting lag.
// Each check reads a finished verdict, and returns its answer with a reason for the user.

// checkNoDivergenceInHistory checks that one order of the writes explains all reads. Stale reads
// are acceptable, but a lost write is not.
//
// Some systems have a log of their own, which reveals the outcomes that clients never learned. So
// there are two verdicts to look at: v is about what the clients saw, and withLog also uses that
// log. Each may have a separate verdict for every read path (way to read from the system).
func checkNoDivergenceInHistory(v *verdicts.Verdict) (verdicts.Answer, string) {
	withLog := v.CompletedByLog() // v itself if there is no log
	for _, verdict := range []*verdicts.HistoryResult{&v.HistoryResult, withLog} {
		for _, name := range paths(verdict) {
			if path := verdict.Paths[name]; path != nil && path.Class == verdicts.ClassDivergent {
				return verdicts.Violated, "path " + name + ": " + path.Reason
			}
		}
		if verdict.Class == verdicts.ClassDivergent || verdict.LostText() != "" {
			return verdicts.Violated, verdict.Reason
		}
	}
	lossAnswer, why := checkNoLostWrites(v)
	logContradictsClients := v.WithLog != nil && len(v.WithLog.AnomalyCounts) > 0
	// The level OrderedLag means that one order explains all reads. If it holds, it does not matter
	// that the verdict is undecided about something else.
	isOrderUndecided := withLog.Class == verdicts.ClassUndecided && withLog.Levels[verdicts.OrderedLag] != verdicts.Holds
	switch {
	case logContradictsClients:
		return verdicts.Violated, logContradicts
	case lossAnswer == verdicts.Violated:
		return verdicts.Violated, why
	case lossAnswer == verdicts.Undecided && hasUnexplainedMiss(v):
		return verdicts.Undecided, why
	case len(v.LookStuck) > 0: // a node that never catches up has diverged, and is not just lagging
		return verdicts.Undecided, v.LookStuck[0] + " looks stuck: its last read had been stale for seconds with no fault in force; record the event final-reads, and read from every node after it"
	case isOrderUndecided:
		return verdicts.Undecided, "the history does not show whether one order explains it"
	}
	return verdicts.Holds, "one order explains all reads"
}

// hasUnexplainedMiss reports whether a read lacked a write that is not known to have been kept.
func hasUnexplainedMiss(v *verdicts.Verdict) bool {
	return v.Facts.UnexplainedMisses > 0 || v.JudgeLoss().Status == verdicts.LossSuspected
}

// hasCountedLosses reports whether the verdict counts at least one write as lost.
func hasCountedLosses(v *verdicts.Verdict) bool { return v.Lost != nil && v.Lost.Writes > 0 }

// checkNoLostWrites checks that no acknowledged write was lost. A loss that is only suspected gives
// Undecided.
func checkNoLostWrites(v *verdicts.Verdict) (verdicts.Answer, string) {
	switch loss := v.JudgeLoss(); {
	case loss.Status == verdicts.LossProven:
		return verdicts.Violated, loss.Reason
	case loss.Status == verdicts.LossNone:
		return verdicts.Holds, loss.Reason
	case loss.Status == verdicts.LossUnknown && loss.Remedy != "": // for a suspected loss, a warning already gives the remedy
		return verdicts.Undecided, loss.Reason + "; " + loss.Remedy
	default:
		return verdicts.Undecided, loss.Reason
	}
}

// checkLagEnds checks that no node was still behind, or still acted as leader after it was replaced, long after it should
// have caught up.
func checkLagEnds(v *verdicts.Verdict) (verdicts.Answer, string) {
	answer, why := verdicts.Holds, "no node stayed behind"
	for _, lag := range v.Facts.LastingLags {
		if Worse(answerFor(lag), answer) {
			answer, why = answerFor(lag), lag.Text
		}
	}
	return answer, why
}

// answerFor returns Violated for a lasting lag that is proven, and Undecided for one that the history only suggests.
func answerFor(lag verdicts.LastingLag) verdicts.Answer {
	if lag.IsProven {
		return verdicts.Violated
	}
	return verdicts.Undecided
}
