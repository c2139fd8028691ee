package verdicts

import "slices"

// This file weakens a result after the check, when it turns out to claim too much. There are three ways, none of which
// can turn a failure into a pass:
//
//	Doubt       what holds becomes undecided, and violations stay; for example, the run did not reach its end
//	Withdrawn   everything becomes undecided, violations too, since the test itself may have caused them
//	Unclassify  the class becomes undecided, since another reading of the same file gives another class
//
// The promise is the consistency level that the history had to keep, and the field Kept is the answer for that level. The
// class is the verdict in one word, such as "linearizable" or "divergent".

// Doubt records a reason why a history shows less than it seems to, such as a run that did not reach its end. It adds a
// warning, and turns all that holds into undecided: the promise and the levels, for each path, and with the system's own
// log. What is violated stays violated.
func (v *HistoryResult) Doubt(code Code, text string) {
	if !slices.Contains(v.Warnings(), text) {
		v.Warn(code, text)
	}
	if v.LossDecision != nil && v.LossDecision.Status == LossNone {
		v.LossDecision = new(lossInDoubt)
	}
	v.markAllUndecided(Note{Code: code, Text: text})
	// After a failed run or a failed restart, more may have been broken than the faults in the history say.
	if code == CodeRunFailed || code == CodeNotRestarted {
		v.DoubtMajorities()
	}
}

// Doubt is like HistoryResult.Doubt. It also removes the final answer, since the policy must be applied again.
func (v *Verdict) Doubt(code Code, text string) {
	v.Final = nil
	v.HistoryResult.Doubt(code, text)
}

// DoubtAboveAll is like Verdict.Doubt, and also replaces any other reason why the promise is undecided.
func DoubtAboveAll(v *Verdict, code Code, text string) {
	v.Doubt(code, text)
	for _, part := range v.Parts() {
		if part.Kept == Undecided {
			part.replaceReason(text)
			part.Doubts = []Note{{Code: code, Text: text}}
		}
	}
}

// IsInDoubt reports whether the history shows less than it seems to, so that nothing may pass. See Doubt.
func (v *PathResult) IsInDoubt() bool {
	return v.Levels[None] == Undecided // every history keeps that level, so only a doubt makes it undecided
}

// markAllUndecided calls markUndecided on the result for all reads and on the result of each path. It does the same in
// the second check of the history, which uses the system's own log (see WithLog).
func (v *HistoryResult) markAllUndecided(why Note) {
	for _, part := range v.Parts() {
		part.markUndecided(why)
	}
	withLog := v.WithLog
	if withLog == nil {
		return
	}
	if withLog.Kept == Holds {
		withLog.Kept = Undecided
		withLog.Reason = why.Text
		withLog.Class = withLog.Class.inDoubt()
	}
	if withLog.Judgement != nil {
		withLog.Judgement.markAllUndecided(why)
	}
}

// markUndecided turns every answer that holds into undecided. why becomes the reason if the promise had held.
func (v *PathResult) markUndecided(why Note) {
	for level, answer := range v.Levels {
		if answer == Holds {
			v.Levels[level] = Undecided
		}
	}
	v.StrongestHeld = []Level{}
	// If v is undecided already, Reason keeps the earlier explanation. Record that explanation as a
	// doubt before adding why, because the first doubt must match Reason.
	if len(v.Doubts) == 0 {
		v.SetDoubtIfUndecided(CodeNotDecided)
	}
	if v.Kept == Holds {
		v.Kept = Undecided
		v.replaceReason(why.Text)
		v.Class = v.Class.inDoubt()
	}
	if v.Kept == Undecided && !slices.Contains(v.Doubts, why) {
		// Clip first, because a path may share the slice with the result for all reads.
		v.Doubts = append(slices.Clip(v.Doubts), why)
	}
}

// inDoubt returns what is left of a class after a doubt. A divergence, or two leaders at once, stays proven.
func (c Class) inDoubt() Class {
	if c == ClassDivergent || c == ClassTwoLeaders {
		return c
	}
	return ClassUndecided
}

