package findings

import (
	"cmp"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/explain"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// BoundStaleness records the bounds on staleness, and the limit of the options. certain has reads that are stale in every
// order. If hasOrder is set, inOrder has all reads that are stale in one possible order.
func (v *Path) BoundStaleness(c *prepare.Input, certain, inOrder []order.StaleRead, hasOrder bool) {
	if !c.Allows(verdicts.KindTooStale) {
		v.MaxStaleness = c.Options.MaxStaleness
	}
	v.Bounds = verdicts.StalenessBounds{AtLeast: longestLag(certain)}
	if hasOrder && !slices.ContainsFunc(inOrder, isUntimed) {
		v.Bounds.AtMost = longestLag(inOrder)
		v.Bounds.HasAtMost = true
	}
}

func isUntimed(s order.StaleRead) bool { return s.Lag < 0 }

func longestLag(stale []order.StaleRead) (longest time.Duration) {
	for i := range stale {
		longest = max(longest, time.Duration(stale[i].Lag))
	}
	return longest
}

// AddTooStale adds the anomalies for the reads that were staler than the limit of the options.
func (v *Path) AddTooStale(c *prepare.Input, x *explain.Explainer, stale []order.StaleRead) {
	if limit := c.Options.MaxStaleness.Nanoseconds(); limit > 0 {
		v.AddStale(x, verdicts.KindTooStale, slices.DeleteFunc(slices.Clone(stale), func(s order.StaleRead) bool { return s.Lag <= limit }))
	}
}

// AddStale counts stale reads as anomalies of a kind, and describes the worst read of the worst nodes.
func (v *Path) AddStale(x *explain.Explainer, kind verdicts.Kind, stale []order.StaleRead) {
	if len(stale) == 0 {
		return
	}
	v.AnomalyCounts[kind] = len(stale)
	worst := worstByNode(x.History, stale)
	for i := range min(len(worst), explain.MaxAnomalies) {
		v.Anomalies = append(v.Anomalies, x.StaleRead(&worst[i], kind))
	}
}

// worstByNode returns the read of each node that lagged most, the worst first.
func worstByNode(h *histories.History, stale []order.StaleRead) []order.StaleRead {
	worst := make(map[int32]order.StaleRead)
	for _, s := range stale {
		id := int32(h.Operations[s.Op].Node)
		if w, ok := worst[id]; !ok || s.Lag > w.Lag || (s.Lag == w.Lag && s.Behind > w.Behind) {
			worst[id] = s
		}
	}
	out := xslices.ValuesByKey(worst)
	slices.SortStableFunc(out, func(a, b order.StaleRead) int { return cmp.Compare(b.Lag, a.Lag) })
	return out
}
