package findings

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/internal/words"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// maxShares is how many keys a verdict lists.
const maxShares = 32

// Spread summarizes a distribution, by nearest rank.
type Spread struct{ P50, P99, Max float64 }

// Share describes the stale reads of one node or key.
type Share struct {
	Name                        string
	Reads, StaleReads           int
	StalenessMS, VersionsBehind Spread
}

// Elements counts what became of the elements of sets, as checker.Elements defines it.
type Elements struct {
	Attempted, Stable, Lost, NeverRead, Stale int
	StableMS                                  Spread
}

// SpreadOf summarizes values, which it sorts: the 50th and 99th percentile by nearest rank,
// and the largest.
func SpreadOf(values []float64) Spread {
	if len(values) == 0 {
		return Spread{}
	}
	slices.Sort(values)
	rank := func(percent int) float64 { return values[max((len(values)*percent+99)/100, 1)-1] }
	return Spread{rank(50), rank(99), values[len(values)-1]}
}

// Summary returns the spreads of lag and of versions behind for some stale reads.
func Summary(stale []order.StaleRead) (lag, behind Spread) {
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
func shares(v *order.View, stale []order.StaleRead, groups int, group func(*histories.Operation) int, name func(int) string) []Share {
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
	var out []Share
	for g := range groups {
		if reads[g] == 0 {
			continue
		}
		if out == nil {
			out = make([]Share, 0, groups-g)
		}
		s := Share{Name: name(g), Reads: reads[g], StaleReads: len(split[g])}
		s.StalenessMS, s.VersionsBehind = Summary(split[g])
		out = append(out, s)
	}
	return out
}

// ByNode returns each node's share, in order of name; nothing if the history names no
// nodes.
func ByNode(v *order.View, stale []order.StaleRead) []Share {
	h := v.History
	if len(h.Nodes) < 2 {
		return nil
	}
	out := shares(v, stale, len(h.Nodes),
		func(op *histories.Operation) int { return int(op.Node) },
		func(n int) string { return h.Nodes[n] })
	slices.SortFunc(out, func(a, b Share) int { return cmp.Compare(a.Name, b.Name) })
	return out
}

// ByKey returns the shares of the keys with stale reads, worst first.
func ByKey(v *order.View, stale []order.StaleRead) []Share {
	h := v.History
	if len(h.Keys) < 2 || len(stale) == 0 {
		return nil
	}
	out := shares(v, stale, len(h.Keys),
		func(op *histories.Operation) int { return int(op.Key) },
		func(k int) string { return h.KeyLabel(h.Keys[k]) })
	out = slices.DeleteFunc(out, func(s Share) bool { return s.StaleReads == 0 })
	slices.SortStableFunc(out, func(a, b Share) int { return cmp.Compare(b.StalenessMS.Max, a.StalenessMS.Max) })
	return out[:min(len(out), maxShares)]
}
