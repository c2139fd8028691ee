package checker

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// If a history has no invokes, the order among its clients is made up. Any order that explains the operations
// still proves the levels without real time, and their violations do not depend on it. All else is withdrawn.

func lacksRealTime(h *histories.History) bool {
	return slices.ContainsFunc(h.Notes, func(n Note) bool { return n.Code == histories.CodeNoRealTime })
}

func (l Level) needsRealTime() bool { return !Sequential.Implies(l) }

// withoutRealTime returns what remains of a verdict on such a history.
func (v *Verdict) withoutRealTime(h *histories.History) *Verdict {
	w := &Verdict{
		Format: v.Format, Model: v.Model, Engine: v.Engine, Promise: v.Promise, ReadPaths: v.ReadPaths,
		Operations: v.Operations, Reads: v.Reads, Unknown: v.Unknown, MayHide: v.MayHide,
		Levels: maps.Clone(v.Levels), Anomalies: []Anomaly{}, AnomalyCounts: map[Kind]int{},
	}
	for l := range w.Levels {
		if l.needsRealTime() {
			w.Levels[l] = Undecided
		}
	}
	applyImplications(w.Levels)
	hasNoClients := !recorded.ClientOrderOf(h).IsShown
	if hasNoClients { // their levels no longer follow from real time
		withholdClientLevels(w.Levels)
	}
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
	if v.Paths != nil {
		w.Paths = map[string]*Verdict{}
	}
	for name, path := range v.Paths {
		w.Paths[name] = path.withoutRealTime(h)
	}
	w.concludeWithoutRealTime(v)
	if hasNoClients {
		w.concludeWithoutClients()
	}
	return w
}

// warnOfUnwritten stands in for the hints about initial values, which compare classes.
func (v *Verdict) warnOfUnwritten(h *histories.History, o Options) {
	if v.Kept == Violated && o.Default.IsNil() && o.Initial == nil && len(FirstValues(h)) > 0 {
		v.Warn(CodeTryInitial, "values were read that were never written; if the keys held them at first, try --initial first-read")
	}
}
