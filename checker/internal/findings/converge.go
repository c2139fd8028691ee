package findings

import (
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/order"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// ConvergenceAfterFaults measures the time for every healed fault, in a history with times.
func ConvergenceAfterFaults(h *histories.History, faults []recorded.Fault, stale []order.StaleRead) []verdicts.Convergence {
	var out []verdicts.Convergence
	reads := xslices.ConvertAll(stale, func(s order.StaleRead) int32 { return s.Op })
	slices.Sort(reads) // operations are in order of invocation
	for k := range faults {
		f := &faults[k]
		if f.Stop == histories.Open || f.To == histories.UnknownTime {
			continue
		}
		until := recorded.NextFaultStart(faults, f.Stop)
		c := verdicts.Convergence{Fault: f.String(), HealedMS: words.MS(f.To)}
		first := sort.Search(len(reads), func(i int) bool { return h.Operations[reads[i]].Invoked > f.Stop })
		for _, read := range reads[first:] {
			op := &h.Operations[read]
			if op.Invoked >= until {
				break
			}
			if op.Call != histories.UnknownTime {
				c.ConvergedMS = max(c.ConvergedMS, words.MS(op.Call-f.To))
			}
		}
		out = append(out, c)
	}
	return out
}