// replaceReason sets v.Reason. If writes are lost, the new reason begins with their count, as the old one did.
func (v *PathResult) replaceReason(reason string) {
	v.Reason = reason
	if v.Lost != nil {
		v.SetLost(*v.Lost) // puts the count in front of the reason
	}
}

// SetDoubtIfUndecided makes v.Reason the only doubt of v, under the given code, if the promise is undecided.
func (v *PathResult) SetDoubtIfUndecided(code Code) {
	if v.Kept == Undecided {
		v.Doubts = []Note{{Code: code, Text: v.Reason}}
	}
}

// Withdrawn returns a new verdict in which everything is undecided, with text as its reason. It is for a history whose
// violations the test itself may have caused. It keeps the counts of v and what was tested, but none of its findings or
// warnings.
func (v *Verdict) Withdrawn(code Code, text string) *Verdict {
	result := HistoryResult{
		PathResult: v.withdrawn(code, text),
		Leaders:    v.Leaders,
		Tested:     v.Tested,
		Facts:      Facts{IncompleteEpisodes: text}, // so that the lack of episodes does not count as "no deposed leader"
	}
	if e := v.Election; e != nil {
		result.Election = &Election{
			Instances: e.Instances, OfLocks: e.OfLocks, Keys: e.Keys, Changes: e.Changes, Tests: e.Tests, TestsUnknown: e.TestsUnknown, Work: e.Work, Tenures: e.Tenures,
			Takeovers: []Takeover{}, // these have the overlaps, which are findings
		}
	}
	for name, path := range v.Paths {
		if result.Paths == nil {
			result.Paths = map[string]*PathResult{}
		}
		result.Paths[name] = new(path.withdrawn(code, text))
	}
	return &Verdict{HistoryResult: result, Additions: Additions{Unfinished: v.Unfinished}}
}

// withdrawn is like Verdict.Withdrawn for the result of one path, or of all reads.
func (v *PathResult) withdrawn(code Code, text string) PathResult {
	result := PathResult{
		Model: v.Model, Engine: v.Engine, Promise: v.Promise, ReadPaths: v.ReadPaths,
		Operations: v.Operations, Reads: v.Reads, Unknown: v.Unknown,
		Class: ClassUndecided, Kept: Undecided, Reason: text, Doubts: []Note{{Code: code, Text: text}},
		Levels: map[Level]Answer{v.Promise: Undecided}, Anomalies: []Anomaly{},
	}
	for level := range v.Levels {
		result.Levels[level] = Undecided
	}
	result.SummarizeLevels()
	result.Warn(code, text)
	return result
}

// Unclassify weakens v for a file that can be interpreted in two plausible ways. One interpretation gave v, whose class
// is ordered lag: reads were only old. The other gave the argument divergent, in which reads contradict each other.
//
// Afterwards v claims only what both interpretations support. A level that holds only in v becomes undecided, and so does
// the class. What is violated stays violated, so a failure remains a failure. why becomes part of the reason, and should
// say what the class depends on.
func (v *HistoryResult) Unclassify(divergent *HistoryResult, why string) {
	v.unclassify(&divergent.PathResult, why)
	// An episode of lag would claim that the node was only behind, so remove it. Keep the episodes of proven or possible
	// (Open) deposed leaders, since requirements such as --fail-on stale-leader depend on them.
	v.Episodes = slices.DeleteFunc(v.Episodes, func(e Episode) bool { return !e.DeposedLeader && e.Open == nil })
	v.MoreEpisodes = 0
	v.Incident = nil
	for name, path := range v.Paths {
		if other := divergent.Paths[name]; other != nil && other.Class != path.Class {
			path.unclassify(other, why)
		}
	}
}

// unclassify is like HistoryResult.Unclassify for the result of one path, or of all reads.
func (v *PathResult) unclassify(divergent *PathResult, why string) {
	for level, answer := range v.Levels {
		if answer == Holds && divergent.Levels[level] != Holds {
			v.Levels[level] = Undecided
		}
	}
	v.SummarizeLevels()
	v.Class = ClassUndecided
	v.replaceReason("reads were stale, but it is not known whether that is lag or divergence. " + why)
}
