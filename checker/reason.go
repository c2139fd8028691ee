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
// of each model, and for several paths. A read path is a way to read, such as a local or a quorum read.
//
// The sentence depends mostly on the verdict's Class, which says what the system did: it was linearizable, it showed
// ordered lag (reads were stale, but one order explains them all), or it was divergent (no single order does). The field
// Kept says whether that is enough for the promised level.

// reasonOf returns the reason for v, which has its class and its answer. f has the findings that v was made from.
// It may also add a warning to v: see lagOrDivergenceSentence.
func (v *draft) reasonOf(f *findings.Path, d *catalog.Descriptor) string {
	// The other sentences are about the strongest level that holds, or about one that is broken. Only objectSentence
	// says what is open, and only if the class is undecided.
	tellsWhatIsOpen := d.Subject == verdicts.OfObjects && v.Class == ClassUndecided
	switch {
	case v.Levels[v.Promise] == Undecided && !tellsWhatIsOpen:
		return openLevelSentence(v, f, d)
	case d.Subject == verdicts.OfObjects:
		return v.objectSentence(f, d.Object.Register)
	case d.Subject == verdicts.OfTransactions:
		return isolationSentence(v, f.WhyUndecided)
	case d.Subject == verdicts.OfMessages && len(v.WeakestBroken) > 0:
		return brokenLevelSentence(v)
	case v.Class == ClassDivergent: // of messages or coordination
		return brokenLevelSentence(v)
	}
	return cmp.Or(f.WhyUndecided, f.Summary)
}

// openLevelSentence says why the promised level is undecided, and what would decide it.
func openLevelSentence(v *draft, f *findings.Path, d *catalog.Descriptor) string {
	why := f.WhyUndecided
	// For objects whose class is known, WhyUndecided is left over from the search for that class.
	switch {
	case d.Subject == verdicts.OfObjects && d.Object.Register:
		why = "the order of some writes is not known; record the version of each write"
	case d.Subject == verdicts.OfObjects:
		why = fmt.Sprintf("the reads of a %s do not show which changes each includes; require %s instead", d.Name, OrderedLag)
	case len(v.WeakestBroken) == 0 && v.Class == ClassUndecided && why != "":
		return why // no level is decided, so there is no need to name this one
	}
	return fmt.Sprintf("%s is not decided%s", v.Promise, words.Prefixed(": ", why))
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
		if why := v.describeDivergence(f); why != model.ViolationOrder { // that text would only repeat the reason
			reason += ": " + why
		}
		return reason
	case ClassUndecided, ClassOneLeader, ClassTwoLeaders: // see below; only an election has the last two
	}
	whyUndecided := cmp.Or(f.WhyUndecided, "what was observed does not decide it")
	if isRegister && v.Levels[Linearizable] == Violated && v.Levels[OrderedLag] == Undecided {
		return v.lagOrDivergenceSentence(whyUndecided)
	}
	if v.Levels[OrderedLag] == Holds {
		return "one order explains all reads, and whether it is linearizable too is not decided: " + whyUndecided
	}
	return whyUndecided
}

// lagOrDivergenceSentence is for registers that are not linearizable, and may either lag or diverge. If that leaves the
// promise undecided, the sentence ends with whyUndecided. Otherwise whyUndecided is added to v as a warning.
func (v *draft) lagOrDivergenceSentence(whyUndecided string) string {
	violation := cmp.Or(describeWorstStaleEpisode(v), objects.NoOrderInRealTime)
	if v.Kept == Undecided {
		// The promise depends on the open question, and not on the node that lagged most. So only count the reads.
		if len(v.Episodes) > 1 && v.Episodes[0].Kind == verdicts.EpisodeLag {
			violation = words.Were(v.StaleReads, "read") + " stale"
		}
		return violation + undecidedClassSuffix + ": " + whyUndecided
	}
	v.Warn(verdicts.CodeOpenClass, whyUndecided)
	if v.Kept == Holds {
		return violation + undecidedClassSuffix
	}
	return violation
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

// describeDivergence names the anomaly that a divergent verdict rests on.
func (v *draft) describeDivergence(f *findings.Path) string {
	for _, a := range v.Anomalies {
		if a.Kind.Divergent() {
			return fmt.Sprintf("%s (%s)", titleInSentence(a.Kind), a.Kind)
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
	text := e.Subject()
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

// isolationSentence explains the verdict on transactions in one sentence. It names the most informative of the weakest
// broken levels, and then an anomaly that breaks it.
func isolationSentence(v *draft, whyUndecided string) string {
	if v.Class == ClassLinearizable {
		return "one order of all transactions agrees with real time and with what each read"
	}
	if len(v.Anomalies) == 0 || len(v.WeakestBroken) == 0 {
		return whyUndecided
	}
	level := slices.MinFunc(v.WeakestBroken, func(a, b Level) int { return cmp.Compare(rankInReason(a), rankInReason(b)) })
	if v.Class == ClassOrderedLag && rankInReason(level) >= rankStrongForm {
		// No plain isolation level is among the weakest broken ones, so the lag says more than the name of a level.
		return lagSentence(v)
	}
	kind, _ := v.kindThatBreaks(level)
	if level == RepeatableRead {
		// Serializability is broken too. Name that, because many databases mean something weaker by "repeatable read".
		level = Serializable
	}
	return fmt.Sprintf("%s is broken: %s (%s)", level, titleInSentence(kind), kind)
}

// The ranks of broken levels. A reason names the level with the lowest rank, which says most about the anomaly.
const (
	rankPlainIsolation = iota
	rankRepeatableRead // any cycle of dependencies breaks it, so it says little about the anomaly
	rankStrongForm     // an isolation level that also keeps the order of clients or real time
	rankNoIsolation    // any level that is not an isolation level
)

// rankInReason returns one of the ranks above. Strict serializability does not count as a strong form.
func rankInReason(l Level) int {
	switch {
	case !slices.Contains(verdicts.IsolationLevels(), l):
		return rankNoIsolation
	case l != StrictSerializable && l.Implies(verdicts.StrongSessionReadUncommitted):
		return rankStrongForm
	case l == RepeatableRead:
		return rankRepeatableRead
	}
	return rankPlainIsolation
}

// brokenLevelSentence names the anomaly that breaks the promise. If none does, it names a broken level and the most
// serious anomaly.
func brokenLevelSentence(v *draft) string {
	kind, breaksPromise := v.kindThatBreaks(v.Promise)
	times := ""
	if count := v.AnomalyCounts[kind]; count > 1 {
		times = fmt.Sprintf(", %d times", count)
	}
	text := fmt.Sprintf("%s (%s%s)", titleInSentence(kind), kind, times)
	if !breaksPromise {
		text = fmt.Sprintf("%s is broken: %s", v.WeakestBroken[0], text)
	}
	return text
}

// kindThatBreaks returns the kind of the first anomaly that breaks a level. If none does, it returns the kind of the
// first anomaly, and false. v must have an anomaly.
func (v *draft) kindThatBreaks(l Level) (kind Kind, found bool) {
	for _, a := range v.Anomalies {
		if a.Kind.Breaks(l) {
			return a.Kind, true
		}
	}
	return v.Anomalies[0].Kind, false
}

// titleInSentence returns the title of a kind of anomaly, with its first letter in lower case.
func titleInSentence(kind Kind) string {
	title := kind.Title()
	return strings.ToLower(title[:1]) + title[1:]
}
