package checker

import (
	"slices"
	"strings"
)

// This file puts reasons together from parts. verdict.json has only the whole reason, so it is also
// the one place that takes them apart again.

// reasonOfPaths returns the reason of a verdict over several paths, given their sorted names and the
// path that determines its class.
func (v *Verdict) reasonOfPaths(names []string, decisive string) string {
	differs := func(name string) bool { return v.Paths[name].Reason != v.Paths[decisive].Reason }
	if v.Verdict == ClassLinearizable && !slices.ContainsFunc(names, differs) {
		return v.Paths[decisive].Reason // it is true of all paths
	}
	of := func(name string) string { return "path " + name + ": " + v.Paths[name].Reason }
	reason := of(decisive)
	// What is proven comes before what is not decided.
	violated := func(name string) bool { return v.Paths[name].Levels[Linearizable] == Violated }
	if i := slices.IndexFunc(names, violated); i >= 0 && v.Verdict == ClassUndecided && !violated(decisive) {
		reason = of(names[i]) + "; " + reason
	}
	undecided := func(name string) bool { return v.Paths[name].Kept == Undecided }
	if v.Kept == Undecided && !undecided(decisive) { // the worst path keeps its promise, and so does not say why
		reason += "; " + of(names[slices.IndexFunc(names, undecided)])
	}
	return reason
}

// afterLoss returns a reason that begins with the count of lost writes.
func afterLoss(lost *Lost, reason string) string { return lost.String() + "; " + reason }

// notLinearizable begins the reason for a violation that has no class, unless stale reads show it.
const notLinearizable = "not linearizable"

// openClass ends the reason for a violation of linearizability that has no class.
const openClass = "; whether that is lag or divergence is not decided"

// ReasonParts takes Reason apart for a report that arranges the parts itself. lost is the count of
// lost writes, if Reason begins with it. found is the rest. If the promise is violated, found says
// what was broken, and leaves out that the class is open. Nor does found begin by saying that
// the history is not linearizable, if the levels say so and the promise is decided.
func (v *Verdict) ReasonParts() (lost, found string) {
	found = strings.TrimSuffix(v.Reason, ".")
	if v.Lost != nil {
		if rest, ok := strings.CutPrefix(found, v.Lost.String()); ok {
			lost = v.Lost.String()
			found = strings.TrimPrefix(rest, "; ")
		}
	}
	if v.Kept == Violated {
		found = strings.TrimSuffix(found, openClass)
	}
	if v.Verdict == ClassUndecided && v.Kept != Undecided && v.Levels[Linearizable] == Violated {
		found = strings.TrimPrefix(found, notLinearizable+"; ")
	}
	return lost, found
}
