package checker

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/objects"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// Verdict.Reason explains a verdict in one sentence. This file builds that sentence, for one read path
// of each model, and for several paths.

// reasonOf returns the reason for v, which has its class and its answer. f has the findings that v was made from.
func (v *draft) reasonOf(f *findings.Path, d *catalog.Descriptor) string {
	switch {
	case d.Subject == verdicts.OfObjects:
		return v.objectSentence(f, d.Object.Register)
	case d.Subject == verdicts.OfTransactions:
		return isolationSentence(v, f.WhyUndecided)
	case d.Subject == verdicts.OfMessages && len(v.WeakestBroken) > 0, v.Class == ClassDivergent:
		return brokenLevelSentence(v)
	}
	return cmp.Or(f.WhyUndecided, f.Summary)
}

// reasonOfPaths returns the reason for a verdict over several paths. names has the sorted names of
// all paths. decisive names the worst path, which determines the class of the verdict, such as
// linearizable or divergent. The result is the reason of that path. Another path's reason is added
// if the result would otherwise omit a violation, or not say why the whole is undecided.
func (v *draft) reasonOfPaths(names []string, decisive string) string {
	differs := func(name string) bool { return v.paths[name].Reason != v.paths[decisive].Reason }
	if v.Class == ClassLinearizable && !slices.ContainsFunc(names, differs) {
		// The reason is true of all paths, so it need not name one.
		return v.paths[decisive].Reason
	}
	reasonOf := func(name string) string { return "path " + name + ": " + v.paths[name].Reason }
	reason := reasonOf(decisive)
	// If the worst path is undecided but another is known not to be linearizable, say that first.
	violated := func(name string) bool { return v.paths[name].Levels[Linearizable] == Violated }
	if i := slices.IndexFunc(names, violated); i >= 0 && v.Class == ClassUndecided && !violated(decisive) {
		reason = reasonOf(names[i]) + "; " + reason
	}
	undecided := func(name string) bool { return v.paths[name].Kept == Undecided }
	// Kept says whether the promised level holds. If that is undecided for the whole but not for
	// the worst path, add the reason of a path for which it is undecided.
	if v.Kept == Undecided && !undecided(decisive) {
		reason += "; " + reasonOf(names[slices.IndexFunc(names, undecided)])
	}
	return reason
}

// undecidedClassSuffix ends the reason for a violation of linearizability that is neither shown to be lag nor
// divergence, if the promised level is not broken.
const undecidedClassSuffix = "; whether that is lag or divergence is not decided"

// objectSentence explains the verdict on single objects in one sentence.
func (v *draft) objectSentence(f *findings.Path, isRegister bool) string {
	switch v.Class {
	case ClassLinearizable:
		if !isRegister || v.Reads == 0 {
			return "one order of all operations agrees with real time and with what each returned"
		}
		return "every read saw the newest acknowledged write"
	case ClassOrderedLag:
		return lagSentence(v)
	case ClassDivergent:
		reason := "no single order explains what was observed"
		if why := v.divergence(f); why != model.ViolationOrder {
			reason += ": " + why
		}
		return reason
	case ClassUndecided, ClassOneLeader, ClassTwoLeaders:
	}
	reason := cmp.Or(f.WhyUndecided, "what was observed does not decide it")
	// Registers that are not linearizable may either lag or diverge.
	if isRegister && v.Levels[Linearizable] == Violated && v.Levels[OrderedLag] == Undecided {
		told := cmp.Or(describeWorstStaleEpisode(v), objects.NoOrderInRealTime)
		if v.Kept == Undecided { // the promise depends on it, and not on the node that lagged most
			if len(v.Episodes) > 1 && v.Episodes[0].Kind == verdicts.EpisodeLag {
				told = words.Were(v.StaleReads, "read") + " stale"
			}
			return told + undecidedClassSuffix + ": " + reason
		}
		v.Warn(verdicts.CodeOpenClass, reason)
		if v.Kept == Holds {
			return told + undecidedClassSuffix
		}
		return told
	}
	if v.Levels[OrderedLag] == Holds {
		return "one order explains all reads, and whether it is linearizable too is not decided: " + reason
	}
	return reason
}

