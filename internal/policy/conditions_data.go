package policy

import (
	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file checks the conditions about a history's data: divergence, lost writes and lasting lag.
// Each check reads a finished verdict, and returns its answer with a reason for the user.

// checkNoDivergenceInHistory checks that one order of the writes explains all reads. Stale reads
// are acceptable, but a lost write is not.
//
// Some systems have a log of their own, which reveals the outcomes that clients never learned. So
// there are two verdicts to look at: v is about what the clients saw, and withLog also uses that
// log. Each may have a separate verdict for every read path (way to read from the system).
func checkNoDivergenceInHistory(v *checker.Verdict) (checker.Answer, string) {
	withLog := v.CompletedByLog() // v itself if there is no log
	for _, verdict := range []*verdicts.HistoryResult{&v.HistoryResult, withLog} {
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
	logContradictsClients := v.WithLog != nil && len(v.WithLog.AnomalyCounts) > 0
	// The level OrderedLag means that one order explains all reads. If it holds, it does not matter
	// that the verdict is undecided about something else.
	isOrderUndecided := withLog.Verdict == checker.ClassUndecided && withLog.Levels[checker.OrderedLag] != checker.Holds
	switch {
	case logContradictsClients:
		return checker.Violated, logContradicts
	case lossAnswer == checker.Violated:
		return checker.Violated, why
	case lossAnswer == checker.Undecided && hasUnexplainedMiss(v):
		return checker.Undecided, why
	case len(v.LookStuck) > 0: // a node that never catches up has diverged, and is not just lagging
		return checker.Undecided, v.LookStuck[0] + " looks stuck: its last read had been stale for seconds with no fault in force; record the event final-reads, and read from every node after it"
	case isOrderUndecided:
		return checker.Undecided, "the history does not show whether one order explains it"
	}
	return checker.Holds, "one order explains all reads"
}

// hasUnexplainedMiss reports whether a read lacked a write that is not known to have been kept.
func hasUnexplainedMiss(v *checker.Verdict) bool {
	return v.Facts.UnexplainedMisses > 0 || v.JudgeLoss().Status == checker.LossSuspected
}

func hasCountedLosses(v *checker.Verdict) bool { return v.Lost != nil && v.Lost.Writes > 0 }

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

// checkLagEnds checks that no node was still behind, or deposed, long after it should have caught up.
func checkLagEnds(v *checker.Verdict) (checker.Answer, string) {
	answer, why := checker.Holds, "no node stayed behind"
	for _, lag := range v.Facts.LastingLags {
		if Worse(answerFor(lag), answer) {
			answer, why = answerFor(lag), lag.Text
		}
	}
	return answer, why
}

// answerFor returns the answer that a lasting lag gives.
func answerFor(lag checker.LastingLag) checker.Answer {
	if lag.IsProven {
		return checker.Violated
	}
	return checker.Undecided
}
