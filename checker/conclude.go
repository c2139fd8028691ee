package checker

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This is the only file of the checker that sets the class and the answer of a result. All other files collect
// evidence, so no new check can turn a failure into a pass by mistake.
//
// Suppose that a system promises linearizability, and that some of its reads were stale but in order.
// The result then has these parts:
//
//	Levels    the answer for each consistency level: linearizable is violated, ordered lag holds
//	Class     one word for what the system did: ordered lag
//	Kept      the answer to whether the promised level held: violated
//	Reason    a sentence that explains the answer
//
// The file has four parts, in the order in which a check needs them:
//
//  1. conclude derives these fields for one read path, which is a way to read, such as a local or a quorum read.
//  2. concludePaths combines the verdicts of several read paths.
//  3. Some histories need a special conclusion: an election, a history without real time, and a history with the
//     system's own log of committed writes.
//  4. concludeLagLimits combines the levels of each path with what only the whole history shows, such as a node that
//     will never catch up. It never improves Kept.
//
// Doubts, such as a run that did not finish, are recorded beside these parts. Package policy compares both with what the
// user requires.

// Part 1: one read path.

// conclude returns the verdict that follows from the findings on one read path of a model.
func conclude(f *findings.Path, d *catalog.Descriptor) *draft {
	v := draftOf(f, d.Name)
	if f.HasNoClients {
		withholdClientLevels(v.Levels)
	}
	v.concludeLevels()
	keptLimit := v.judgeStalenessLimit(f)
	v.Kept = verdicts.Worse(v.Kept, keptLimit)
	v.Reason = cmp.Or(f.GivenReason, v.reasonOf(f, d))
	if f.HitSearchLimit {
		v.UndecidedCode = verdicts.CodeSearchLimit
	}
	// If the user accepts some anomalies, the levels still count them, but the answer does not.
	if f.IgnoringAllowed != nil {
		v.Kept = verdicts.Worse(f.IgnoringAllowed.Promise, keptLimit)
		v.Reason = cmp.Or(f.IgnoringAllowed.Reason, v.Reason)
	}
	if f.HasNoClients {
		v.concludeWithoutClients()
	}
	return v
}

// concludeLevels derives from v.Levels the class, the answer, the strongest levels that hold and the weakest that are
// broken.
func (v *draft) concludeLevels() {
	v.SummarizeLevels()
	v.Class = classOf(v.Levels)
	v.Kept = v.Levels[v.Promise]
}

// classOf returns the class that follows from the levels. Histories of messages have no level
// Linearizable, so their best class is ordered lag.
func classOf(answers map[Level]Answer) Class {
	linearizable, hasLevel := answers[Linearizable]
	switch {
	case linearizable == Holds:
		return ClassLinearizable
	case answers[OrderedLag] == Holds && (linearizable == Violated || !hasLevel):
		return ClassOrderedLag
	case answers[OrderedLag] == Violated:
		return ClassDivergent
	}
	return ClassUndecided
}

// withholdClientLevels is for a history in which no client has two operations. A level such as read
// your writes cannot fail there, so its answer is changed from Holds to Undecided. ApplyImplications
// then restores each level that follows from a stronger one, such as linearizability.
func withholdClientLevels(answers map[Level]Answer) {
	for l, answer := range answers {
		if answer == Holds && l.NeedsClients() {
			answers[l] = Undecided
		}
	}
	verdicts.ApplyImplications(answers)
}

// concludeWithoutClients handles a history in which no client has two operations. A promise about the
// order within each client cannot be tested then, and the reason says so.
func (v *draft) concludeWithoutClients() {
	if v.Promise.NeedsClients() && v.Levels[v.Promise] == Undecided && v.Kept != Violated {
		v.Kept = Undecided
		v.Reason = fmt.Sprintf("%s is about the order within each client, but %s; %s", v.Promise, noClientsText, recordClientsAdvice)
		v.UndecidedCode = verdicts.CodeNoClients
	}
}

const (
	noClientsText       = "the history names no clients, or each has only one operation"
	recordClientsAdvice = "record the client of each operation"
)

