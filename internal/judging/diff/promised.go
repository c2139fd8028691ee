package diff

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Whether a run shows a path breaking a level that the path does not promise is mostly chance: a
// replica may lag in every run, and be caught in one of ten. With Options.LevelsOnly such changes do
// not count. The exception is a path that begins to diverge. Otherwise nothing could get worse on a path
// that promises nothing.

// sides are the verdicts on one read path. Either may be nil.
type sides struct{ old, new *verdicts.PathResult }

// eitherPromiseHas reports whether the promise of either side has a property. So weakening a promise hides nothing.
func (s sides) eitherPromiseHas(has func(verdicts.Level) bool) bool {
	return slices.ContainsFunc([]*verdicts.PathResult{s.old, s.new}, func(v *verdicts.PathResult) bool { return v != nil && has(v.Promise) })
}

// countsLevel reports whether a change of a level counts with Options.LevelsOnly.
func (s sides) countsLevel(l verdicts.Level) bool {
	if s.eitherPromiseHas(func(promise verdicts.Level) bool { return promise.Implies(l) }) {
		return true
	}
	// Transactions break ordered lag without diverging. Their kinds of anomaly tell if they diverge.
	return l == verdicts.OrderedLag && (s.new == nil || subjectOf(s.new) != verdicts.OfTransactions)
}

// countsKind reports whether a kind of anomaly that came or went counts with Options.LevelsOnly.
func (s sides) countsKind(k verdicts.Kind) bool {
	if k.OfLog() || k == verdicts.KindTooStale || !slices.Contains(verdicts.Kinds(), k) || s.eitherPromiseHas(k.Breaks) {
		return true
	}
	return k.Divergent() && diverges(s.old) != diverges(s.new)
}

func diverges(v *verdicts.PathResult) bool {
	if v == nil {
		return false
	}
	for kind, n := range v.AnomalyCounts {
		if n > 0 && kind.Divergent() {
			return true
		}
	}
	return false
}

func subjectOf(v *verdicts.PathResult) verdicts.Subject {
	m, _ := checker.ParseModel(v.Model) // an unknown model is taken for one of objects
	return m.Subject()
}