// lagSentence describes how stale the reads were.
func lagSentence(v *draft) string {
	lag := ""
	if v.StalenessMS.Max > 0 {
		bound := " by at most"
		if v.LowerBounds {
			bound = ", the worst by at least"
		}
		lag = fmt.Sprintf("%s %s and %s", bound, words.Milliseconds(int64(v.StalenessMS.Max*1e6)), english.Count(int(v.VersionsBehind.Max), "version"))
	}
	if v.StaleReads == 0 {
		return "not linearizable, but one order explains all reads"
	}
	return fmt.Sprintf("%d of %s stale%s, but one order explains all reads", v.StaleReads, english.Count(v.Reads, "read"), lag)
}

// divergence describes the anomaly that a divergent verdict rests on.
func (v *draft) divergence(f *findings.Path) string {
	for _, a := range v.Anomalies {
		if a.Kind.Divergent() {
			title := a.Kind.Title()
			return fmt.Sprintf("%s%s (%s)", strings.ToLower(title[:1]), title[1:], a.Kind)
		}
	}
	return cmp.Or(f.Violation, "a weaker level is broken")
}

// describeWorstStaleEpisode returns a clause about the worst episode whose own node served stale
// reads, which excludes EpisodeRolledBack. The clause also counts the stale reads of all other
// episodes. It is "" if there is no such episode.
func describeWorstStaleEpisode(v *draft) string {
	i := slices.IndexFunc(v.Episodes, func(e Episode) bool { return e.StaleReads > 0 && e.Kind != verdicts.EpisodeRolledBack })
	if i < 0 {
		return ""
	}
	e := &v.Episodes[i]
	text := words.Node(e.Node)
	if e.DeposedLeader {
		text += ", a deposed leader,"
	} else if e.Open != nil {
		text += ", which may have been a deposed leader,"
	}
	text += " served " + english.Count(e.StaleReads, "stale read") + " " + e.When() + e.Age()
	if more := v.StaleReads - e.StaleReads; more > 0 {
		text += fmt.Sprintf(", and other episodes have %d more", more)
	}
	return text
}

// isolationSentence explains the verdict in one sentence. The broken level comes first.
func isolationSentence(v *draft, undecided string) string {
	if v.Class == ClassLinearizable {
		return "one order of all transactions agrees with real time and with what each read"
	}
	if len(v.Anomalies) == 0 || len(v.WeakestBroken) == 0 {
		return undecided
	}
	broken := slices.Clone(v.WeakestBroken)
	slices.SortStableFunc(broken, func(a, b Level) int { return cmp.Compare(strength(a), strength(b)) })
	if v.Class == ClassOrderedLag && strength(broken[0]) > 1 {
		return lagSentence(v) // isolation levels are broken only by real time
	}
	n := slices.IndexFunc(v.Anomalies, func(a Anomaly) bool { return a.Kind.Breaks(broken[0]) })
	kind := v.Anomalies[max(n, 0)].Kind
	level, title := broken[0], kind.Title()
	if level == RepeatableRead {
		level = Serializable // both are broken, and what databases call repeatable read is weaker
	}
	return fmt.Sprintf("%s is broken: %s%s (%s)", level, strings.ToLower(title[:1]), title[1:], kind)
}

// strength ranks first the isolation levels that are most informative: any cycle breaks
// repeatable read, and the strong forms also keep the order of clients or real time.
func strength(l Level) int {
	switch {
	case !slices.Contains(verdicts.IsolationLevels(), l):
		return 3
	case l != StrictSerializable && l.Implies(verdicts.StrongSessionReadUncommitted):
		return 2
	case l == RepeatableRead:
		return 1
	}
	return 0
}

// brokenLevelSentence names the anomaly that breaks the promise, or else the most serious one.
func brokenLevelSentence(v *draft) string {
	n := slices.IndexFunc(v.Anomalies, func(a Anomaly) bool { return a.Kind.Breaks(v.Promise) })
	kind := v.Anomalies[max(n, 0)].Kind
	title, times := kind.Title(), ""
	if n := v.AnomalyCounts[kind]; n > 1 {
		times = fmt.Sprintf(", %d times", n)
	}
	text := fmt.Sprintf("%s%s (%s%s)", strings.ToLower(title[:1]), title[1:], kind, times)
	if n < 0 { // it breaks none
		text = fmt.Sprintf("%s is broken: %s", v.WeakestBroken[0], text)
	}
	return text
}
