package reports

import (
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file names the trouble of a run, and explains a run whose faults did not trigger it.

// troubleOf returns the trouble that was run, or nil.
func troubleOf(v *verdicts.Verdict) *verdicts.TestedTrouble {
	if v == nil || v.Tested == nil {
		return nil
	}
	return v.Tested.Trouble
}

// troubleNote follows the name of a run. It is empty if the run had no trouble.
func troubleNote(v *verdicts.Verdict) string {
	if trouble := troubleOf(v); trouble != nil {
		return " (trouble " + trouble.Name + ")"
	}
	return ""
}

func (j *Judged) nameWithTrouble() string { return j.Name + troubleNote(j.Verdict) }

// missedTrouble returns the trouble of a run if its faults did not hit at the right moment, or else nil.
func missedTrouble(v *verdicts.Verdict) *verdicts.TestedTrouble {
	if trouble := troubleOf(v); trouble != nil && !trouble.MomentCame {
		return trouble
	}
	return nil
}

// isMissedTroubleTheFinding reports whether a run missed its trouble, and has nothing more important to report.
func (j *Judged) isMissedTroubleTheFinding() bool {
	switch {
	case missedTrouble(j.Verdict) == nil, j.isUndecidedAfterCrash(), j.answer() == verdicts.Holds:
		return false
	case j.decidingAdded() != nil:
		return j.decidedBy(verdicts.AboutUntested)
	}
	doubt := j.firstDoubt()
	return doubt != nil && doubt.Code == verdicts.CodeMomentMissed
}

func missedTroubleClause(v *verdicts.Verdict) string {
	return "the faults did not trigger the trouble " + missedTrouble(v).Name
}

// missedTroubleAdvice says what should have happened, and how to try again. A simulated run has searched for a better
// seed, and its text names one. On real nodes, the timing is a matter of luck.
func (j *Judged) missedTroubleAdvice() string {
	advice := asSentence(missedTrouble(j.Verdict).Text)
	if j.Run != nil && j.Run.Deployment != string(systems.Simulator) {
		advice += " That takes lucky timing, so run it again with another --seed."
	}
	return advice
}
