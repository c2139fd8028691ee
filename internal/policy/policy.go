package policy

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// File is the name of the policy file that is used if it exists in the working directory.
const File = "stalemate.yaml"

// Every means all systems, or all read paths that have no entry of their own.
const Every = "*"

// MaxRetries is the maximum for how often a run may be retried.
const MaxRetries = 10

// Policy is the content of a policy file.
type Policy struct {
	// Name is the name of the file, as it was given.
	Name string
	// Require holds the requirements, by system and read path.
	Require map[string]map[string]Requirement
	// MaxOutage limits the length of every outage, by system.
	MaxOutage map[string]OutageLimit
	// MaxOverlap limits the overlap of every failover, by system.
	MaxOverlap map[string]Limit
	// ByWork is as in Flags.
	ByWork bool
	// FailOn lists what fails a history besides the requirements.
	FailOn []Condition
	// Allow lists the known anomalies.
	Allow []Allowance
	// Retries is how often a run is retried if its system failed: did not start, never
	// answered. A violation is never retried.
	Retries int
	// StrictInput refuses recorded histories that leave anything to be guessed, as --strict-input does.
	StrictInput bool
}

// Requirement is what is required of the reads over one path.
type Requirement struct {
	// Level is the level that must hold; empty if only staleness is limited.
	Level verdicts.Level
	// MaxStaleness limits the staleness of every read and P99Staleness that of 99 in 100
	// stale ones; zero means no limit.
	MaxStaleness, P99Staleness time.Duration
	// Line of the file.
	Line int
}

// found returns the kinds in counts that are wanted, the most serious first.
func found(counts map[verdicts.Kind]int, wanted func(verdicts.Kind) bool) []verdicts.Kind {
	return slices.DeleteFunc(verdicts.Kinds(), func(k verdicts.Kind) bool { return counts[k] == 0 || !wanted(k) })
}

// Breaking lists the kinds of anomalies in a verdict that may have caused a violation of
// a level. If in doubt it includes a kind: a violation is excused only if all kinds
// present are allowed.
func Breaking(l verdicts.Level, v *verdicts.PathResult) []verdicts.Kind {
	return found(v.AnomalyCounts, func(k verdicts.Kind) bool { return k.Breaks(l) })
}
