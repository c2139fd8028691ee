package verdicts

import (
	"fmt"
	"maps"
	"slices"
)

// This file decides whether acknowledged writes were lost. The checker searches a history for signs of a loss, and
// DecideLoss combines these with what the checks of the levels have counted. The checker stores the decision in
// HistoryResult.LossDecision, and later code reads it through JudgeLoss or JudgeLossUnder.
//
// The difficulty is to tell a loss from lag. In "write 1; write 2; read 1 at n2", the 2 may be gone, or n2 may only be
// behind. A write that a read missed is accounted for once something shows that it survived, such as a later read of 2.
// A path is a way to read, such as a local or a quorum read.

// LossEvidence is what a history shows about lost writes, short of a proof.
type LossEvidence struct {
	// Levels has the answers for all reads, after the system's own log has resolved unknown outcomes.
	// HasLinearizablePath is set if the history, or any one of its paths, is linearizable then.
	Levels              map[Level]Answer
	HasLinearizablePath bool
	// Sign describes the strongest sign of a loss: a missed write that is not accounted for. It is empty if there is none.
	Sign string
	// IsSuspected is set if more than a follower's lag points to a loss.
	IsSuspected bool
	// IsOpen is set if some paths lack a write, and the linearizable ones did not read its key after that.
	IsOpen bool
	// EndsWithAllWrites is set if the final reads rule out a loss, although the history is divergent.
	EndsWithAllWrites bool
	// IsLogInconclusive is set if the system's own log may lack a write, although it lacks none for certain.
	IsLogInconclusive bool
	// Unread says why no read could have shown a loss. It is empty if one could.
	Unread string
	// Remedy says what the user can record to decide whether writes were lost. It may be empty.
	Remedy string
}

// LossEvidenceOfLevels returns the evidence that the checks of the levels give by themselves.
func (v *HistoryResult) LossEvidenceOfLevels() LossEvidence {
	logged := v.CompletedByLog()
	isLinearizable := func(part *PathResult) bool { return part.Levels[Linearizable] == Holds }
	return LossEvidence{Levels: maps.Clone(logged.Levels), HasLinearizablePath: slices.ContainsFunc(logged.Parts(), isLinearizable)}
}

// LossesWithLog is like ProvenLosses, but also counts what the check with the system's own log proves.
func (v *HistoryResult) LossesWithLog() int {
	return max(v.ProvenLosses(), v.CompletedByLog().ProvenLosses())
}

// JudgeLoss returns whether any acknowledged write was lost. That is normally v.LossDecision. It decides again from the
// other fields of v in two cases: no search for losses was made, or v has the proof of a loss, which a run may have added
// after the search.
func (v *HistoryResult) JudgeLoss() LossDecision {
	if v.LossDecision != nil && v.LossesWithLog() == 0 {
		return *v.LossDecision
	}
	evidence := v.LossEvidenceOfLevels()
	evidence.IsSuspected = slices.ContainsFunc(v.Parts(), func(part *PathResult) bool { return part.Warns(CodeMaybeLost) })
	evidence.IsOpen = v.LossOpen
	return v.DecideLoss(evidence)
}

// JudgeLossUnder is like JudgeLoss for a system of which only the given level is required. No level excuses a lost
// write. But a level that does not keep the real-time order of writes, such as Causal or ReadCommitted, lets either of
// two concurrent writes to a register win. The other one is then replaced, and not lost.
//
// Two writes are concurrent unless the client of the second had seen the first, directly or through other clients, or
// the system has ordered them: by versions, by a leader, or because one node took them in turn.
func (v *HistoryResult) JudgeLossUnder(level Level) LossDecision {
	usual := v.JudgeLoss()
	milder := v.Facts.LossWithConflicts
	isAlarming := usual.Status == LossProven || usual.Status == LossSuspected
	if milder == nil || !isAlarming || level.OrdersWritesByRealTime() {
		return usual
	}
	return *milder
}

// DecideLoss turns evidence into a decision. To conclude that nothing was lost, it needs two things: every write that a
// read missed is accounted for, and no write can have been lost without a read missing it.
//
// The stronger kind of evidence decides: first a proof of a loss, then the system's own record of its writes, then signs
// of a loss in the reads, and last the levels that rule a loss out.
func (v *HistoryResult) DecideLoss(e LossEvidence) LossDecision {
	if proof := v.describeProvenLoss(); proof != "" {
		return LossDecision{Status: LossProven, Reason: proof}
	}
	// No loss is proven, so a count in v.Lost is 0 here. It shows that a complete record of the system's writes was
	// compared with the history, and had all of them. That settles the question unless a read points to a loss.
	agreesWithRecord := v.Lost != nil && e.Sign == ""
	switch {
	case agreesWithRecord && v.WithLog == nil:
		return noLoss("the system's store has the writes, whatever its caches show")
	case agreesWithRecord && !e.IsLogInconclusive:
		return noLoss("the system's own log has every acknowledged write")
	case e.IsSuspected:
		return SuspectedLoss(e.Remedy)
	case e.Sign != "":
		return LossDecision{Status: LossUnknown, Reason: e.Sign, Remedy: e.Remedy}
	case e.Unread != "":
		return LossDecision{Status: LossUnknown, Reason: e.Unread, Remedy: "to tell, read every key after the failover"}
	}
	return decideLossWithoutSigns(e)
}

// describeProvenLoss says how many writes are proven to be lost. It returns "" if none is.
func (v *HistoryResult) describeProvenLoss() string {
	switch lost := v.LossesWithLog(); {
	case v.LostText() != "": // v.Lost has the count, and also how many writes were acknowledged
		return v.LostText()
	case lost == 1:
		return "an acknowledged write is lost"
	case lost > 1:
		return fmt.Sprintf("at least %d acknowledged writes are lost", lost)
	}
	return ""
}

// decideLossWithoutSigns decides for a history in which nothing points to a loss. That alone is not enough: a level or
// the final reads must also rule out a loss that no read has shown.
func decideLossWithoutSigns(e LossEvidence) LossDecision {
	// If the writes have one order, none has silently replaced another.
	writesHaveOneOrder := e.Levels[OrderedLag] == Holds || (e.HasLinearizablePath && !e.IsOpen)
	switch {
	case e.Levels[AtLeastOnce] == Holds:
		return noLoss("every acknowledged message was delivered")
	case e.Levels[AtLeastOnce] != "": // a history of messages, for which only this level counts
		return LossDecision{Status: LossUnknown, Reason: "not every acknowledged message is shown to have been delivered"}
	case writesHaveOneOrder:
		return noLoss("no read shows a loss")
	case e.EndsWithAllWrites:
		return noLoss("the final reads include every acknowledged write")
	}
	return unknownLoss(e)
}

// unknownLoss returns the decision for a history that neither shows a loss nor rules one out.
func unknownLoss(e LossEvidence) LossDecision {
	reason := "the history does not show whether any write is lost"
	if e.Levels[OrderedLag] == Violated {
		reason = "the history breaks the order of writes, and does not show whether any is lost"
	}
	remedy := e.Remedy
	if e.IsOpen {
		remedy = "to tell, read every key on a linearizable path at the end"
	}
	return LossDecision{Status: LossUnknown, Reason: reason, Remedy: remedy}
}

// SuspectedLoss returns the decision that writes appear to be lost. remedy says how to find out.
func SuspectedLoss(remedy string) LossDecision {
	return LossDecision{Status: LossSuspected, Reason: "acknowledged writes appear to be lost, which the history does not prove", Remedy: remedy}
}

func noLoss(reason string) LossDecision { return LossDecision{Status: LossNone, Reason: reason} }
