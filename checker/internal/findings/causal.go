package findings

import (
	"context"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/causal"
	"github.com/stalemate-io/stalemate/checker/internal/explain"
	"github.com/stalemate-io/stalemate/checker/internal/prepare"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Package causal decides the levels that ignore real time: sequential, causal and read-atomic
// consistency. This file calls that package, and copies its results into a verdict. There are two
// reasons to call it:
//
//   - The promise, which is the level that the system must keep, is one of these levels
//     (AddCausalLevels).
//   - A stronger level is still undecided. A violation of a weaker level, which package causal
//     calls a Flaw, would refute the stronger level too (AddFlawOfOtherLevel).

// Several functions here take a parameter propagate, which they call after changing Verdict.Levels.
// It fills in the answers that follow: if a level holds, all weaker levels hold, and if a level is
// violated, all stronger levels are violated.

// A CausalCheck decides a level of package causal for one history.
type CausalCheck func(causal.Level, causal.Stop) causal.Result

// AddCausalLevels decides v.Promise, which must be one of the causal levels, and adds the answers to
// v.Levels. decide is called only if the promise does not already follow from the other levels.
//
// reason replaces the verdict's ordinary reason, unless it is "". limited is set if the promise
// stays undecided because the search reached a limit.
func AddCausalLevels(ctx context.Context, c *prepare.Input, v *Path, decide CausalCheck, propagate func()) (reason string, limited bool) {
	promised := causal.Level(slices.Index(causal.Levels, v.Promise))
	// Add the levels that the verdict will show. For the promise Sequential, these are Causal,
	// CausalConvergent and Sequential. A promise that is weaker than Causal is shown alone.
	for _, l := range causal.Levels[min(causal.Causal, promised) : promised+1] {
		v.Levels[l] = verdicts.Undecided
	}
	propagate()
	if v.Levels[v.Promise] != verdicts.Undecided {
		return "", false
	}
	result := RunCausalCheck(ctx, c, promised, decide)
	// Copy the result into v. The check returns the strongest level that it has shown to hold
	// (result.Held). If it found a flaw, result.Flaw.Breaks is the level that the flaw violates. The
	// verdict does not report levels above the promise.
	if held := causal.Levels[min(result.Held, promised)]; v.Levels[held] == verdicts.Undecided {
		v.Levels[held] = verdicts.Holds
	}
	if result.Flaw != nil && result.Flaw.Breaks <= promised {
		reason = addCausalFlaw(c, v, result.Flaw)
	}
	propagate()
	if v.Levels[v.Promise] != verdicts.Undecided {
		return reason, false
	}
	return result.Undecided, !result.IsBug
}

// RunCausalCheck calls decide within the limits of time and memory. A panic becomes an undecided
// result.
func RunCausalCheck(ctx context.Context, c *prepare.Input, asked causal.Level, decide CausalCheck) (result causal.Result) {
	stop := func(memory int64) string { return c.SearchOptions().Exceeded(ctx, memory) }
	if failed := Safely(func() { result = decide(asked, stop) }); failed != "" {
		return causal.Result{Undecided: failed, IsBug: true}
	}
	return result
}

// addCausalFlaw adds a flaw to v as its first anomaly, and marks the level that the flaw breaks as
// violated. It returns the text of the anomaly.
func addCausalFlaw(c *prepare.Input, v *Path, flaw *causal.Flaw) string {
	x := &explain.Explainer{History: c.History, Faults: c.Faults, LostInvocations: c.State.LostInvocations}
	a := x.CausalAnomaly(flaw)
	v.Levels[causal.Levels[flaw.Breaks]] = verdicts.Violated
	v.Anomalies = slices.Insert(v.Anomalies, 0, a)
	v.AnomalyCounts[a.Kind]++
	v.MayHide = true // the check reports only one flaw, so there may be others
	return a.Text
}

// AddFlawOfOtherLevel adds a flaw that was found by checking a level other than the promise. flaw
// may be nil. If the flaw refutes the promise, the flaw becomes the first anomaly, and its text is
// returned as the verdict's reason. Otherwise the flaw becomes the last anomaly, and reason is "".
func AddFlawOfOtherLevel(c *prepare.Input, v *Path, flaw *causal.Flaw, propagate func()) (reason string) {
	if flaw == nil {
		return ""
	}
	before := v.Levels[v.Promise]
	text := addCausalFlaw(c, v, flaw)
	propagate()
	if v.Levels[v.Promise] != before {
		return text
	}
	// Move the flaw to the end, since the other anomalies say more about the promise.
	v.Anomalies = append(v.Anomalies[1:], v.Anomalies[0])
	return ""
}
