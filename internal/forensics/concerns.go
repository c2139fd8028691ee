package forensics

import (
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Most findings that are no divergence occur in healthy clusters too, such as a broker that was behind for a while, or
// a crashed leader that dropped its last records. This file names those that keep the logs from passing.

// Concern says why a finding prevents a pass although it is no divergence.
type Concern string

// The concerns.
const (
	// LastingLag: a broker's own lines show that it had been deposed for 45 s when they end.
	LastingLag Concern = "lasting-lag"
	// SuspectedLastingLag: a node was behind, and nothing shows that it caught up in time. The lines that would show it may
	// have been left out.
	SuspectedLastingLag Concern = "suspected-lasting-lag"
	// PossibleLoss: records may be gone that producers took for written. Logs do not say which writes were acknowledged.
	PossibleLoss Concern = "possible-loss"
)

// Concerns lists all concerns, the most serious first.
func Concerns() []Concern { return []Concern{LastingLag, PossibleLoss, SuspectedLastingLag} }

// MaxLag is how long a node may have been behind or deposed when its lines end.
const MaxLag = 45 * time.Second

// Answer returns the answer for logs with a concern that nobody has allowed.
func (c Concern) Answer() verdicts.Answer {
	if c == LastingLag {
		return verdicts.Violated
	}
	return verdicts.Undecided
}

// FirstWith returns the first finding with a concern, or nil.
func (r *Report) FirstWith(c Concern) *Finding {
	i := slices.IndexFunc(r.Findings, func(f Finding) bool { return f.Concern == c })
	if i < 0 {
		return nil
	}
	return &r.Findings[i]
}

// DefaultAnswer returns the answer if no flag or policy requires or allows anything.
func (r *Report) DefaultAnswer() verdicts.Answer {
	if r.Verdict == Divergent {
		return verdicts.Violated
	}
	for _, c := range Concerns() {
		if r.FirstWith(c) != nil {
			return c.Answer()
		}
	}
	if r.Verdict == Undecided {
		return verdicts.Undecided
	}
	return verdicts.Holds
}

// withConcernsFirst moves the first finding with each concern to the front. A report keeps only MaxFindings of a kind,
// and must not lose a concern that way.
func withConcernsFirst(findings []Finding) []Finding {
	var first []Finding
	for _, c := range Concerns() {
		if i := slices.IndexFunc(findings, func(f Finding) bool { return f.Concern == c }); i >= 0 {
			first = append(first, findings[i])
			findings = slices.Delete(findings, i, i+1)
		}
	}
	return slices.Insert(findings, 0, first...)
}

// concernOfLag returns the concern for a node that had been behind for some time when its lines end.
func concernOfLag(lasted time.Duration) Concern {
	if lasted < MaxLag {
		return ""
	}
	return SuspectedLastingLag
}
