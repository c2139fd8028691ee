package checker

import "fmt"

// This file decides whether writes were lost, from the evidence that loss_evidence.go has collected.

// decideLoss turns the evidence into a decision. Of v it uses only the count of lost writes. That nothing
// was lost needs two things: every missed write is accounted for, and no loss can have escaped that list.
func (v *Verdict) decideLoss(e lossEvidence) LossDecision {
	levels := e.order.logged
	switch lost := max(v.ProvenLosses(), e.order.lostInAnomalies); {
	case v.Lost != nil && v.Lost.Writes > 0:
		return LossDecision{Status: LossProven, Reason: v.LostText()}
	case lost == 1:
		return LossDecision{Status: LossProven, Reason: "an acknowledged write is lost"}
	case lost > 1:
		return LossDecision{Status: LossProven, Reason: fmt.Sprintf("at least %d acknowledged writes are lost", lost)}
	case v.Lost != nil && e.sign == "" && !e.order.hasLog:
		return v.decideNoLoss("the system's store has the writes, whatever its caches show")
	case v.Lost != nil && e.sign == "":
		return v.decideNoLoss("the system's own log has every acknowledged write")
	case e.isSuspected:
		return LossDecision{Status: LossSuspected, Reason: "acknowledged writes appear to be lost, which the history does not prove", Remedy: e.remedy}
	case e.sign != "":
		return LossDecision{Status: LossUnknown, Reason: e.sign, Remedy: e.remedy}
	case levels[AtLeastOnce] == Holds:
		return v.decideNoLoss("every acknowledged message was delivered")
	case levels[AtLeastOnce] != "": // a history of messages, for which only this level counts
		return LossDecision{Status: LossUnknown, Reason: "not every acknowledged message is shown to have been delivered"}
	case levels[OrderedLag] == Holds, e.order.hasLinearizablePath && !e.isOpen:
		// The writes have one order, so none has silently replaced another.
		return v.decideNoLoss("no read shows a loss")
	case e.endsWithAllWrites:
		return v.decideNoLoss("the final reads include every acknowledged write")
	}
	reason := "the history does not show whether any write is lost"
	if levels[OrderedLag] == Violated {
		reason = "the history breaks the order of writes, and does not show whether any is lost"
	}
	if e.isOpen {
		return LossDecision{Status: LossUnknown, Reason: reason, Remedy: "to tell, read every key on a linearizable path at the end"}
	}
	return LossDecision{Status: LossUnknown, Reason: reason, Remedy: e.remedy}
}

// lossInDoubt replaces LossNone if the verdict has a doubt, such as a run that did not finish (see
// Verdict.Doubt).
var lossInDoubt = LossDecision{Status: LossUnknown, Reason: "the run did not go as it should; see the warnings"}

// decideNoLoss returns the decision that nothing was lost, or lossInDoubt if the verdict has a doubt.
func (v *Verdict) decideNoLoss(reason string) LossDecision {
	if v.CompletedByLog().IsInDoubt() {
		return lossInDoubt
	}
	return LossDecision{Status: LossNone, Reason: reason}
}
