package checker

import (
	"github.com/stalemate-io/stalemate/checker/internal/loss"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// addProvenLosses sets v.Lost, unless the system's own log has done so.
func (v *draft) addProvenLosses(lost loss.Proven) {
	for _, text := range lost.Remarks {
		v.Warn(verdicts.CodeRolledBack, text)
	}
	if lost.Count != nil {
		v.LostAtLeast = lost.IsLowerBound
		v.SetLost(*lost.Count)
	}
}

// addLossDecision sets v.LossDecision and v.LossOpen, and warns of a suspected loss.
func (v *draft) addLossDecision(evidence loss.Evidence) {
	v.LossOpen = evidence.IsOpen
	v.LossDecision = new(v.DecideLoss(evidence.LossEvidence))
	// Many failing histories end with a stale read, and have more to say than that.
	if v.LossDecision.Status == verdicts.LossSuspected && (v.Kept == Holds || !evidence.IsOnlyAtEnd) {
		v.Warn(verdicts.CodeMaybeLost, evidence.Sign+words.Prefixed(". ", english.Capitalized(evidence.Remedy)))
	}
}

// reportedLosses returns what the search for the writes of cut-off nodes needs to know of v.
func (v *draft) reportedLosses() loss.Reported {
	reported := loss.Reported{AreCounted: v.Lost != nil, AreProven: v.JudgeLoss().Status == verdicts.LossProven}
	for _, part := range v.Parts() {
		for _, a := range part.Anomalies {
			// The first operation of the witness is the send of the lost message.
			if (a.Kind == verdicts.KindLostWrite || a.Kind == verdicts.KindOffsetReused) && len(a.Witness) > 0 {
				reported.Sends = append(reported.Sends, int32(a.Witness[0].Index))
			}
		}
	}
	return reported
}

// orderFacts returns what the search for losses needs to know of the checks of the levels.
// paths is History.Paths.
func (v *draft) orderFacts(paths []string) loss.OrderFacts {
	logged := v.CompletedByLog()
	f := loss.OrderFacts{
		Linearizable: v.Levels[Linearizable], OrderedLag: v.Levels[OrderedLag], OfLevels: v.LossEvidenceOfLevels(),
		IsOnlyStuck: v.Levels[OrderedLag] == Violated, LostByLog: v.Lost, LostInAnomalies: v.LossesWithLog(), HasLog: v.WithLog != nil,
	}
	for _, name := range paths {
		own := logged.Paths[verdicts.PathName(name)]
		f.IsPathLinearizable = append(f.IsPathLinearizable, own != nil && own.Levels[Linearizable] == Holds)
		f.PathOnlyLags = append(f.PathOnlyLags, v.OfPath(name).Levels[OrderedLag] == Holds)
	}
	for _, part := range logged.Parts() {
		for kind := range part.AnomalyCounts {
			f.IsOnlyStuck = f.IsOnlyStuck && (kind == verdicts.KindStuck || !kind.Breaks(OrderedLag))
		}
	}
	return f
}
