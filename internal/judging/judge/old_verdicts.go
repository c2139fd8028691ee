package judge

import (
	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/runs"
)

// This file supports runs that were stored by release f523b8e. Today a run's requirements, such as
// --fail-on stale-leader, are saved in its run.json, so that a later check applies them again. That
// release did not save them. Its verdict.json does list each requirement with its result, but not
// the anomalies that a policy allowed. That is enough to report the stored answer, but not to
// compute it again.

// requiredFlagsOfOldVerdict reconstructs the values of --fail-on and --max-overlap from the list of
// requirements in such a verdict. It returns nil if the run had neither flag.
func requiredFlagsOfOldVerdict(final *checker.Final) *runs.Required {
	var required runs.Required
	for _, r := range final.Requirements {
		switch r.From {
		case "--fail-on":
			required.FailOn = append(required.FailOn, string(r.About))
		case "--max-overlap":
			required.MaxOverlap = r.Limit
		}
	}
	if required.FailOn == nil && required.MaxOverlap == 0 {
		return nil
	}
	return &required
}
