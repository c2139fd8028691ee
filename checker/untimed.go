package checker

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Some histories record only the results of operations, and no invocations. They give each client's
// order, but no real-time order among clients, so the ordinary check runs on an order that was made
// up when the file was read.
//
// This file removes from the verdict whatever depends on that order. The levels that ignore real
// time, such as sequential consistency, stay valid: any order that explains the operations proves
// them, and their violations do not depend on real time. All other levels become undecided.

// withoutRealTime returns a new verdict with only the parts of v that do not depend on real time.
func (v *draft) withoutRealTime(h *histories.History) *draft {
	w := newDraft(verdicts.PathResult{
		Model: v.Model, Engine: v.Engine, Promise: v.Promise, ReadPaths: v.ReadPaths,
		Operations: v.Operations, Reads: v.Reads, Unknown: v.Unknown, MayHide: v.MayHide,
		Levels: maps.Clone(v.Levels), Anomalies: []Anomaly{}, AnomalyCounts: map[Kind]int{},
	})
	for l := range w.Levels {
		if l.NeedsRealTime() {
			w.Levels[l] = Undecided
		}
	}
	verdicts.ApplyImplications(w.Levels)
	hasNoClients := !recorded.ClientOrderOf(h).IsShown
	// If the history does not say which client made each operation, the levels about a client's own
	// order, such as read-your-writes, may have held only because real time implied them.
	if hasNoClients {
		withholdClientLevels(w.Levels)
	}
	// Keep the anomalies that need no real time. Of the warnings, keep only those from reading the
	// file and the doubts.
	for _, a := range v.Anomalies {
		if a.Kind.Breaks(Sequential) {
			w.Anomalies = append(w.Anomalies, a)
			w.AnomalyCounts[a.Kind] = v.AnomalyCounts[a.Kind]
		}
	}
	for _, n := range v.Notes {
		if slices.Contains(h.Notes, n) || slices.Contains(v.Doubts, n) {
			w.Warn(n.Code, n.Text)
		}
	}
	paths := map[string]*draft{}
	for name, path := range v.paths {
		paths[name] = path.withoutRealTime(h)
	}
	if len(paths) > 0 {
		w.setPaths(paths)
	}
	w.concludeWithoutRealTime(v)
	if hasNoClients {
		w.concludeWithoutClients()
	}
	return w
}

// warnOfUnwritten suggests initial values for a failing history without real time. The usual hints
// of package hints do not work here, because they compare classes such as linearizable, which
// need real time.
func (v *draft) warnOfUnwritten(h *histories.History, o Options) {
	hasInitialValues := !o.Default.IsNil() || o.Initial != nil
	if v.Kept == Violated && !hasInitialValues && len(FirstValues(h)) > 0 {
		v.Warn(verdicts.CodeTryInitial, "values were read that were never written; if the keys held them at first, try --initial first-read")
	}
}
