package policy

import (
	"cmp"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
)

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
	if limit := r.OutageLimit(); limit != nil { // an outage breaks no promise of a path
		whole := r.WithoutAdded().Applied(v)
		whole.OutageLimit = limit
		return whole
	}
	whole := *v
	whole.Kept = r.Answer
	if v.WithLog != nil {
		log := *v.WithLog
		log.Kept = r.Answer
		if log.Judgement != nil {
			log.Judgement = r.Applied(log.Judgement)
		}
		log.Holds = log.Kept
		whole.WithLog = &log
	}
	// Build a verdict for each read path from its worst finding. Promise becomes the required
	// level, and Kept the answer to it.
	paths := map[string]*checker.Verdict{}
	for i := range r.Findings {
		f := &r.Findings[i]
		pathVerdict := paths[f.Path]
		if f.Level != "" && (pathVerdict == nil || Worse(f.Counts(), pathVerdict.Kept)) {
			found := *cmp.Or(f.Verdict, of(v, f.Path), v)
			found.Promise, found.Kept, found.Reason = f.Level, f.Counts(), f.Why
			paths[f.Path] = &found
		} else if pathVerdict != nil && Worse(f.Counts(), pathVerdict.Kept) {
			pathVerdict.Kept = f.Counts()
		}
	}
	if only := paths[""]; only != nil && len(paths) == 1 {
		whole.Promise, whole.Verdict, whole.Reason, whole.Levels = only.Promise, only.Verdict, only.Reason, only.Levels
		whole.StrongestHeld, whole.WeakestBroken = only.StrongestHeld, only.WeakestBroken
		whole.Anomalies, whole.AnomalyCounts, whole.Doubts = only.Anomalies, only.AnomalyCounts, only.Doubts
	} else {
		whole.Paths = paths
	}
	// Take the overall class and reason from the paths that decided the answer.
	for _, name := range slices.Sorted(maps.Keys(whole.Paths)) {
		if p := whole.Paths[name]; p.Kept == r.Answer && p.Kept != checker.Holds {
			if p.Verdict == checker.ClassDivergent || whole.Verdict == checker.ClassLinearizable {
				whole.Verdict = p.Verdict
			}
			if p.Kept == checker.Undecided || whole.Verdict != v.Verdict {
				whole.Reason, whole.Doubts = "path "+name+": "+p.Reason, p.Doubts
			}
		}
	}
	for _, p := range paths {
		p.Holds = p.Kept // Holds is the deprecated name for Kept
	}
	if f := r.Deciding(v); f != nil && f.About == checker.AboutReads { // no read on its path succeeded, so the path has no verdict
		whole.Reason = f.Why
		whole.Doubts = []checker.Note{{Code: checker.CodePromiseUntested, Text: f.Why}}
		if whole.Verdict != checker.ClassDivergent { // a divergence stays proven
			whole.Verdict = checker.ClassUndecided
		}
	}
	whole.Holds = whole.Kept
	return &whole
}
