package checker

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/incident"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/english"
)

// This is the only file that decides whether writes were lost. Other files collect the evidence:
//
//	lost*.go, rolled_back*.go   proofs, from the system's own log or from what clients saw
//	apparent_loss.go            writes that a node lacked or took back, and that were not seen again
//	ending_unseen.go            keys whose last reads were stale
//	loss_open.go                whether a linearizable path rules out a loss on the other paths
//
// reviewLoss is the entry point. It gathers the evidence with collectLossEvidence, and passes it to
// decideLoss, which has the rules.

// LossStatus says how much a history shows about lost writes.
type LossStatus string

// The statuses, from worst to best.
const (
	// LossProven means that an acknowledged write is gone.
	LossProven LossStatus = "proven"
	// LossSuspected means that the reads look like a loss, although lag could explain them too. The verdict or one of
	// its paths then has the warning CodeMaybeLost.
	LossSuspected LossStatus = "suspected"
	// LossUnknown means that the history cannot rule out a loss.
	LossUnknown LossStatus = "unknown"
	// LossNone means that the system's own record has every write, or that lag explains every write that a read lacked.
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
	derived := v.decideLoss(lossEvidence{})
	if v.LossDecision == nil || derived.Status == LossProven {
		return derived
	}
	return *v.LossDecision
}

const (
	finalReadsAdvice = "to tell, record the event final-reads, and read again after it"
	setOrLogAdvice   = "to prove a loss, add elements to a set (--workload set), or send messages to a log (--workload log)"
)

// lossEvidence is what the reads of a history show about lost writes, beyond the counts, warnings
// and levels in its verdict.
type lossEvidence struct {
	// sign describes a write that may be lost. It is empty if there is none.
	sign string
	// isSuspected is set if the sign is strong enough for a warning.
	isSuspected bool
	// remedy says what the user can record to find out whether the write is lost. It may be empty.
	remedy string
	// finalReadsHaveAll is set if writes only add to their keys, and the final reads include all of them.
	finalReadsHaveAll bool
}

// reviewLoss sets v.LossDecision and v.LossOpen, and adds the warning CodeMaybeLost if a loss is
// suspected. end examines the last reads of each key, and apparent has the writes that look lost
// although nothing proves it.
func (v *Verdict) reviewLoss(ctx context.Context, end *endCheck, apparent incident.ApparentLoss) {
	if end.writes != nil {
		v.LossOpen = leavesLossOpen(end.h, end.writes, v.CompletedByLog())
	}
	evidence := v.collectLossEvidence(ctx, end, apparent)
	decision := v.decideLoss(evidence)
	v.LossDecision = &decision
	if !evidence.isSuspected {
		return
	}
	warning := evidence.sign
	if evidence.remedy != "" {
		warning += ". " + english.Capitalized(evidence.remedy)
	}
	v.Warn(CodeMaybeLost, warning)
}

// collectLossEvidence returns the strongest sign that a write may be lost. It returns no evidence
// if a loss is already proven.
func (v *Verdict) collectLossEvidence(ctx context.Context, end *endCheck, apparent incident.ApparentLoss) lossEvidence {
	if v.JudgeLoss().Status == LossProven {
		return lossEvidence{}
	}
	evidence := lossEvidence{remedy: end.lossRemedy(), finalReadsHaveAll: end.finalReadsHaveEveryAddition()}
	if len(apparent.Writes) > 0 {
		evidence.sign = describeApparentLoss(end.h, apparent)
		evidence.isSuspected = true
		return evidence
	}
	// A weaker sign is a key whose last reads were stale. findUnseenWrite looks for such a key. That is
	// costly, so call it only if it can change the result:
	//   - The verdict is a pass that does not mention losses yet, so the user needs a warning (mayWarn).
	//     A history whose values name leaders, such as Kafka's metadata, does not get this warning.
	//   - The decision would otherwise be that nothing was lost.
	isPass := v.Kept == Holds
	mentionsLoss := v.Lost != nil || v.Warns(CodeMaybeLost)
	mayWarn := isPass && !mentionsLoss && !end.model.valuesAreLeaders
	if mayWarn || v.decideLoss(evidence).Status == LossNone {
		if reason, remedy := end.findUnseenWrite(ctx, v); reason != "" {
			return lossEvidence{sign: reason, isSuspected: mayWarn, remedy: remedy}
		}
	}
	// The weakest sign is a missing write for which lag is as likely as a loss.
	if apparent.Unconfirmed != nil {
		evidence.sign = describeLackedWrite(end.h, apparent.Unconfirmed)
	}
	return evidence
}

