package judge

import (
	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/runs"
)

// Release f523b8e kept no requirements in run.json. Its verdicts list what became of each, though not the
// allowances of a policy. That is enough to report the stored answer, but not to work it out again.

// requiredFlagsOfOldVerdict returns what flags required according to a stored answer, or nil if they required nothing.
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