// unexaminedVerdict returns an undecided verdict for a path that was skipped for the reason why. It
// takes the list of levels from like, the verdict on another path.
func unexaminedVerdict(like *draft, d *catalog.Descriptor, promise verdicts.Level, why string) *draft {
	f := findings.New(promise, "")
	for l := range like.Levels {
		f.Levels[l] = verdicts.Undecided
	}
	f.Levels[promise] = verdicts.Undecided
	f.Levels[verdicts.None] = verdicts.Holds
	f.GivenReason = why
	v := conclude(f, d)
	// The path is undecided even if it promised nothing, since a limit on staleness was not examined either.
	v.Kept = Undecided
	v.UndecidedCode = verdicts.CodeSearchLimit
	return v
}

// concludeUncertain is for a history that keeps its levels only under the more lenient of two possible meanings.
func (v *draft) concludeUncertain(why string) {
	for l := range v.Levels {
		if l != None {
			v.Levels[l] = Undecided
		}
	}
	v.concludeLevels()
	v.Reason = why
}

// Part 2: several read paths.

// concludePaths combines the verdicts in v.paths. v gets the worst class of any path, and the worst
// answer for each level. Its promise holds only if every path keeps its own promise.
func (v *draft) concludePaths() {
	names := slices.Sorted(maps.Keys(v.paths))
	// The class and the answer may come from different paths, since each path has its own promise. Among equally bad
	// paths, the first name wins.
	worstByClass := names[0]
	worstByAnswer := v.paths[names[0]]
	for _, name := range names {
		p := v.paths[name]
		if p.isWorseThan(v.paths[worstByClass]) {
			worstByClass = name
		}
		if p.Kept.Rank() > worstByAnswer.Kept.Rank() {
			worstByAnswer = p
		}
	}
	v.Promise = worstByAnswer.Promise
	v.Kept = worstByAnswer.Kept
	v.UndecidedCode = worstByAnswer.UndecidedCode
	v.Class = v.paths[worstByClass].Class
	v.mergeLevelsOfPaths(names)
	v.Reason = v.reasonOfPaths(names, worstByClass)
	if v.allPaths != nil {
		v.worsenByAllPaths()
	}
	v.SummarizeLevels()
}

// mergeLevelsOfPaths gives each level of v the worst answer that any of the named paths has.
func (v *draft) mergeLevelsOfPaths(names []string) {
	for _, name := range names {
		for l, a := range v.paths[name].Levels {
			v.Levels[l] = verdicts.Worse(a, v.Levels[l])
		}
	}
	// The sequential and causal levels are checked only on the paths that promise them. So the loop
	// above may have copied "holds" from one path, although another path was never checked. Remove such
	// a level, unless every path shows that it holds.
	maps.DeleteFunc(v.Levels, func(l Level, a Answer) bool {
		isUnchecked := func(name string) bool { return !v.paths[name].impliesLevel(l) }
		return l.IsAboutSessions() && a == Holds && slices.ContainsFunc(names, isUnchecked)
	})
}

// worsenByAllPaths makes v at least as bad as v.allPaths, the verdict on the reads of all paths as one history. That
// verdict is usually in v.paths, under the name Together. But if a smaller group of paths has taken that name (see
// checkTogether), it has to be merged separately.
func (v *draft) worsenByAllPaths() {
	all := v.allPaths
	v.Kept = verdicts.Worse(v.Kept, all.Kept)
	v.Levels[Linearizable] = verdicts.Worse(v.Levels[Linearizable], all.Levels[Linearizable])
	v.Levels[OrderedLag] = verdicts.Worse(v.Levels[OrderedLag], all.Levels[OrderedLag])
	if all.Levels[OrderedLag] != Holds && all.Class.Rank() > v.Class.Rank() {
		v.Class = all.Class
		v.Reason = "all paths together: " + all.Reason + "; " + v.Reason
	}
}

// impliesLevel reports whether l follows from a level that holds, even if l itself was not checked.
func (v *draft) impliesLevel(l Level) bool {
	return slices.ContainsFunc(v.StrongestHeld, func(held Level) bool { return held.Implies(l) })
}

