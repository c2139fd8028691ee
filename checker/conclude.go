package checker

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/histories"
)

// This is the only file that sets the class, the answer, the reason and the doubts of a verdict.
// All others collect evidence, so no new check can turn a failure into a pass by mistake.
// A verdict is concluded in these steps, of which only the first is
// always taken:
//
//	conclude         the findings on one path
//	concludePaths    several paths
//	concludeLoss     acknowledged writes that are lost
//	concludeLog      the system's own log
//	Doubt            reasons why the history shows less than it seems to
//
// No step after the first makes an answer better. Only Answer does, where the log settles what the
// history leaves open. Withdrawn makes a new verdict that decides nothing. Package policy compares the
// verdict with what is required, which gives the Final answer.

// classRank orders classes from best to worst.
var classRank = map[Class]int{ClassLinearizable: 0, ClassOrderedLag: 1, ClassUndecided: 2, ClassDivergent: 3}

// answerRank orders answers from best to worst.
var answerRank = map[Answer]int{Holds: 0, Undecided: 1, Violated: 2}

// worseAnswer returns the worse of two answers. A missing second one does not count.
func worseAnswer(a, b Answer) Answer {
	if answerRank[b] > answerRank[a] {
		return b
	}
	return a
}

// conclude returns the verdict that follows from the findings on one path.
func conclude(f findings) *Verdict {
	v := f.evidence
	if f.hasNoClients {
		withholdClientLevels(v.Levels)
	}
	v.concludeLevels()
	v.Kept = worseAnswer(v.Kept, f.bound)
	v.Reason = f.describe(v)
	if f.hitSearchLimit {
		v.setDoubtIfUndecided(CodeSearchLimit)
	}
	if f.ignoringAllowed != nil {
		v.Kept = worseAnswer(f.ignoringAllowed.promise, f.ignoringAllowed.bound)
		v.Reason = cmp.Or(f.ignoringAllowed.reason, v.Reason)
	}
	if f.hasNoClients {
		v.concludeWithoutClients()
	}
	return v
}

// concludeElection takes the place of conclude for an election.
func (v *Verdict) concludeElection() {
	v.StrongestHeld, v.WeakestBroken = edges(v.Levels)
	v.Kept, v.Reason, _ = v.JudgeLeaders(AboutOneLeader, 0)
	if v.Election.Changes == 0 && v.Kept == Holds {
		v.Kept = Undecided
		_, v.Reason, _ = v.JudgeLeaders(AboutUntested, 0)
	}
	switch {
	case len(v.Episodes) > 0:
		v.Verdict = ClassTwoLeaders
	case v.Kept == Holds:
		v.Verdict = ClassOneLeader
	default:
		v.Verdict = ClassUndecided
	}
	v.setDoubtIfUndecided(CodeNotDecided)
	v.setHolds()
}

// concludeWithoutClients gives the reason for a promise that withholdClientLevels has left undecided.
func (v *Verdict) concludeWithoutClients() {
	if v.Promise.needsClients() && v.Levels[v.Promise] == Undecided && v.Kept != Violated {
		v.Kept = Undecided
		v.Reason = fmt.Sprintf("%s is about the order within each client, but %s; %s", v.Promise, noClientsText, recordClientsAdvice)
		v.setDoubtIfUndecided(CodeNoClients)
	}
}

// concludeLevels sets what follows from the levels alone.
func (v *Verdict) concludeLevels() {
	v.StrongestHeld, v.WeakestBroken = edges(v.Levels)
	v.Verdict = classOf(v.Levels)
	v.Kept = v.Levels[v.Promise]
}

// concludeUnclassified concludes a verdict from which Unclassify has withdrawn ordered lag.
func (v *Verdict) concludeUnclassified(why string) {
	v.StrongestHeld, v.WeakestBroken = edges(v.Levels)
	v.Verdict = ClassUndecided
	v.Reason = "reads were stale, but it is not known whether that is lag or divergence. " + why
	if v.Lost != nil {
		v.concludeLoss(*v.Lost)
	}
}

// classOf returns the class that follows from the levels. Messages have no level above ordered lag.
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

