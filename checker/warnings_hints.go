package checker

import (
	"context"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/hints"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file adds hints: warnings that a verdict may be due to the options, or to how the history was recorded.
// For example, a history may fail only because its keys began at 0, while the options say that they began empty.
// Package hints finds such explanations. A hint changes no answer.

// addHints warns if clients never raced. It then lets package hints check the history again with other initial values
// or another kind of queue, and adds the resulting suggestions as warnings.
func (v *draft) addHints(ctx context.Context, h *histories.History, o Options, state prepare.State) {
	if v.Class == ClassLinearizable && !hints.Overlaps(h) {
		v.Warn(verdicts.CodeNoOverlap, "no two operations overlapped in time, so clients never raced; record several clients at once")
	}
	if ctx.Err() != nil {
		return // the other hints check the history again
	}
	recheck := func(ctx context.Context, guessed Options) (hints.Result, error) {
		again, err := checkOnce(ctx, h, &guessed, state.ForHint())
		if err != nil {
			return hints.Result{}, err
		}
		return again.forHints(), nil
	}
	guesser := &hints.Guesser{History: h, Model: modelOf(h, v, o), Options: o, State: state, Result: v.forHints(), Recheck: recheck}
	if hint := guesser.OtherInitialValues(ctx); hint != "" {
		v.Warn(verdicts.CodeTryInitial, hint)
	}
	if hint := guesser.OtherQueue(ctx); hint != "" {
		v.Warn(verdicts.CodeTryModel, hint)
	}
}

// forHints returns the parts of v that package hints compares between checks.
func (v *draft) forHints() hints.Result {
	return hints.Result{
		Class: v.Class, Kept: v.Kept, Linearizable: v.Levels[Linearizable],
		Engine: v.Engine, HasPhantomValue: slices.ContainsFunc(v.Parts(), hasPhantomValue),
	}
}

// hasPhantomValue reports whether a result has a read of a value that no client wrote.
func hasPhantomValue(v *verdicts.PathResult) bool {
	return v.AnomalyCounts[verdicts.KindPhantom] > 0 || v.AnomalyCounts[verdicts.KindGarbage] > 0
}

// warnOfChangedType warns if an anomaly may only be due to a recorder that changed the type of a value. For example, a
// client wrote the number 7, but its read was recorded as the string "7".
func (v *draft) warnOfChangedType(h *histories.History, o *Options) {
	if v.Warns(verdicts.CodeChangedType) {
		return
	}
	positions := map[int32]bool{}
	collectProofPositions(v, positions)
	if hint := hints.ChangedType(h, o, positions); hint != "" {
		v.Warn(verdicts.CodeChangedType, hint)
	}
}

// collectProofPositions adds the positions of the operations in all anomalies of v and its paths.
// It leaves out stale reads, since they return values that were written.
func collectProofPositions(v *draft, positions map[int32]bool) {
	anomalies := v.Anomalies
	if v.WithLog != nil {
		anomalies = slices.Concat(anomalies, v.WithLog.Anomalies)
	}
	for _, a := range anomalies {
		if a.Kind == verdicts.KindStale {
			continue
		}
		for _, w := range a.Witness {
			positions[int32(w.Index)] = true
		}
	}
	for _, path := range v.paths {
		collectProofPositions(path, positions)
	}
}
