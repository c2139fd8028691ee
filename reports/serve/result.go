package serve

import (
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/reports"
)

// result is the final answer about a run. A run may keep every promise, and yet fail by a flag or a policy.
type result struct {
	Requirement, Reason string
	// Word is such as PASS, and Colour the fate whose colour it has.
	Word   string
	Colour fate
}

func resultOf(v *checker.Verdict) result {
	final := v.Final
	if final == nil { // earlier releases stored none
		final = new(reports.ByPromises("", v).Final())
	}
	r := result{final.Requirement, strings.TrimSuffix(final.Reason, "."), reports.Result(final.Answer), newFate(true, final.Answer)}
	if final.Answer == checker.Holds && reports.Finding(v) != "" {
		r.Colour = keptWithFinding
	}
	if e := v.Incident; e != nil && e.Divergence.IsTold() && final.Answer == checker.Holds {
		r.Reason = e.Divergence.Summary
	}
	return r
}
