package experiment

import (
	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/runs"
	"github.com/stalemate-io/stalemate/workloads"
)

// A check knows that a write failed, but not why. So a run counts the failures that are harmless, and
// keeps their numbers in run.json.

func keepHarmless(run *runs.Run, c workloads.Counts) error {
	info := run.Info
	info.Harmless = runs.Harmless{Accepted: int(c.Accepted), Needless: int(c.Needless), Conflicts: int(c.Conflicts)}
	return run.SetInfo(info)
}

// addHarmless adds those numbers to the writes of a run, unless its history has fewer failures.
func addHarmless(writes *checker.Outcomes, info *runs.Info) {
	h := info.Harmless
	if min(h.Accepted, h.Needless, h.Conflicts) < 0 || h.Accepted+h.Needless+h.Conflicts > writes.Failed {
		return
	}
	writes.Failed -= h.Accepted
	writes.Accepted = h.Accepted
	writes.Needless = h.Needless
	writes.Conflicts = h.Conflicts
}
