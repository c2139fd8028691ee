package policy

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file applies allowances. An Allowance accepts one kind of anomaly, for example a known
// bug. A Finding is one requirement with its answer. A violated finding is
// excused, and so counts as met, only if every kind of anomaly that caused the violation is
// allowed.
//
// The methods belong to judge, which holds the state while Policy.Rule collects the findings. An
// allowance may be limited to one read path (a way to read from the system), so most methods take
// readPaths: the paths whose allowances apply. Findings about a level need more care, which allow_level.go takes.

// applyAllowances sets f.Excused if f is violated and all its kinds of anomalies are allowed, on
// f's own path or on one of readPaths.
func (j *judge) applyAllowances(f *Finding, readPaths ...string) {
	if f.Answer == verdicts.Violated {
		f.Excused = j.allowanceReasons(f.Kinds, append(slices.Clip(readPaths), f.Path))
	}
}

// allowanceReasons returns the reasons for allowing the kinds, or "" unless all of them
// are allowed. It adds a note to the ruling for each expired allowance.
func (j *judge) allowanceReasons(kinds []verdicts.Kind, readPaths []string) string {
	var reasons []string
	allowedCount := 0
	for _, kind := range kinds {
		switch a := j.findAllowance(kind, readPaths); {
		case a == nil: // this kind is not allowed
		case a.Expired(j.Now):
			j.note(fmt.Sprintf("%s: %s was allowed until %s (%s), and no longer is", j.policy.location(a.Line), kind, a.Expires.Format(time.DateOnly), a.Reason))
		default:
			allowedCount++
			reasons = xslices.AppendNew(reasons, a.excuse())
		}
	}
	if allowedCount < len(kinds) {
		return ""
	}
	return strings.Join(reasons, "; ")
}

// findAllowance returns the allowance for a kind of anomaly that expires last, or nil if there is
// none. The result may already have expired.
func (j *judge) findAllowance(kind verdicts.Kind, readPaths []string) (latest *Allowance) {
	for i := range j.allowances {
		a := &j.allowances[i]
		covers := func(path string) bool { return a.Covers(kind, j.System, path) }
		if slices.ContainsFunc(readPaths, covers) && (latest == nil || a.outlasts(*latest)) {
			latest = a
		}
	}
	return latest
}

// allowedKinds lists the kinds that are allowed today.
func (j *judge) allowedKinds(readPaths []string) []verdicts.Kind {
	return slices.DeleteFunc(verdicts.Kinds(), func(k verdicts.Kind) bool {
		a := j.findAllowance(k, readPaths)
		return a == nil || a.Expired(j.Now)
	})
}
