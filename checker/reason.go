package checker

import "slices"

// Verdict.Reason explains a verdict in one sentence. This file builds that sentence for a verdict
// over several read paths, and has phrases that several reasons share.

// reasonOfPaths returns the reason for a verdict over several paths. names has the sorted names of
// all paths. decisive names the worst path, which determines the class of the verdict, such as
// linearizable or divergent. The result is the reason of that path. Another path's reason is added
// if the result would otherwise omit a violation, or not say why the whole is undecided.
func (v *Verdict) reasonOfPaths(names []string, decisive string) string {
	differs := func(name string) bool { return v.Paths[name].Reason != v.Paths[decisive].Reason }
	if v.Verdict == ClassLinearizable && !slices.ContainsFunc(names, differs) {
		// The reason is true of all paths, so it need not name one.
		return v.Paths[decisive].Reason
	}
	reasonOf := func(name string) string { return "path " + name + ": " + v.Paths[name].Reason }
	reason := reasonOf(decisive)
	// If the worst path is undecided but another is known not to be linearizable, say that first.
	violated := func(name string) bool { return v.Paths[name].Levels[Linearizable] == Violated }
	if i := slices.IndexFunc(names, violated); i >= 0 && v.Verdict == ClassUndecided && !violated(decisive) {
		reason = reasonOf(names[i]) + "; " + reason
	}
	undecided := func(name string) bool { return v.Paths[name].Kept == Undecided }
	// Kept says whether the promised level holds. If that is undecided for the whole but not for
	// the worst path, add the reason of a path for which it is undecided.
	if v.Kept == Undecided && !undecided(decisive) {
		reason += "; " + reasonOf(names[slices.IndexFunc(names, undecided)])
	}
	return reason
}

// noOrderInRealTime begins the reason for a violation of linearizability that could not be
// classified as lag or divergence, unless stale reads show the violation.
const noOrderInRealTime = "no order of the operations agrees with real time"

// undecidedClassSuffix ends the reason for such a violation if the promised level is not broken.
const undecidedClassSuffix = "; whether that is lag or divergence is not decided"
