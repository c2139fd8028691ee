package policy

import (
	"cmp"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
)

// Early reports knew nothing of policies. They only looked at two fields of a verdict: Promise, the
// consistency level that the system claims, and Kept, the answer to whether it kept that level. This
// file lets such reports show the result of a policy too.
//
// Suppose that a system promises ordered lag and keeps it, but the policy requires linearizability.
// The result of the policy is a Ruling, with one Finding for each requirement, and here that finding
// is violated. Applied then returns a verdict whose Promise is linearizable, and whose Kept is
// violated.
//
// A verdict may contain a further verdict for each read path (a way to read from the system), and
// these are rewritten in the same way.

// Applied returns a copy of v that looks as if the system had promised what the policy requires. It
// is for reports that only compare a verdict's promises with its results. Without a policy it
// returns v itself.
//
// Deprecated: Give the verdict and the ruling to the reports, as in reports.Judged, or use
// [Ruling.Final].
func (r *Ruling) Applied(v *checker.Verdict) *checker.Verdict {
	if r == nil || r.Policy == "" {
		return v
	}
	// A policy may also limit the length of outages. Exceeding that limit breaks no consistency
	// level, so it must not change Kept. WithoutAdded drops the requirements that come on top of the
	// promises, including this limit. Apply the rest, and report the limit in a field of its own.
	if limit := r.OutageLimit(); limit != nil {
		applied := r.WithoutAdded().Applied(v)
		applied.OutageLimit = limit
		return applied
	}
	applied := *v
	applied.Kept = r.Answer
	applied.Holds = r.Answer // Holds is the deprecated name for Kept
	if v.WithLog != nil {
		// The result that also uses the system's own log gets the same treatment.
		withLog := *v.WithLog
		withLog.Kept = r.Answer
		withLog.Holds = r.Answer
		if withLog.Judgement != nil {
			withLog.Judgement = r.Applied(withLog.Judgement)
		}
		applied.WithLog = &withLog
	}
	byPath := r.verdictsByPath(v)
	for _, p := range byPath {
		p.Holds = p.Kept
	}
	// If the reads have no paths, the only verdict has the empty name, and belongs at the top level.
	if only := byPath[""]; only != nil && len(byPath) == 1 {
		applied.Promise, applied.Verdict, applied.Reason, applied.Levels = only.Promise, only.Verdict, only.Reason, only.Levels
		applied.StrongestHeld, applied.WeakestBroken = only.StrongestHeld, only.WeakestBroken
		applied.Anomalies, applied.AnomalyCounts, applied.Doubts = only.Anomalies, only.AnomalyCounts, only.Doubts
	} else {
		applied.Paths = byPath
	}
	adoptDecidingPaths(&applied, v.Verdict)
	// A path on which no read succeeded has no verdict, so its reason must come from the finding.
	if f := r.Deciding(v); f != nil && f.About == checker.AboutReads {
		applied.Reason = f.Why
		applied.Doubts = []checker.Note{{Code: checker.CodePromiseUntested, Text: f.Why}}
		if applied.Verdict != checker.ClassDivergent { // a divergence stays proven
			applied.Verdict = checker.ClassUndecided
		}
	}
	return &applied
}

// verdictsByPath builds a verdict for each read path from the path's worst finding about a
// consistency level. Promise becomes the required level. Kept becomes f.Counts(), which is the
// finding's answer, or Holds if the policy excuses the violation.
//
// Other findings, such as a limit on staleness, have no Level. They can only make Kept worse, and
// only for a path that already has a verdict.
func (r *Ruling) verdictsByPath(v *checker.Verdict) map[string]*checker.Verdict {
	byPath := map[string]*checker.Verdict{}
	for i := range r.Findings {
		f := &r.Findings[i]
		current := byPath[f.Path]
		isWorse := current != nil && Worse(f.Counts(), current.Kept)
		if f.Level != "" && (current == nil || isWorse) {
			replacement := *cmp.Or(f.Verdict, of(v, f.Path), v) // the most specific verdict that exists
			replacement.Promise = f.Level
			replacement.Kept = f.Counts()
			replacement.Reason = f.Why
			byPath[f.Path] = &replacement
		} else if isWorse {
			current.Kept = f.Counts()
		}
	}
	return byPath
}

// adoptDecidingPaths makes the class (the field Verdict) and the reason of applied fit its new
// answer. It takes them from the deciding paths, which are the paths that did not pass and have the
// same answer as applied. originalClass is the class before the policy was applied.
func adoptDecidingPaths(applied *checker.Verdict, originalClass checker.Class) {
	for _, name := range slices.Sorted(maps.Keys(applied.Paths)) {
		p := applied.Paths[name]
		if p.Kept != applied.Kept || p.Kept == checker.Holds {
			continue
		}
		// Take the path's class only if that cannot be an improvement: the path has the worst class,
		// or applied has the best.
		if p.Verdict == checker.ClassDivergent || applied.Verdict == checker.ClassLinearizable {
			applied.Verdict = p.Verdict
		}
		// The original reason still fits a violation whose class has not changed. Otherwise use the
		// path's reason.
		if p.Kept == checker.Undecided || applied.Verdict != originalClass {
			applied.Reason = "path " + name + ": " + p.Reason
			applied.Doubts = p.Doubts
		}
	}
}
