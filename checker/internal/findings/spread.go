package findings

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// maxShares is how many keys a verdict lists.
const maxShares = 32

// SpreadOf summarizes values, which it sorts: the 50th and 99th percentile by nearest rank,
// and the largest.
func SpreadOf(values []float64) verdicts.Spread {
	if len(values) == 0 {
		return verdicts.Spread{}
	}
	slices.Sort(values)
	rank := func(percent int) float64 { return values[max((len(values)*percent+99)/100, 1)-1] }
	return verdicts.Spread{P50: rank(50), P99: rank(99), Max: values[len(values)-1]}
}

// Summary returns the spreads of lag and of versions behind for some stale reads.
func Summary(stale []order.StaleRead) (lag, behind verdicts.Spread) {
	lags := make([]float64, 0, len(stale))
	versions := make([]float64, 0, len(stale))
	for i := range stale {
		if stale[i].Lag >= 0 {
			lags = append(lags, words.MS(stale[i].Lag))
		}
		versions = append(versions, float64(stale[i].Behind))
	}
	return SpreadOf(lags), SpreadOf(versions)
}

// MeasureStaleness fills in how stale the reads were.
func (v *Path) MeasureStaleness(stale []order.StaleRead) {
	v.Stale = stale
	v.StaleReads = len(stale)
	v.StalenessMS, v.VersionsBehind = Summary(stale)
	v.Untimed += xslices.Count(stale, isUntimed)
}

// shares divides stale reads among groups.
func shares(v *order.View, stale []order.StaleRead, groups int, group func(*histories.Operation) int, name func(int) string) []verdicts.Share {
	reads := make([]int, groups)
	split := make([][]order.StaleRead, groups)
	for _, op := range v.Operations {
		if model.ReturnedRead(v.History, op) {
			reads[group(op)]++
		}
	}
	counts := make([]int, groups)
	for i := range stale {
		counts[group(&v.History.Operations[stale[i].Op])]++
	}
	all := make([]order.StaleRead, len(stale))
	for g, count := range counts {
		split[g] = all[:0:count]
		all = all[count:]
	}
	for i := range stale {
		g := group(&v.History.Operations[stale[i].Op])
		split[g] = append(split[g], stale[i])
	}
	var out []verdicts.Share
	for g := range groups {
		if reads[g] == 0 {
			continue
		}
		if out == nil {
			out = make([]verdicts.Share, 0, groups-g)
		}
		s := verdicts.Share{Name: name(g), Reads: reads[g], StaleReads: len(split[g])}
		s.StalenessMS, s.VersionsBehind = Summary(split[g])
		out = append(out, s)
	}
	return out
}

// ByNode returns each node's share, in order of name; nothing if the history names no
// nodes.
func ByNode(v *order.View, stale []order.StaleRead) []verdicts.Share {
	h := v.History
	if len(h.Nodes) < 2 {
		return nil
	}
	out := shares(v, stale, len(h.Nodes),
		func(op *histories.Operation) int { return int(op.Node) },
		func(n int) string { return h.Nodes[n] })
	slices.SortFunc(out, func(a, b verdicts.Share) int { return cmp.Compare(a.Name, b.Name) })
	return out
}

// ByKey returns the shares of the keys with stale reads, worst first.
func ByKey(v *order.View, stale []order.StaleRead) []verdicts.Share {
	h := v.History
	if len(h.Keys) < 2 || len(stale) == 0 {
		return nil
	}
	out := shares(v, stale, len(h.Keys),
		func(op *histories.Operation) int { return int(op.Key) },
		func(k int) string { return h.KeyLabel(h.Keys[k]) })
	out = slices.DeleteFunc(out, func(s verdicts.Share) bool { return s.StaleReads == 0 })
	slices.SortStableFunc(out, func(a, b verdicts.Share) int { return cmp.Compare(b.StalenessMS.Max, a.StalenessMS.Max) })
	return out[:min(len(out), maxShares)]
}
