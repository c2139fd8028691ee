package checker

import (
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/explain"
	"github.com/stalemate-io/stalemate/checker/internal/loss"
	"github.com/stalemate-io/stalemate/checker/internal/loss/missed"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/text/functions"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file connects the verdict with package loss, which looks for acknowledged writes that the system has lost.
// orderFacts and reportedLosses prepare that package's input. addProvenLosses and addLossDecision copy its findings to
// the verdict.

// addProvenLosses records in v.Lost how many writes the history proves to be lost, and adds the warnings about them. If
// package loss has counted nothing, v.Lost stays as it is. It may already have a count from the system's own log of
// committed writes.
func (v *draft) addProvenLosses(lost loss.Proven) {
	for _, text := range lost.Remarks {
		v.Warn(verdicts.CodeRolledBack, text)
	}
	if lost.Count != nil {
		v.LostAtLeast = lost.IsLowerBound
		v.SetLost(*lost.Count)
	}
}

// addProofOfLostAppend adds an anomaly for the first write that reads prove to be lost, in a history with appends. Any
// other loss gets its proof along with its story, which package narrate cannot tell about appends.
func (v *draft) addProofOfLostAppend(h *histories.History, lost []*missed.Entry, o *Options) {
	hasAppends := slices.Contains(h.Functions, functions.Append.Name())
	if !hasAppends || len(lost) == 0 || v.LostText() == "" {
		return
	}
	hasProof := func(part *verdicts.PathResult) bool { return part.AnomalyCounts[verdicts.KindRolledBack] > 0 }
	if slices.Contains(o.Allowed, verdicts.KindLost) || slices.ContainsFunc(v.Parts(), hasProof) {
		return
	}
	proof := proofOfLoss(h, lost)
	v.Anomalies = slices.Insert(slices.Clone(v.Anomalies), 0, proof)
	v.AnomalyCounts = maps.Clone(v.AnomalyCounts)
	v.AnomalyCounts[proof.Kind]++
}

// maxReadsInProofOfLoss limits the final reads that the proof of a lost write lists.
const maxReadsInProofOfLoss = 5

// proofOfLoss returns the anomaly that shows the first lost write of the first entry.
func proofOfLoss(h *histories.History, lost []*missed.Entry) Anomaly {
	first := lost[0]
	if first.OwnWrite != nil {
		return proofOfRollback(h, first)
	}
	write := first.Lost[0]
	ops := []int32{recorded.IndexOf(h, write)}
	for _, e := range lost {
		if e.OwnWrite == nil && slices.Contains(e.Lost, write) && len(ops) <= maxReadsInProofOfLoss {
			ops = append(ops, recorded.IndexOf(h, e.Read))
		}
	}
	slices.Sort(ops)
	x := &explain.Explainer{History: h}
	return Anomaly{
		Kind: verdicts.KindLost, Key: x.Key(write.Key), Witness: x.Witness(ops...),
		Text: fmt.Sprintf("%s; all final reads lack it, such as the %s", x.Text(ops[0]), x.Text(ops[1])),
	}
}

// proofOfRollback returns the anomaly that shows that the next leader went on without a write. e.OwnWrite must be set.
func proofOfRollback(h *histories.History, e *missed.Entry) Anomaly {
	x := &explain.Explainer{History: h}
	write := recorded.IndexOf(h, e.Lost[0])
	own := recorded.IndexOf(h, e.OwnWrite)
	read := recorded.IndexOf(h, e.Read)
	return Anomaly{
		Kind: verdicts.KindRolledBack, Key: x.Key(e.Read.Key), Node: h.Nodes[e.Read.Node], Witness: x.Witness(write, own, read),
		Text: fmt.Sprintf("%s; the next leader acknowledged a write of its own in %s, and afterwards still lacked it: %s", x.Text(write), words.Event(h, e.OwnWrite.Completed), x.Text(read)),
	}
}

// addLossDecision answers the question whether any acknowledged write was lost, in v.LossDecision, and warns of a loss
// that is only suspected. The answer depends on v.Lost, so addProvenLosses must run first.
func (v *draft) addLossDecision(evidence loss.Evidence) {
	v.LossOpen = evidence.IsOpen
	v.LossDecision = new(v.DecideLoss(evidence.LossEvidence))
	// Many failing histories end with a stale read at some node. If that is the only sign of a loss, and the promised
	// level is not known to hold anyway, a warning would only distract.
	deservesWarning := v.Kept == Holds || !evidence.IsOnlyAtEnd
	if v.LossDecision.Status == verdicts.LossSuspected && deservesWarning {
		v.Warn(verdicts.CodeMaybeLost, evidence.Sign+words.Prefixed(". ", english.Capitalized(evidence.Remedy)))
	}
}

// reportedLosses returns the losses that v already reports. loss.Finder.FindCutOffWrites uses them to tell which of the
// writes that were acknowledged during a network partition are lost.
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

// orderFacts returns what the checks of the consistency levels have found, in the form that loss.Finder.Find takes.
// paths is History.Paths.
func (v *draft) orderFacts(paths []string) loss.OrderFacts {
	logged := v.CompletedByLog() // the result after the system's own log has resolved unknown outcomes, or else v's own
	f := loss.OrderFacts{
		Linearizable: v.Levels[Linearizable], OrderedLag: v.Levels[OrderedLag], OfLevels: v.LossEvidenceOfLevels(),
		IsOnlyStuck: v.Levels[OrderedLag] == Violated, LostByLog: v.Lost, LostInAnomalies: v.LossesWithLog(), HasLog: v.WithLog != nil,
	}
	for _, name := range paths {
		own := logged.Paths[verdicts.PathName(name)]
		f.IsPathLinearizable = append(f.IsPathLinearizable, own != nil && own.Levels[Linearizable] == Holds)
		f.PathOnlyLags = append(f.PathOnlyLags, v.OfPath(name).Levels[OrderedLag] == Holds)
	}
	// IsOnlyStuck stays set only if no anomaly breaks ordered lag, apart from nodes that never caught up (KindStuck).
	for _, part := range logged.Parts() {
		for kind := range part.AnomalyCounts {
			f.IsOnlyStuck = f.IsOnlyStuck && (kind == verdicts.KindStuck || !kind.Breaks(OrderedLag))
		}
	}
	return f
}
