package hunt

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/hunt/lab"
	"github.com/stalemate-io/stalemate/internal/systems"
)

const (
	maxClients = 24
	minTimeout = 30 * time.Millisecond
	// maxSpoiltTrials is after how many trials without a result a flag is given up, if none with it had one.
	maxSpoiltTrials = 2
)

// writeOnce is a load that overwrites little in the usual length of a trial. More keys would take
// longer to create and to read at the end than the faults take.
var writeOnce = []Flag{{Name: "write-once", Value: "true"}, {Name: "keys", Value: "300"}, {Name: "rate", Value: "80"}}

// chooseLoad draws the load for whatever the system's own choices, the user and an experiment file
// leave open. Few keys make clients meet, and many keep a loss from being overwritten. Many clients
// or a short timeout leave a deposed leader with a long tail of writes that were never committed.
// A low rate leaves room for more trials side by side. But a trial that explores keeps the full rate, since it would
// otherwise wait long for a snapshot or a new segment.
func (h *Hunt) chooseLoad(rng *rand.Rand, x lab.Experiment, chosen []systems.Choice, explores bool) (flags []Flag) {
	open := func(f Flag) bool {
		return x.Open(f.Name) && (f.Name != "rate" || !explores) && !h.isSetByUser(f) && (h.useful[f.String()] > 0 || h.spoilt[f.String()] < maxSpoiltTrials) &&
			!slices.ContainsFunc(chosen, func(c systems.Choice) bool { return c.Setting == f.Name }) &&
			!slices.ContainsFunc(flags, func(g Flag) bool { return g.Name == f.Name })
	}
	if x.Choices == nil && rng.IntN(5) == 0 && writesRegisters(x) && !slices.ContainsFunc(writeOnce, func(f Flag) bool { return !open(f) }) {
		flags = slices.Clone(writeOnce)
	}
	failover := h.pace.expectedFailover(x.System.Describe().Usual)
	clients := func(times int) string { return fmt.Sprint(max(x.Clients, min(times*x.Clients, maxClients))) }
	choices := []systems.Choice{
		systems.OneOf("keys", "", "30", "100", "100"),
		systems.OneOf("clients", "", clients(3), clients(8)),
		systems.OneOf("rate", "", fmt.Sprint(x.Rate/4)),
		systems.OneOf("op-timeout", "", max(minTimeout, (failover/8).Round(timeStep)).String(), failover.String()),
	}
	if x.Choices != nil {
		choices = x.Choices(failover, writesRegisters(x))
	}
	for _, c := range choices {
		if f := (Flag{Name: c.Setting, Value: pickRandom(rng, c.Values)}); f.Value != "" && open(f) {
			flags = append(flags, f)
		}
	}
	return flags
}

// writesRegisters reports whether the workload of an experiment writes to registers.
func writesRegisters(x lab.Experiment) bool {
	m, _ := checker.ParseModel(workloadOf(x).Model)
	return m.IsRegister()
}
