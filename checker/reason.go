package checker

import "slices"

// This file puts reasons together from parts.

// reasonOfPaths returns the reason of a verdict over several paths, given their sorted names and the
// path that determines its class.
func (v *Verdict) reasonOfPaths(names []string, decisive string) string {
	differs := func(name string) bool { return v.Paths[name].Reason != v.Paths[decisive].Reason }
	if v.Verdict == ClassLinearizable && !slices.ContainsFunc(names, differs) {
		return v.Paths[decisive].Reason // it is true of all paths
	}
	reasonOf := func(name string) string { return "path " + name + ": " + v.Paths[name].Reason }
	reason := reasonOf(decisive)
	// What is proven comes before what is not decided.
	violated := func(name string) bool { return v.Paths[name].Levels[Linearizable] == Violated }
	if i := slices.IndexFunc(names, violated); i >= 0 && v.Verdict == ClassUndecided && !violated(decisive) {
		reason = reasonOf(names[i]) + "; " + reason
	}
	undecided := func(name string) bool { return v.Paths[name].Kept == Undecided }
	if v.Kept == Undecided && !undecided(decisive) { // the worst path keeps its promise, and so does not say why
		reason += "; " + reasonOf(names[slices.IndexFunc(names, undecided)])
	}
	return reason
}

// noOrderInRealTime begins the reason for a violation that has no class, unless stale reads show it.
const noOrderInRealTime = "no order of the operations agrees with real time"

// undecidedClassSuffix ends the reason for a violation of linearizability that has no class, if the promise is not broken.
const undecidedClassSuffix = "; whether that is lag or divergence is not decided"
