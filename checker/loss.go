package checker

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/loss"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// LostText says how many acknowledged writes are proven to be lost. It is empty if none is.
func (v *Verdict) LostText() string {
	switch {
	case v.Lost == nil || v.Lost.Writes == 0:
		return ""
	case v.LostAtLeast:
		return "at least " + v.Lost.String()
	}
	return v.Lost.String()
}

// ProvenLosses returns how many acknowledged writes, messages or transactions are at least lost.
func (v *Verdict) ProvenLosses() int {
	most := max(v.AnomalyCounts[verdicts.KindLostWrite], v.AnomalyCounts[verdicts.KindOffsetReused], v.AnomalyCounts[KindLostCommit])
	if v.Lost != nil {
		most = max(most, v.Lost.Writes)
	}
	for _, path := range v.Paths {
		most = max(most, path.ProvenLosses())
	}
	return most
}

// JudgeLoss returns whether any acknowledged write was lost. It normally returns v.LossDecision. In two
// cases it derives the decision from the verdict's counts, warnings and levels instead:
//
//   - The verdict was stored by an earlier release, and has no LossDecision.
//   - The verdict proves a loss. A caller may have added that proof after the check.
func (v *Verdict) JudgeLoss() LossDecision {
	order := v.orderFacts(nil)
	if v.LossDecision != nil && order.LostInAnomalies == 0 {
		return *v.LossDecision
	}
	warns := func(v *Verdict) bool { return v.Warns(CodeMaybeLost) }
	return v.decideLoss(loss.Evidence{Order: order, IsSuspected: warns(v) || v.hasPath(warns), IsOpen: v.LossOpen})
}

// JudgeLossUnder is like JudgeLoss for a system of which only the given level is required. No level excuses a lost
// write. But a level that does not keep the real-time order of writes, such as Causal or ReadCommitted, lets either of
// two concurrent writes to a register win. The other one is then replaced, and not lost.
//
// Two writes are concurrent unless the client of the second had seen the first, directly or through other clients, or
// the system has ordered them: by versions, by a leader, or because one node took them in turn.
func (v *Verdict) JudgeLossUnder(level Level) LossDecision {
	usual := v.JudgeLoss()
	milder := v.KnownFacts().LossWithConflicts
	isAlarming := usual.Status == LossProven || usual.Status == LossSuspected
	if milder == nil || !isAlarming || level.OrdersWritesByRealTime() {
		return usual
	}
	return *milder
}

// addProvenLosses sets v.Lost, unless the system's own log has done so.
func (v *Verdict) addProvenLosses(lost loss.Proven) {
	for _, text := range lost.Remarks {
		v.Warn(CodeRolledBack, text)
	}
	if lost.Count != nil {
		v.LostAtLeast = lost.IsLowerBound
		v.concludeLoss(*lost.Count)
	}
}

// addLossDecision sets v.LossDecision and v.LossOpen, and warns of a suspected loss.
func (v *Verdict) addLossDecision(evidence loss.Evidence) {
	v.LossOpen = evidence.IsOpen
	v.LossDecision = new(v.decideLoss(evidence))
	// Many failing histories end with a stale read, and have more to say than that.
	if v.LossDecision.Status == LossSuspected && (v.Kept == Holds || !evidence.IsOnlyAtEnd) {
		v.Warn(CodeMaybeLost, evidence.Sign+words.Prefixed(". ", english.Capitalized(evidence.Remedy)))
	}
}

// decideLoss combines the evidence with the losses that v has counted.
func (v *Verdict) decideLoss(evidence loss.Evidence) LossDecision {
	known := loss.Known{Count: v.Lost, Text: v.LostText(), Proven: v.ProvenLosses(), IsInDoubt: v.CompletedByLog().IsInDoubt()}
	return lossDecisionOf(loss.Decide(evidence, known))
}

func lossDecisionOf(d loss.Decision) LossDecision {
	return LossDecision{Status: LossStatus(d.Status), Reason: d.Reason, Remedy: d.Remedy}
}

// reportedLosses returns what the search for the writes of cut-off nodes needs to know of v.
func (v *Verdict) reportedLosses() loss.Reported {
	reported := loss.Reported{AreCounted: v.Lost != nil, AreProven: v.JudgeLoss().Status == LossProven}
	for _, part := range append(slices.Collect(maps.Values(v.Paths)), v) {
		for _, a := range part.Anomalies {
			// The first operation of the witness is the send of the lost message.
			if (a.Kind == verdicts.KindLostWrite || a.Kind == verdicts.KindOffsetReused) && len(a.Witness) > 0 {
				reported.Sends = append(reported.Sends, int32(a.Witness[0].Index))
			}
		}
	}
	return reported
}

// doubtLossDecision takes back a decision that nothing was lost.
func (v *Verdict) doubtLossDecision() {
	if v.LossDecision != nil && v.LossDecision.Status == LossNone {
		v.LossDecision = new(lossDecisionOf(loss.InDoubt))
	}
}

func (v *Verdict) hasPath(matches func(*Verdict) bool) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(v.Paths)), matches)
}

// orderFacts returns what the search for losses needs to know of the checks of the levels.
// paths is History.Paths.
func (v *Verdict) orderFacts(paths []string) loss.OrderFacts {
	logged := v.CompletedByLog()
	f := loss.OrderFacts{
		Linearizable: v.Levels[Linearizable], OrderedLag: v.Levels[OrderedLag],
		Logged: convertAnswers[verdicts.Level, verdicts.Answer](logged.Levels), IsOnlyStuck: v.Levels[OrderedLag] == Violated,
		LostByLog: v.Lost, LostInAnomalies: max(v.ProvenLosses(), logged.ProvenLosses()), HasLog: v.WithLog != nil,
	}
	for _, name := range paths {
		own := logged.Paths[verdicts.PathName(name)]
		f.IsPathLinearizable = append(f.IsPathLinearizable, own != nil && own.Levels[Linearizable] == Holds)
		f.PathOnlyLags = append(f.PathOnlyLags, v.verdictOfPath(name).Levels[OrderedLag] == Holds)
	}
	for _, part := range append(slices.Collect(maps.Values(logged.Paths)), logged) {
		f.HasLinearizablePath = f.HasLinearizablePath || part.Levels[Linearizable] == Holds
		for kind := range part.AnomalyCounts {
			f.IsOnlyStuck = f.IsOnlyStuck && (kind == KindStuck || !kind.Breaks(OrderedLag))
		}
	}
	return f
}