// concludePaths sets the worst class of any path, the worst answer for each level, and a promise that
// holds if that of every path does.
func (v *Verdict) concludePaths() {
	names := slices.Sorted(maps.Keys(v.Paths))
	decisive := names[0]
	v.Promise = v.Paths[decisive].Promise
	v.Kept = v.Paths[decisive].Kept
	for _, name := range names {
		p := v.Paths[name]
		if p.isWorseThan(v.Paths[decisive]) {
			decisive = name
		}
		if answerRank[p.Kept] > answerRank[v.Kept] {
			v.Promise = p.Promise
			v.Kept = p.Kept
		}
		for l, a := range p.Levels {
			v.Levels[l] = worseAnswer(a, v.Levels[l])
		}
	}
	maps.DeleteFunc(v.Levels, func(l Level, a Answer) bool { // which were checked only for some paths
		isUnchecked := func(name string) bool { return !v.Paths[name].impliesLevel(l) }
		return l.IsAboutSessions() && a == Holds && slices.ContainsFunc(names, isUnchecked)
	})
	v.StrongestHeld, v.WeakestBroken = edges(v.Levels)
	v.Verdict = v.Paths[decisive].Verdict
	v.Reason = v.reasonOfPaths(names, decisive)
}

// impliesLevel reports whether a level holds, even if v has no answer for it.
func (v *Verdict) impliesLevel(l Level) bool {
	return slices.ContainsFunc(v.StrongestHeld, func(held Level) bool { return held.Implies(l) })
}

// isWorseThan reports whether v has a worse class than another verdict, or lags more.
func (v *Verdict) isWorseThan(other *Verdict) bool {
	if v.Verdict == ClassOrderedLag && other.Verdict == ClassOrderedLag {
		return v.StalenessMS.Max > other.StalenessMS.Max
	}
	return classRank[v.Verdict] > classRank[other.Verdict]
}

// concludeBesidesLost makes a verdict without the lost writes no better than seen, the one with them.
func (v *Verdict) concludeBesidesLost(seen *Verdict) {
	v.Levels = maps.Clone(v.Levels) // the only path shares them
	for l, a := range seen.Levels {
		if answerRank[a] > answerRank[v.Levels[l]] {
			v.Levels[l] = a
		}
	}
	v.StrongestHeld, v.WeakestBroken = edges(v.Levels)
	if classRank[seen.Verdict] > classRank[v.Verdict] {
		v.Verdict = seen.Verdict
	}
	v.Kept = worseAnswer(v.Kept, seen.Kept)
}

