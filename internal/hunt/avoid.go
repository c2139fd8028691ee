package hunt

import (
	"maps"
	"math/rand/v2"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/nemesis"
)

// A frequent bug hides a rare one: a crash ends its trial, and lost writes explain all other anomalies.
// So once a finding repeats, half of the trials avoid faults of the sort that came just before it.

// sortOf returns what a fault has in common with other faults that are likely to show the same bug. Every
// fault that restarts a node shows a bug in its start, whatever else it does.
func sortOf(f nemesis.Fault) string {
	switch t := f.Traits(); {
	case t.Any(histories.CutsPower):
		return powerLosses
	case t.Any(histories.Kills), f.Family() == nemesis.Disks:
		return restarts
	case f.Family() == nemesis.Own:
		return f.Name()
	}
	return string(f.Family())
}

const (
	restarts    = "restarts"
	powerLosses = "power losses"
)

// blameLastFaults counts the sorts of the last faults before a finding that was seen before.
func (h *Hunt) blameLastFaults(f *Finding) {
	x, err := h.prepareExperiment(f.Trial.Flags)
	if err != nil || f.Known {
		return
	}
	last := Trial{Faults: f.Suspects[max(0, len(f.Suspects)-lastFaults):]}
	steps, _ := nemesis.ParseSteps([]byte(last.scheduleText()), "", settingsOf(x)) // they were played
	for _, step := range steps {
		h.blamed.add(counts{sortOf(step.Fault()): 1})
	}
}

// avoidBlamedSort leaves out one sort of faults, unless there are no others. The more often a sort was blamed,
// the more likely it is that one.
func (d *scheduleGenerator) avoidBlamedSort(blamed counts) {
	sort := drawByCount(d.rng, blamed)
	rest := filterFaults(d.possible, func(f nemesis.Fault) bool {
		return sortOf(f) != sort && (sort != restarts || sortOf(f) != powerLosses)
	})
	if len(rest) > 0 {
		d.possible = rest
	}
}

func drawByCount(rng *rand.Rand, c counts) (chosen string) {
	sum := 0
	for _, name := range slices.Sorted(maps.Keys(c)) {
		sum += c[name]
		if rng.IntN(sum) < c[name] {
			chosen = name
		}
	}
	return chosen
}
