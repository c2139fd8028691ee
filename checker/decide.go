package checker

import (
	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/loss"
	"github.com/stalemate-io/stalemate/checker/internal/readpath"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file adds to a verdict what only the whole history shows, such as lost writes or a node that never caught up.
// It finds the facts first, and applies the user's requirements last:
//
//	history, model ─► package loss ─► loss.Found ─► decide(options) ─► the draft of the verdict
//
// Package loss receives no promise, so its facts do not depend on what is required. decide then leaves out the facts on
// paths that are not selected, and the anomalies that are allowed.

// decide completes v, which has the levels of each path, from the facts about the whole history and the
// requirements in o. A fact changes a level, and not directly the answer to a promise. So a policy,
// which reads the levels, comes to the same answer as the promise does. The exception is a silent path: it has no
// levels, so decideSilentPaths lists it in Facts.UntestedPromises.
//
// The order of the steps is the order of the warnings.
func (v *draft) decide(h *histories.History, d *catalog.Descriptor, a loss.Found, o *Options) {
	v.Facts = verdicts.Facts{UnexplainedMisses: len(a.Misses.Unexplained), HasUncheckedWork: hasUncheckedWork(h), LossWithConflicts: a.WithConflicts}

	behind := findNodesBehind(h, a.Misses.Behind, o)
	v.concludeLagLimits(findLagLimits(h, a, behind, o))

	// The count of lost writes goes in front of the reason, and the warnings depend on the answer.
	v.addProvenLosses(a.Proven)
	if !recorded.LacksRealTime(h) {
		v.addLossDecision(a.Evidence)
	}
	v.addNodesBehind(behind)
	v.addLastingLags(h, a.LastingLags, o)
	v.decideSilentPaths(h, readpath.ReadsOfSilentPaths(h, d), o)
	v.addProofOfLostAppend(h, a.Misses.Lost, o)
}

// addLastingLags records in v.Facts the nodes that had been behind for too long when the history ended. It changes no
// level, and leaves out the paths that are not selected. A lag without a read concerns the whole node, and is always kept.
func (v *draft) addLastingLags(h *histories.History, lags []loss.LastingLag, o *Options) {
	for _, lag := range lags {
		fact := verdicts.LastingLag{IsProven: lag.IsProven, LengthMS: words.MS(int64(lag.Length)), MayBeConflict: lag.MayBeConflict, Text: lag.Text}
		if lag.Read != nil {
			fact.Path = h.Paths[lag.Read.Path]
		}
		if lag.Read == nil || o.Selects(fact.Path) {
			v.Facts.LastingLags = append(v.Facts.LastingLags, fact)
		}
	}
}
