package checker

import (
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// This file decides whether writes were lost, from the evidence that loss_evidence.go has collected.

// LossStatus says how much a history shows about lost writes.
type LossStatus string

// The statuses, from worst to best.
const (
	// LossProven means that an acknowledged write is gone.
	LossProven LossStatus = "proven"
	// LossSuspected means that the reads look like a loss, although lag could explain them too. A pass then has
	// the warning CodeMaybeLost.
	LossSuspected LossStatus = "suspected"
	// LossUnknown means that the history cannot rule out a loss.
	LossUnknown LossStatus = "unknown"
	// LossNone means that the system's own record has every write, or that every write which a read lacked is accounted for.
	LossNone LossStatus = "none"
)

// LossDecision is the answer to whether any acknowledged write was lost.
type LossDecision struct {
	Status LossStatus `json:"status"`
	Reason string     `json:"reason"`
	// Remedy says what to record so that a suspected or unknown loss can be decided. It may be empty.
	Remedy string `json:"remedy,omitempty"`
}

// JudgeLoss returns whether any acknowledged write was lost. It normally returns v.LossDecision. In two
// cases it derives the decision from the verdict's counts, warnings and levels instead:
//
//   - The verdict was stored by an earlier release, and has no LossDecision.
//   - The verdict proves a loss. A caller may have added that proof after the check.
func (v *Verdict) JudgeLoss() LossDecision {
	order := v.orderFacts(nil)
	if v.LossDecision != nil && order.lostInAnomalies == 0 {
		return *v.LossDecision
	}
	warns := func(v *Verdict) bool { return v.Warns(CodeMaybeLost) }
	return v.decideLoss(lossEvidence{order: order, isSuspected: warns(v) || v.hasPath(warns), isOpen: v.LossOpen})
}

// addProvenLosses sets v.Lost, unless the system's own log has done so.
func (v *Verdict) addProvenLosses(lost provenLosses) {
	for _, text := range lost.warnings {
		v.Warn(CodeRolledBack, text)
	}
	if lost.count != nil {
		v.LostAtLeast = lost.isLowerBound
		v.concludeLoss(*lost.count)
	}
}

// addLossDecision sets v.LossDecision and v.LossOpen, and warns of a suspected loss.
func (v *Verdict) addLossDecision(evidence lossEvidence) {
	v.LossOpen = evidence.isOpen
	v.LossDecision = new(v.decideLoss(evidence))
	// Many failing histories end with a stale read, and have more to say than that.
	if v.LossDecision.Status == LossSuspected && (v.Kept == Holds || !evidence.isOnlyAtEnd) {
		v.Warn(CodeMaybeLost, evidence.sign+words.Prefixed(". ", english.Capitalized(evidence.remedy)))
	}
}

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

// doubtLossDecision takes back a decision that nothing was lost.
func (v *Verdict) doubtLossDecision() {
	if v.LossDecision != nil && v.LossDecision.Status == LossNone {
		v.LossDecision = new(lossInDoubt)
	}
}

func (v *Verdict) hasPath(matches func(*Verdict) bool) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(v.Paths)), matches)
}
