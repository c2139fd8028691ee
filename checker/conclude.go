package checker

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/catalog"
	"github.com/stalemate-io/stalemate/checker/internal/findings"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This is the only file that sets the result of a verdict. All other files collect evidence, so no
// new check can turn a failure into a pass by mistake.
//
// Suppose that a system promises linearizability, and that some of its reads were stale but in order.
// The result then has these parts:
//
//	Levels    the answer for each consistency level: linearizable is violated, ordered lag holds
//	Verdict   the class, which describes what the system did: ordered lag
//	Kept      the answer to whether the promised level held: violated
//	Reason    a sentence that explains the answer
//	Doubts    why the answer is undecided; here there are none
//
// The function conclude derives these parts for one read path, which is a way to read, such as a
// local or a quorum read. Further steps follow if they apply:
//
//	concludePaths    combines the verdicts of several read paths
//	concludeLoss     adds the acknowledged writes that are lost
//	limitOrderedLag  adds what only the whole history shows: a node that will never catch up, or may not
//	concludeLog      adds a second result, which trusts the system's own log of committed writes
//	Doubt            turns a pass into undecided, for example because the run did not finish
//
// None of these steps improves Kept. Package policy finally compares the verdict with what the user
// requires.

// conclude returns the verdict that follows from the findings on one read path of a model.
func conclude(f *findings.Path, d *catalog.Descriptor) *Verdict {
	v := unfinishedVerdict(f, d.Name)
	if f.HasNoClients {
		withholdClientLevels(v.Levels)
	}
	v.concludeLevels()
	keptLimit := v.judgeStalenessLimit(f)
	v.Kept = verdicts.Worse(v.Kept, keptLimit)
	v.Reason = cmp.Or(f.Reason, v.reasonOf(f, d))
	if f.HitSearchLimit {
		v.setDoubtIfUndecided(CodeSearchLimit)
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

// unexaminedVerdict returns an undecided verdict for a path that was skipped for the reason why. It
// takes the list of levels from like, the verdict on another path.
func unexaminedVerdict(like *Verdict, d *catalog.Descriptor, promise verdicts.Level, why string) *Verdict {
	f := findings.New(promise, "")
	for l := range like.Levels {
		f.Levels[l] = verdicts.Undecided
	}
	f.Levels[promise] = verdicts.Undecided
	f.Levels[verdicts.None] = verdicts.Holds
	f.Reason = why
	v := conclude(f, d)
	// The path is undecided even if it promised nothing, since a limit on staleness was not examined either.
	v.Kept = Undecided
	v.setDoubtIfUndecided(CodeSearchLimit)
	return v
}

// concludeElection takes the place of conclude for an election. An election whose leader never
// changed has tested nothing, and so is undecided.
func (v *Verdict) concludeElection() {
	v.StrongestHeld, v.WeakestBroken = edges(v.Levels)
	v.Kept, v.Reason, _ = v.JudgeLeaders(AboutOneLeader, 0 /* limit */)
	if v.Election.Changes == 0 && v.Kept == Holds {
		v.Kept = Undecided
		_, v.Reason, _ = v.JudgeLeaders(AboutUntested, 0 /* limit */)
	}
	switch {
	case len(v.Episodes) > 0: // each episode of an election is a period with two leaders
		v.Verdict = ClassTwoLeaders
	case v.Kept == Holds:
		v.Verdict = ClassOneLeader
	default:
		v.Verdict = ClassUndecided
	}
	v.setDoubtIfUndecided(CodeNotDecided)
	v.setHolds()
}

// concludeWithoutClients handles a history in which no client has two operations. A promise about the
// order within each client cannot be tested then, and the reason says so.
func (v *Verdict) concludeWithoutClients() {
	if v.Promise.NeedsClients() && v.Levels[v.Promise] == Undecided && v.Kept != Violated {
		v.Kept = Undecided
		v.Reason = fmt.Sprintf("%s is about the order within each client, but %s; %s", v.Promise, noClientsText, recordClientsAdvice)
		v.setDoubtIfUndecided(CodeNoClients)
	}
}

// concludeLevels derives the class and the answer from v.Levels. It also sums up the levels with
// edges, which returns the strongest levels that hold and the weakest that are broken.
func (v *Verdict) concludeLevels() {
	v.StrongestHeld, v.WeakestBroken = edges(v.Levels)
	v.Verdict = classOf(v.Levels)
	v.Kept = v.Levels[v.Promise]
}

// concludeUnclassified makes the class undecided. Unclassify calls it if a file can be interpreted
// in several ways, of which one shows lag and another divergence. why becomes part of the reason.
func (v *Verdict) concludeUnclassified(why string) {
	v.StrongestHeld, v.WeakestBroken = edges(v.Levels)
	v.Verdict = ClassUndecided
	v.Reason = "reads were stale, but it is not known whether that is lag or divergence. " + why
	if v.Lost != nil {
		v.concludeLoss(*v.Lost)
	}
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

// concludePaths combines the verdicts in v.Paths. v gets the worst class of any path, and the worst
// answer for each level. Its promise holds only if every path keeps its own promise.
func (v *Verdict) concludePaths() {
	names := slices.Sorted(maps.Keys(v.Paths))
	worstPath := names[0]
	v.Promise = v.Paths[worstPath].Promise
	v.Kept = v.Paths[worstPath].Kept
	for _, name := range names {
		p := v.Paths[name]
		if p.isWorseThan(v.Paths[worstPath]) {
			worstPath = name
		}
		if p.Kept.Rank() > v.Kept.Rank() {
			v.Promise = p.Promise
			v.Kept = p.Kept
		}
		for l, a := range p.Levels {
			v.Levels[l] = verdicts.Worse(a, v.Levels[l])
		}
	}
	// The sequential and causal levels are checked only on the paths that promise them. So the loop
	// above may have copied "holds" from one path, although another path was never checked. Remove such
	// a level, unless every path shows that it holds.
	maps.DeleteFunc(v.Levels, func(l Level, a Answer) bool {
		isUnchecked := func(name string) bool { return !v.Paths[name].impliesLevel(l) }
		return l.IsAboutSessions() && a == Holds && slices.ContainsFunc(names, isUnchecked)
	})
	v.Verdict = v.Paths[worstPath].Verdict
	v.Reason = v.reasonOfPaths(names, worstPath)
	// A smaller group of paths that breaks its promise takes the name Together, and must not hide what all paths show.
	if all := v.allPaths; all != nil {
		v.Kept = verdicts.Worse(v.Kept, all.Kept)
		v.Levels[Linearizable] = verdicts.Worse(v.Levels[Linearizable], all.Levels[Linearizable])
		v.Levels[OrderedLag] = verdicts.Worse(v.Levels[OrderedLag], all.Levels[OrderedLag])
		if all.Levels[OrderedLag] != Holds && all.Verdict.Rank() > v.Verdict.Rank() {
			v.Verdict = all.Verdict
			v.Reason = "all paths together: " + all.Reason + "; " + v.Reason
		}
	}
	v.StrongestHeld, v.WeakestBroken = edges(v.Levels)
}

// impliesLevel reports whether l follows from a level that holds, even if l itself was not checked.
func (v *Verdict) impliesLevel(l Level) bool {
	return slices.ContainsFunc(v.StrongestHeld, func(held Level) bool { return held.Implies(l) })
}

// isWorseThan reports whether v has a worse class than another verdict, or lags more.
func (v *Verdict) isWorseThan(other *Verdict) bool {
	if v.Verdict == ClassOrderedLag && other.Verdict == ClassOrderedLag {
		return v.StalenessMS.Max > other.StalenessMS.Max
	}
	return v.Verdict.Rank() > other.Verdict.Rank()
}

// concludeBesidesLost combines two verdicts on a history with lost writes. seen is the verdict on the
// history as the clients saw it. v comes from a second check, which treated the lost writes as
// failed.
//
// The second check may miss violations that the clients saw. So the levels, the class and the answer
// of v are made at least as bad as in seen.
func (v *Verdict) concludeBesidesLost(seen *Verdict) {
	// Clone the levels, because the verdict of a single path shares the map.
	v.Levels = maps.Clone(v.Levels)
	for l, a := range seen.Levels {
		if a.Rank() > v.Levels[l].Rank() {
			v.Levels[l] = a
		}
	}
	v.StrongestHeld, v.WeakestBroken = edges(v.Levels)
	if seen.Verdict.Rank() > v.Verdict.Rank() {
		v.Verdict = seen.Verdict
	}
	v.Kept = verdicts.Worse(v.Kept, seen.Kept)
}

// concludeWithoutRealTime concludes a verdict on a history that records only responses, and no
// invocations. Such a history does not show which operations overlapped, so it cannot decide a
// promise that needs real time, such as linearizability.
//
// timed is the verdict of the ordinary check, which had to assume a real-time order. Its answer is
// used only for a promise that does not depend on that order. See untimed.go.
func (v *Verdict) concludeWithoutRealTime(timed *Verdict) {
	v.concludeLevels()
	if !v.Promise.NeedsRealTime() {
		v.Kept = timed.Kept
	}
	// Choose the reason. With several read paths, concludePaths derives the whole result from
	// theirs.
	firstViolation := slices.IndexFunc(v.Anomalies, func(a Anomaly) bool { return a.Kind.Breaks(v.Promise) })
	switch {
	case len(v.Paths) > 0:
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
		v.setDoubtIfUndecided(histories.CodeNoRealTime)
	default:
		// The promise needs no real time, so the answer came from timed. Use its explanation too.
		v.Reason = timed.Reason
		v.Doubts = timed.Doubts
	}
}

// concludeLoss records how many writes are lost. If any are, the reason begins with that.
func (v *Verdict) concludeLoss(lost Lost) {
	v.Lost = &lost
	if lost.Writes > 0 {
		v.ReasonBesidesLoss = v.Reason
		v.Reason = v.LostText() + "; " + v.Reason
	}
}

// limitOrderedLag lowers ordered lag, and each level that implies it, for the reads of one path. With a
// proof the levels are violated, and otherwise undecided. why becomes the reason.
func (v *Verdict) limitOrderedLag(path string, why Note, proof *Anomaly) {
	if own := v.Paths[verdicts.PathName(path)]; own != nil {
		own.limitOrderedLag(path, why, proof)
		if all := v.Paths[Together]; all != nil && slices.Contains(all.ReadPaths, verdicts.PathName(path)) {
			all.limitOrderedLag(path, why, proof)
		}
		v.Levels = maps.Clone(v.Levels) // the verdict of a single path may share the map
		v.concludePaths()
		if v.Lost != nil {
			v.concludeLoss(*v.Lost)
		}
		v.alignDoubts()
	} else {
		v.limitOwnOrderedLag(why, proof)
	}
	if v.WithLog != nil {
		if v.WithLog.Judgement != nil {
			v.WithLog.Judgement.limitOrderedLag(path, why, proof)
		}
		v.concludeLog()
	}
}

func (v *Verdict) limitOwnOrderedLag(why Note, proof *Anomaly) {
	limit := Undecided
	if proof != nil {
		limit = Violated
	}
	if v.Levels[OrderedLag].Rank() >= limit.Rank() {
		return
	}
	v.Levels = maps.Clone(v.Levels)
	for l, answer := range v.Levels {
		if l.Implies(OrderedLag) {
			v.Levels[l] = verdicts.Worse(answer, limit)
		}
	}
	v.StrongestHeld, v.WeakestBroken = edges(v.Levels)
	v.Verdict = classOf(v.Levels)
	v.Reason = why.Text
	if proof != nil {
		v.Anomalies = slices.Insert(slices.Clip(v.Anomalies), 0, *proof)
		v.AnomalyCounts[proof.Kind]++
	}
	if v.Promise.Implies(OrderedLag) {
		v.Kept = verdicts.Worse(v.Kept, limit)
		v.Doubts = nil
		v.setDoubtIfUndecided(why.Code)
	}
}

// withholdPromise turns a promise that holds into undecided, and leaves the levels as they are.
func (v *Verdict) withholdPromise(why Note) {
	if v.Kept == Holds {
		v.Kept = Undecided
		v.Reason = why.Text
		v.Doubts = []Note{why}
	}
	if v.WithLog != nil && v.WithLog.Kept == Holds {
		v.WithLog.Kept = Undecided
	}
}

// concludeLastLists follows a check in which the final lists stood in for the system's own log.
func (v *Verdict) concludeLastLists(o *Options) {
	if v.Lost == nil || v.Lost.Writes == 0 {
		return
	}
	v.Warn(CodeLastLists, "the system's own log cannot be read; the final lists of all nodes are used instead")
	if len(o.Paths)+len(o.Allowed) == 0 {
		v.concludeProvenLoss()
	}
}

// concludeProvenLoss marks every level as violated. It is called if a transaction committed an append
// to a list, and the final reads of that list lack the element. Clients themselves saw this loss, so
// the proof does not depend on the system's own log. No isolation level allows such a loss.
func (v *Verdict) concludeProvenLoss() {
	for l := range v.Levels {
		if l != None {
			v.Levels[l] = Violated
		}
	}
	v.concludeLevels()
	v.Reason = v.LostText()
	v.ReasonBesidesLoss = ""
	v.alignDoubts()
	v.setHolds()
}

// concludeLog fills in v.WithLog, the result that trusts the system's own log.
//
// A write may time out, so that only the log shows whether it happened. If the log resolved such
// writes, the history has been checked a second time with their outcomes, and the field Judgement
// has that verdict. The result is copied from Judgement if it is set, and otherwise from v. In both
// cases, the promise is violated if the log contradicts what clients were told (AnomalyCounts).
func (v *Verdict) concludeLog() {
	w := v.WithLog
	trusted := cmp.Or(w.Judgement, v)
	w.Verdict = trusted.Verdict
	w.Reason = trusted.Reason
	w.Kept = trusted.Kept
	if len(w.AnomalyCounts) > 0 {
		w.Kept = Violated
	}
}

// CompletedByLog returns the verdict on the history in which the system's own log has resolved
// unknown outcomes. It returns v itself if there is no log, or if the log resolved nothing.
func (v *Verdict) CompletedByLog() *Verdict {
	if v.WithLog != nil && v.WithLog.Judgement != nil {
		return v.WithLog.Judgement
	}
	return v
}

// Answer reports whether the promise held, considering everything that is known. A violation counts
// whether it was found with or without the system's own log. A promise that is undecided without
// the log may be decided with it. If v has an OutageLimit, the worse of the two answers is
// returned.
func (v *Verdict) Answer() Answer {
	if v.OutageLimit == nil {
		return v.PromiseAnswer()
	}
	return verdicts.Worse(v.PromiseAnswer(), v.OutageLimit.Kept)
}

// PromiseAnswer is like Answer, but ignores OutageLimit.
func (v *Verdict) PromiseAnswer() Answer {
	switch {
	case v.WithLog == nil || v.Kept == Violated:
		return v.Kept
	case v.WithLog.Kept == Violated || v.Kept == Undecided:
		return v.WithLog.Kept
	}
	return v.Kept
}

// LimitOutages compares the outages of v with a limit on their length. The result holds only if the
// history shows that no outage was longer, and is undecided if one may have been. LimitOutages does
// not change v.
func (v *Verdict) LimitOutages(limit time.Duration) *OutageLimit {
	l := &OutageLimit{Limit: limit, Kept: Undecided}
	limitMS := float64(limit) / float64(time.Millisecond)
	var listed Outage
	if len(v.Outages) > 0 {
		listed = slices.MaxFunc(v.Outages, func(a, b Outage) int { return cmp.Compare(a.LengthMS, b.LengthMS) })
	}
	verification, _ := v.Verification(AboutOutages)
	// longest.MS is the length that the history proves, and longest.MostMS the greatest length that
	// it leaves possible.
	switch longest := v.LongestOutage; {
	case longest == nil:
		l.Reason = "outages were not measured, which needs a time for every operation"
	case longest.MS > limitMS:
		l.Kept = Violated
		l.Reason = "no write, or no read, succeeded for " + verdicts.OutageLength(longest.MS)
		if v.Election != nil {
			l.Reason = (&Outage{Of: Leading, LengthMS: longest.MS}).Summary()
		}
		if listed.LengthMS >= longest.MS {
			l.Reason = fmt.Sprintf("%s, from %s on", listed.Summary(), timetext.Time(timetext.FromMS(*listed.FromMS)))
		}
	case longest.MostMS > limitMS && v.Election != nil:
		l.Reason = "one may have lasted " + verdicts.OutageLength(longest.MostMS) + ", since the instances did not show their roles all the time"
	case listed.LengthMS > limitMS:
		l.Reason = listed.Summary() + ", which exceeds the limit by less than the error of the clocks"
	case longest.MostMS > limitMS:
		l.Reason = "one may have lasted " + verdicts.OutageLength(longest.MostMS) + ", but clients tried too seldom, or only what a healthy system may refuse too"
		if longest.IfWritesLost {
			l.Reason = "one may have lasted " + verdicts.OutageLength(longest.MostMS) + ", in which only a cut-off node acknowledged writes, and nothing shows that these lasted"
		}
	case verification.Refusal != "":
		l.Reason = verification.Refusal
	default:
		l.Kept = Holds
		l.Reason = "none was longer than " + verdicts.OutageLength(longest.MostMS)
	}
	return l
}

// Doubt records a reason why a history shows less than it seems to, such as a run that did not reach
// its end. It adds a warning, and turns all that holds into undecided: the promise and the levels,
// for each path, and with the system's own log. What is violated stays violated.
func (v *Verdict) Doubt(code Code, text string) {
	if !slices.Contains(v.Warnings, text) {
		v.Warn(code, text)
	}
	v.Final = nil // the policy must be applied again
	v.doubtLossDecision()
	v.markUndecided(Note{Code: code, Text: text})
	if code == CodeRunFailed || code == CodeNotRestarted {
		v.DoubtMajorities()
	}
	v.setHolds()
}

// Withdrawn returns a new verdict in which everything is undecided, with text as its reason. It is
// for a history whose violations the test itself may have caused. It keeps the counts of v and what
// was tested, but none of its findings or warnings.
func (v *Verdict) Withdrawn(code Code, text string) *Verdict {
	w := &Verdict{
		Format: v.Format, Model: v.Model, Engine: v.Engine, Promise: v.Promise, ReadPaths: v.ReadPaths,
		Operations: v.Operations, Reads: v.Reads, Unknown: v.Unknown, Leaders: v.Leaders, Tested: v.Tested, Unfinished: v.Unfinished,
		Verdict: ClassUndecided, Kept: Undecided, Reason: text, Doubts: []Note{{Code: code, Text: text}},
		Levels: map[Level]Answer{v.Promise: Undecided}, Anomalies: []Anomaly{},
	}
	if e := v.Election; e != nil {
		w.Election = &Election{Instances: e.Instances, Changes: e.Changes, Tests: e.Tests, Work: e.Work, Tenures: e.Tenures, Takeovers: []Takeover{}}
	}
	for level := range v.Levels {
		w.Levels[level] = Undecided
	}
	w.StrongestHeld, w.WeakestBroken = edges(w.Levels)
	w.Warn(code, text)
	for name, path := range v.Paths {
		if w.Paths == nil {
			w.Paths = map[string]*Verdict{}
		}
		w.Paths[name] = path.Withdrawn(code, text)
	}
	w.setHolds()
	return w
}

// markUndecided turns every answer that holds into undecided, in v, its paths and its verdict with
// the log. why becomes the reason if the promise had held.
func (v *Verdict) markUndecided(why Note) {
	for level, answer := range v.Levels {
		if answer == Holds {
			v.Levels[level] = Undecided
		}
	}
	v.StrongestHeld = []Level{}
	// If v is undecided already, Reason keeps the earlier explanation. Record that explanation as a
	// doubt before adding why, because the first doubt must match Reason.
	if len(v.Doubts) == 0 {
		v.setDoubtIfUndecided(CodeNotDecided)
	}
	if v.Kept == Holds {
		v.Kept = Undecided
		v.Reason = why.Text
		if v.Lost != nil {
			v.concludeLoss(*v.Lost)
		}
		// A divergence, or two leaders at once, stays proven despite the doubt.
		if v.Verdict != ClassDivergent && v.Verdict != ClassTwoLeaders {
			v.Verdict = ClassUndecided
		}
	}
	if v.Kept == Undecided && !slices.Contains(v.Doubts, why) {
		// Clip first, because a path may share the slice with the whole verdict.
		v.Doubts = append(slices.Clip(v.Doubts), why)
	}
	for _, path := range v.Paths {
		path.markUndecided(why)
	}
	w := v.WithLog
	if w == nil {
		return
	}
	if w.Kept == Holds {
		w.Kept = Undecided
		w.Reason = why.Text
		w.Verdict = ClassUndecided
	}
	if w.Judgement != nil {
		w.Judgement.markUndecided(why)
	}
}

// setDoubtIfUndecided makes v.Reason the only doubt of v, under the given code, if the promise is
// undecided.
func (v *Verdict) setDoubtIfUndecided(code Code) {
	if v.Kept == Undecided {
		v.Doubts = []Note{{Code: code, Text: v.Reason}}
	}
}

// alignDoubts makes Doubts agree with Kept and Reason, in v, in its paths and in its verdict with the
// log. A decided verdict gets no doubt. An undecided verdict gets exactly one, whose text is Reason.
// The code of that doubt is the first of these that exists:
//
//   - the code of the verdict's first doubt so far
//   - CodeNoClients, if the doubt of a path has that code
//   - CodeSearchLimit, if the doubt of a path has that code
//   - CodeNotDecided
func (v *Verdict) alignDoubts() {
	if v.Kept != Undecided {
		v.Doubts = nil
	}
	code := CodeNotDecided
	for _, path := range v.Paths {
		path.alignDoubts()
		hasSpecificDoubt := len(path.Doubts) > 0 && slices.Contains([]Code{CodeSearchLimit, CodeNoClients}, path.Doubts[0].Code)
		if hasSpecificDoubt && code != CodeNoClients {
			code = path.Doubts[0].Code
		}
	}
	if len(v.Doubts) > 0 {
		code = v.Doubts[0].Code
	}
	v.setDoubtIfUndecided(code)
	if v.WithLog != nil && v.WithLog.Judgement != nil {
		v.WithLog.Judgement.alignDoubts()
	}
}

// concludeLegacyDoubts sets the doubts of an undecided verdict that was stored by a release without
// the field Doubts. The caller has found the doubts among its warnings.
func (v *Verdict) concludeLegacyDoubts(doubts []Note) {
	if v.Kept != Undecided || len(v.Doubts) > 0 {
		return
	}
	if !slices.ContainsFunc(doubts, func(n Note) bool { return n.Text == v.Reason }) {
		v.setDoubtIfUndecided(CodeNotDecided)
	}
	v.Doubts = append(v.Doubts, doubts...)
}

// withholdClientLevels is for a history in which no client has two operations. A level such as read
// your writes cannot fail there, so its answer is changed from Holds to Undecided. applyImplications
// then restores each level that follows from a stronger one, such as linearizability.
func withholdClientLevels(answers map[Level]Answer) {
	for l, answer := range answers {
		if answer == Holds && l.NeedsClients() {
			answers[l] = Undecided
		}
	}
	verdicts.ApplyImplications(answers)
}

const (
	noClientsText       = "the history names no clients, or each has only one operation"
	recordClientsAdvice = "record the client of each operation"
)
