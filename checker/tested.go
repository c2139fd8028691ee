package checker

import (
	"cmp"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/outage"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// NewTested returns what a history put to the test. The model may be zero. It matters for user-defined functions, and for
// Leadership, where a read at a broker does not count as a read at the leader, even if that broker is the controller.
func NewTested(h *histories.History, m Model) *verdicts.Tested {
	d := cmp.Or(catalog.DescriptorOf(m), catalog.Unspecified)
	writes, reads := outage.AvailabilityOf(h, d.RolesIn(h))
	faults := recorded.Faults(h)
	// The timeline says who led when. No check is under way, so it is built with an empty cache.
	timeline := prepare.State{}.TimelineOf(WithInferredTerms(h, Options{Model: m}), d, &Options{})
	t := &verdicts.Tested{Writes: writes.Outcomes, Reads: reads.Outcomes, Faults: []verdicts.TestedFault{}, Stalled: writes.TimeAfterLastSuccess(faults)}
	t.LeaderChanges = timeline.Failovers.Changes()
	t.ReachByPath = timeline.Failovers.ReachByPath()
	t.LedKeys = timeline.Scopes.LedKeys()
	for i := range faults {
		f := &faults[i]
		t.Faults = append(t.Faults, verdicts.TestedFault{
			Fault:               faultOf(&f.FaultSpan),
			HealingMS:           words.MS(f.Healing),
			Traits:              f.Traits,
			TookEffect:          f.NoEffect == "",
			Why:                 f.NoEffect,
			Leaked:              f.Leaked,
			Disks:               f.Disks,
			AimedAtLeader:       f.Deposes,
			LeaderChanged:       timeline.Terms.ChangedBetween(f.Start, recorded.NextFaultStart(faults, f.Stop)),
			WritesUnavailableMS: words.MS(writes.LongestWithoutSuccess(f)),
			ReadsUnavailableMS:  words.MS(reads.LongestWithoutSuccess(f)),
		})
	}
	return t
}