// decideLoss turns the verdict and the evidence into a decision. The first rule that applies wins:
//
//	a write is proven to be lost                        LossProven
//	the system's own log or store has every write       LossNone
//	there is a sign of a loss that deserves a warning   LossSuspected
//	there is a weaker sign of a loss                    LossUnknown
//	the messages or reads rule out a loss               LossNone
//	none of these                                       LossUnknown
func (v *Verdict) decideLoss(evidence lossEvidence) LossDecision {
	// logged is the verdict in which the system's own log has resolved unknown outcomes, or else v.
	logged := v.CompletedByLog()
	// v.Lost is the number of lost writes, or nil if they could not be counted. The first three cases
	// below handle a number above zero. The number zero comes from the system's own log (v.WithLog is
	// then set), or from the event "store-has", which reports what the system's store contains.
	//
	// That event may cover only some keys. If it covers x, and the reads show a sign that a write of y
	// is lost, then zero does not rule out a loss.
	isRuledOutByCount := v.Lost != nil && evidence.sign == ""
	switch lost := max(v.ProvenLosses(), logged.ProvenLosses()); {
	case v.LostText() != "":
		return LossDecision{Status: LossProven, Reason: v.LostText()}
	case lost == 1:
		return LossDecision{Status: LossProven, Reason: "an acknowledged write is lost"}
	case lost > 1:
		return LossDecision{Status: LossProven, Reason: fmt.Sprintf("at least %d acknowledged writes are lost", lost)}
	case isRuledOutByCount && v.WithLog == nil:
		return v.decideNoLoss("the system's store has the writes, whatever its caches show")
	case isRuledOutByCount:
		return v.decideNoLoss("the system's own log has every acknowledged write")
	case evidence.isSuspected, v.Warns(CodeMaybeLost), v.hasPath(func(p *Verdict) bool { return p.Warns(CodeMaybeLost) }):
		return LossDecision{Status: LossSuspected, Reason: "acknowledged writes appear to be lost, which the history does not prove", Remedy: evidence.remedy}
	case evidence.sign != "":
		return LossDecision{Status: LossUnknown, Reason: evidence.sign, Remedy: evidence.remedy}
	case logged.Levels[AtLeastOnce] == Holds:
		return v.decideNoLoss("every acknowledged message was delivered")
	case logged.Levels[AtLeastOnce] != "": // a history of messages, for which only this level counts
		return LossDecision{Status: LossUnknown, Reason: "not every acknowledged message is shown to have been delivered"}
	case logged.Levels[OrderedLag] == Holds, logged.Verdict == ClassOrderedLag, logged.hasLinearizableReads() && !v.LossOpen:
		// Under ordered lag, reads may be old, but one order of all writes explains them, so no write is
		// missing.
		//
		// One linearizable read path is usually enough too, since its reads would have noticed a loss.
		// The exception is a write of x that a cache lacks, if the linearizable path never read x
		// afterwards. v.LossOpen is true in that case.
		return v.decideNoLoss("no read shows a loss")
	case evidence.finalReadsHaveAll:
		return v.decideNoLoss("the final reads include every acknowledged write")
	}
	// Nothing shows a loss, and nothing rules one out.
	reason := "the history does not show whether any write is lost"
	if logged.Levels[OrderedLag] == Violated {
		reason = "the history breaks the order of writes, and does not show whether any is lost"
	}
	remedy := evidence.remedy
	if v.LossOpen {
		remedy = "to tell, read every key on a linearizable path at the end"
	}
	return LossDecision{Status: LossUnknown, Reason: reason, Remedy: remedy}
}

// lossInDoubt replaces LossNone if the verdict has a doubt, such as a run that did not finish (see
// Verdict.Doubt).
var lossInDoubt = LossDecision{Status: LossUnknown, Reason: "the run did not go as it should; see the warnings"}

// decideNoLoss returns the decision that nothing was lost, or lossInDoubt if the verdict has a doubt.
func (v *Verdict) decideNoLoss(reason string) LossDecision {
	// Every history keeps the level None. Only Verdict.Doubt makes that level undecided.
	hasDoubt := v.CompletedByLog().Levels[None] == Undecided
	if hasDoubt {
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

// hasLinearizableReads reports whether the history, or any one of its paths, is linearizable.
func (v *Verdict) hasLinearizableReads() bool {
	isLinearizable := func(p *Verdict) bool { return p.Levels[Linearizable] == Holds }
	return isLinearizable(v) || v.hasPath(isLinearizable)
}

// lossRemedy says what the user can record to decide whether writes were lost. It returns "" if
// nothing is known to help.
func (e *endCheck) lossRemedy() string {
	switch {
	case e.writes == nil: // nothing was examined
		return ""
	case e.model.valuesAreLeaders:
		return "to tell, record which changes the store has, with the event store-has"
	case e.model.hasRegistersAsKeys(): // the next write of a register hides a loss
		return setOrLogAdvice
	case e.final == histories.Open: // the history has no final reads
		return finalReadsAdvice
	}
	return ""
}

// finalReadsHaveEveryAddition reports whether all sets or counters were read after the system had settled, and none of
// those reads lacks an acknowledged addition. Nothing was lost then, whatever the order of the earlier reads.
func (e *endCheck) finalReadsHaveEveryAddition() bool {
	if e.writes == nil { // nothing was examined
		return false
	}
	isSetOrCounter := e.model.growth != nil
	hasFinalReads := e.final != histories.Open
	if !isSetOrCounter || !hasFinalReads {
		return false
	}
	// After a removal or a subtraction, a missing amount no longer shows what was lost.
	mayHideLoss := func(change keyAccess) bool {
		op := e.operation(change)
		return op.F != histories.Add || e.model.growth.shrinks(e.h.Data.Unpack(op.Argument))
	}
	for n := range e.keys() {
		k := &e.keys()[n]
		if len(k.changes) == 0 {
			continue
		}
		firstFinal := slices.IndexFunc(k.reads, func(read keyAccess) bool { return e.operation(read).Invoked > e.final })
		if firstFinal < 0 || slices.ContainsFunc(k.changes, mayHideLoss) {
			return false
		}
		if slices.ContainsFunc(k.reads[firstFinal:], func(read keyAccess) bool { return e.writes.AnyMayBeStale(e.operation(read)) }) {
			return false
		}
	}
	return true
}