// concludeWithoutRealTime concludes what remains of another verdict, whose order in real time was made up.
func (v *Verdict) concludeWithoutRealTime(timed *Verdict) {
	v.concludeLevels()
	if !v.Promise.needsRealTime() {
		v.Kept = timed.Kept
	}
	breaking := slices.IndexFunc(v.Anomalies, func(a Anomaly) bool { return a.Kind.Breaks(v.Promise) })
	switch {
	case len(v.Paths) > 0:
		v.concludePaths()
	case v.Kept == Violated && breaking >= 0:
		v.Reason = v.Anomalies[breaking].Text
	case v.Kept == Holds && len(v.Anomalies) > 0:
		v.Reason = v.Anomalies[0].Text
	case v.Kept == Holds:
		v.Reason = string(v.Promise) + " holds; without invokes, nothing shows whether reads were stale"
	case v.Promise.needsRealTime():
		v.Reason = fmt.Sprintf("%s needs real time, and the history has no invokes; require a level such as %s", v.Promise, Causal)
		v.setDoubtIfUndecided(histories.CodeNoRealTime)
	default:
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

// concludeProvenLoss marks every level as violated. The final lists are what clients saw, so unlike a
// system's own log they leave no doubt that a write is lost, and no isolation level allows that.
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

// concludeLog sets the answer for the case that the system's own log is trusted. That is the answer
// of its judgement if it has one, and a violation if the log contradicts what clients were told.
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

// CompletedByLog returns the verdict with the outcomes that the system's own log tells. That is v itself
// if there is no log, or if it told none.
func (v *Verdict) CompletedByLog() *Verdict {
	if v.WithLog != nil && v.WithLog.Judgement != nil {
		return v.WithLog.Judgement
	}
	return v
}

// Answer reports whether the promise held, considering everything known: it is violated
// if it is with or without the system's log, since neither may hide what the other shows.
// What is undecided without the log may be decided with it. A limit on outages counts too.
func (v *Verdict) Answer() Answer {
	if v.OutageLimit == nil {
		return v.PromiseAnswer()
	}
	return worseAnswer(v.PromiseAnswer(), v.OutageLimit.Kept)
}

// PromiseAnswer is like Answer, apart from a limit on outages.
func (v *Verdict) PromiseAnswer() Answer {
	switch {
	case v.WithLog == nil || v.Kept == Violated:
		return v.Kept
	case v.WithLog.Kept == Violated || v.Kept == Undecided:
		return v.WithLog.Kept
	}
	return v.Kept
}

// LimitOutages compares the outages of a verdict with a limit on their length. It holds only if the
// history shows that none was longer. It does not change the verdict.
func (v *Verdict) LimitOutages(limit time.Duration) *OutageLimit {
	l := &OutageLimit{Limit: limit, Kept: Undecided}
	allowed := float64(limit) / 1e6
	switch longest := v.LongestOutage; {
	case longest == nil:
		l.Reason = "outages were not measured, which needs a time for every operation"
	case longest.MS > allowed:
		l.Kept = Violated
		l.Reason = "no write, or no read, succeeded for " + outageLength(longest.MS)
		if v.Election != nil {
			l.Reason = (&Outage{Of: Leading, LengthMS: longest.MS}).Summary()
		}
		for i := range v.Outages {
			if o := &v.Outages[i]; o.LengthMS == longest.MS {
				l.Reason = fmt.Sprintf("%s, from %.1f s on", o.Summary(), *o.FromMS/1000)
				break
			}
		}
	case longest.MostMS > allowed && v.Election != nil:
		l.Reason = "one may have lasted " + outageLength(longest.MostMS) + ", since the instances did not show their roles all the time"
	case longest.MostMS > allowed:
		l.Reason = "one may have lasted " + outageLength(longest.MostMS) + ", but clients tried too seldom, or only what a healthy system may refuse too"
		if longest.IfWritesLost {
			l.Reason = "one may have lasted " + outageLength(longest.MostMS) + ", in which only a cut-off node acknowledged writes, and nothing shows that these lasted"
		}
	default:
		l.Kept = Holds
		l.Reason = "none was longer than " + outageLength(longest.MostMS)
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
	v.Final = nil
	v.doubtLossDecision()
	v.markUndecided(Note{Code: code, Text: text})
	if code == CodeRunFailed || code == CodeNotRestarted {
		v.DoubtMajorities()
	}
	v.setHolds()
}

// Withdrawn returns a verdict that is undecided in all, for a history whose violations the test itself
// may have caused. It has the counts of v and what was tested, but none of its findings or warnings.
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

func (v *Verdict) markUndecided(why Note) {
	for level, answer := range v.Levels {
		if answer == Holds {
			v.Levels[level] = Undecided
		}
	}
	v.StrongestHeld = []Level{}
	if len(v.Doubts) == 0 { // the first doubt is always the one in Reason
		v.setDoubtIfUndecided(CodeNotDecided)
	}
	if v.Kept == Holds {
		v.Kept = Undecided
		v.Reason = why.Text
		if v.Lost != nil {
			v.concludeLoss(*v.Lost)
		}
		if v.Verdict != ClassDivergent && v.Verdict != ClassTwoLeaders { // these stay proven
			v.Verdict = ClassUndecided
		}
	}
	if v.Kept == Undecided && !slices.Contains(v.Doubts, why) {
		v.Doubts = append(slices.Clip(v.Doubts), why) // a path may share them with the whole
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

// setDoubtIfUndecided gives the code for the reason of a verdict, if its promise is undecided.
func (v *Verdict) setDoubtIfUndecided(code Code) {
	if v.Kept == Undecided {
		v.Doubts = []Note{{Code: code, Text: v.Reason}}
	}
}

// alignDoubts makes sure that a verdict and its parts have doubts exactly if they are undecided.
func (v *Verdict) alignDoubts() {
	if v.Kept != Undecided {
		v.Doubts = nil
	}
	code := CodeNotDecided
	for _, path := range v.Paths {
		path.alignDoubts()
		if len(path.Doubts) > 0 && code != CodeNoClients && slices.Contains([]Code{CodeSearchLimit, CodeNoClients}, path.Doubts[0].Code) {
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

// concludeLegacyDoubts sets the doubts of a stored verdict from a release that had none. They were
// among its warnings.
func (v *Verdict) concludeLegacyDoubts(doubts []Note) {
	if v.Kept != Undecided || len(v.Doubts) > 0 {
		return
	}
	if !slices.ContainsFunc(doubts, func(n Note) bool { return n.Text == v.Reason }) {
		v.setDoubtIfUndecided(CodeNotDecided)
	}
	v.Doubts = append(v.Doubts, doubts...)
}