// isWorseThan reports whether v has a worse class than another verdict, or lags more.
func (v *draft) isWorseThan(other *draft) bool {
	if v.Class == ClassOrderedLag && other.Class == ClassOrderedLag {
		return v.StalenessMS.Max > other.StalenessMS.Max
	}
	return v.Class.Rank() > other.Class.Rank()
}

// Part 3: elections, histories without real time, and the system's own log.

// concludeElection takes the place of conclude for an election. An election whose leader never
// changed has tested nothing, and so is undecided.
func (v *draft) concludeElection() {
	v.SummarizeLevels()
	v.Kept, v.Reason, _ = v.JudgeLeaders(verdicts.AboutOneLeader, 0 /* limit */)
	if v.Election.Changes == 0 && v.Kept == Holds {
		v.Kept = Undecided
		_, v.Reason, _ = v.JudgeLeaders(verdicts.AboutUntested, 0 /* limit */)
	}
	switch {
	case len(v.Episodes) > 0: // each episode of an election is a period with two leaders
		v.Class = ClassTwoLeaders
	case len(v.Election.Setbacks) > 0: // no order of the grants explains their numbers
		v.Class = ClassDivergent
	case v.Kept == Holds:
		v.Class = ClassOneLeader
	default:
		v.Class = ClassUndecided
	}
}

// concludeWithoutRealTime concludes a verdict on a history that records only responses, and no
// invocations. Such a history does not show which operations overlapped, so it cannot decide a
// promise that needs real time, such as linearizability.
//
// timed is the verdict of the ordinary check, which had to assume a real-time order. Its answer is
// used only for a promise that does not depend on that order. See untimed.go.
func (v *draft) concludeWithoutRealTime(timed *draft) {
	v.Doubts = timed.Doubts
	v.concludeLevels()
	if !v.Promise.NeedsRealTime() {
		v.Kept = timed.Kept
	}
	// Choose the reason. With several read paths, concludePaths derives the whole result from
	// theirs.
	firstViolation := slices.IndexFunc(v.Anomalies, func(a Anomaly) bool { return a.Kind.Breaks(v.Promise) })
	switch {
	case len(v.paths) > 0:
		v.concludePaths()
	case v.Kept == Violated && firstViolation >= 0:
		v.Reason = v.Anomalies[firstViolation].Text
	case v.Kept == Holds && len(v.Anomalies) > 0:
		// The promise holds, but an anomaly is still worth reporting.
		v.Reason = v.Anomalies[0].Text
	case v.Kept == Holds:
		v.Reason = string(v.Promise) + " holds; without invokes, nothing shows whether reads were stale"
	case v.Promise.NeedsRealTime():
		v.Reason = fmt.Sprintf("%s needs real time, and the history has no invokes; require a level such as %s", v.Promise, Causal)
		v.UndecidedCode = histories.CodeNoRealTime
	default:
		// The promise needs no real time, so the answer came from timed. Use its explanation too.
		v.Reason = timed.Reason
		v.UndecidedCode = timed.UndecidedCode
	}
}

// concludeBesidesLost combines two verdicts on a history with lost writes. seen is the verdict on the
// history as the clients saw it. v comes from a second check, which treated the lost writes as
// failed.
//
// The second check may miss violations that the clients saw. So the levels, the class and the answer
// of v are made at least as bad as in seen.
func (v *draft) concludeBesidesLost(seen *draft) {
	// Clone the levels, because the verdict of a single path shares the map.
	v.Levels = maps.Clone(v.Levels)
	for l, a := range seen.Levels {
		if a.Rank() > v.Levels[l].Rank() {
			v.Levels[l] = a
		}
	}
	v.SummarizeLevels()
	if seen.Class.Rank() > v.Class.Rank() {
		v.Class = seen.Class
	}
	v.Kept = verdicts.Worse(v.Kept, seen.Kept)
}

// concludeLog fills in v.WithLog, the result that trusts the system's own log.
//
// A write may time out, so that only the log shows whether it happened. If the log resolved such
// writes, the history has been checked a second time with their outcomes, and v.logged
// has that verdict. The result is copied from v.logged if it is set, and otherwise from v. In both
// cases, the promise is violated if the log contradicts what clients were told (WithLog.AnomalyCounts).
func (v *draft) concludeLog() {
	w := v.WithLog
	trusted := cmp.Or(v.logged, v)
	w.Class = trusted.Class
	w.Reason = trusted.Reason
	w.Kept = trusted.Kept
	if len(w.AnomalyCounts) > 0 {
		w.Kept = Violated
	}
}

// concludeLastLists follows a check in which the final reads of lists stood in for the system's own log. If they lack
// committed appends, it warns that they were used. The loss also violates every level, unless the options restrict the
// check to some paths or allow some anomalies.
func (v *draft) concludeLastLists(o *Options) {
	if v.Lost == nil || v.Lost.Writes == 0 {
		return
	}
	v.Warn(verdicts.CodeLastLists, "the system's own log cannot be read; the final lists of all nodes are used instead")
	if len(o.Paths) == 0 && len(o.Allowed) == 0 {
		v.concludeProvenLoss()
	}
}

// concludeProvenLoss marks every level as violated. It is called if a transaction committed an append
// to a list, and the final reads of that list lack the element. Clients themselves saw this loss, so
// the proof does not depend on the system's own log. No isolation level allows such a loss.
func (v *draft) concludeProvenLoss() {
	for l := range v.Levels {
		if l != None {
			v.Levels[l] = Violated
		}
	}
	v.concludeLevels()
	v.Reason = v.LostText()
	v.ReasonBesidesLoss = ""
}

// withDoubtsInKept is for a program that reads only the field Kept, which must not overlook a doubt.
func withDoubtsInKept(v *Verdict) *Verdict {
	v.Kept = v.Answer()
	return v
}

// Part 4: whether every node catches up.

// concludeLagLimits combines the levels of each path with the limits on it. The result that trusts the system's own log
// gets the same limits.
func (v *draft) concludeLagLimits(limits []lagLimit) {
	if len(limits) == 0 {
		return
	}
	for _, limit := range limits {
		for _, part := range v.partsWithReadsOf(limit.path) {
			part.concludeLagLimit(limit)
		}
	}
	if len(v.paths) > 0 {
		v.Levels = maps.Clone(v.Levels) // the verdict of a single path may share the map
		v.concludePaths()
		if v.Lost != nil {
			v.SetLost(*v.Lost) // puts the lost writes before the new reason
		}
	}
	if v.logged != nil {
		v.logged.concludeLagLimits(limits)
	}
	if v.WithLog != nil {
		v.concludeLog()
	}
}

// partsWithReadsOf returns the drafts that may have the reads of a path.
func (v *draft) partsWithReadsOf(path string) []*draft {
	name := verdicts.PathName(path)
	own := v.paths[name]
	group := v.paths[verdicts.Together]
	switch {
	case len(v.paths) == 0:
		return []*draft{v}
	case own == nil:
		return slices.Collect(maps.Values(v.paths))
	case group != nil && slices.Contains(group.ReadPaths, name):
		return []*draft{own, group}
	}
	return []*draft{own}
}

// concludeLagLimit applies a limit to ordered lag, and to each level that implies it. If ordered lag is already as bad,
// nothing changes, and the earlier reason stays.
func (v *draft) concludeLagLimit(limit lagLimit) {
	atBest := Undecided
	if limit.proof != nil {
		atBest = Violated
	}
	if v.Levels[OrderedLag].Rank() >= atBest.Rank() {
		return
	}
	v.Levels = maps.Clone(v.Levels)
	for l, answer := range v.Levels {
		if l.Implies(OrderedLag) {
			v.Levels[l] = verdicts.Worse(answer, atBest)
		}
	}
	v.SummarizeLevels()
	v.Class = classOf(v.Levels)
	v.Reason = limit.why.Text
	if limit.proof != nil {
		v.Anomalies = slices.Insert(slices.Clip(v.Anomalies), 0, *limit.proof)
		v.AnomalyCounts[limit.proof.Kind]++
	}
	if v.Promise.Implies(OrderedLag) {
		v.Kept = verdicts.Worse(v.Kept, atBest)
		v.UndecidedCode = limit.why.Code
	}
}
