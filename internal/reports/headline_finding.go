package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/judging/finding"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/reports/internal/naming"
	"github.com/stalemate-io/stalemate/internal/text/known"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file puts a finding into one clause, for the headline or for a line of its own.

// headlineClause returns what follows the label of a result that is about f.
func (j *Judged) headlineClause(f *finding.Finding) string {
	v := j.Verdict
	switch {
	case j.isUndecidedAfterCrash():
		return crashClause(v)
	case j.isMissedTroubleTheFinding():
		return missedTroubleClause(v)
	case f.Requirement == nil:
		return j.passClause(f)
	case hasOwnClause(f) && v.Election == nil:
		return j.findingClause(f)
	}
	return j.requirementClause(f.Requirement)
}

// hasOwnClause reports whether a finding says more than its requirement does. A broken limit does not, because its
// reason has the figures that are compared.
func hasOwnClause(f *finding.Finding) bool {
	isLimit := isAbout(f, verdicts.AboutStaleness, verdicts.AboutP99Staleness, verdicts.AboutOverlap)
	return f.Kind != finding.None && f.Requirement.Answer == verdicts.Violated && !isLimit
}

// requirementClause says why a requirement was not met.
func (j *Judged) requirementClause(r *policy.Finding) string {
	v := j.Verdict
	switch {
	case r.Outage != nil:
		return j.outageLimitReason()
	case r.Answer == verdicts.Violated && r.About.IsStaleness():
		return "reads" + prefixed(" on path ", r.Path) + " were staler than allowed" + inBrackets(r.Asked)
	case r.Answer == verdicts.Violated && r.About == verdicts.AboutUntested && v.Election == nil:
		return "stale-leader reads were not tested: " + r.Why
	case r != j.Ruling.Deciding(v):
		return r.Why
	case r.Answer == verdicts.Undecided && r.Level != "" && v.LostText() != "": // the final reason repeats the line on the loss
		why := r.Why
		if len(r.AllowedKinds) == 0 {
			why = cmp.Or(WithoutLost(r.Reads), why)
		}
		return r.Asked + j.onPaths([]string{r.Path}) + " is undecided: " + why
	}
	return j.Final().Reason
}

// passClause says what went wrong in a history that passes, or else what held.
func (j *Judged) passClause(f *finding.Finding) string {
	v := j.Verdict
	final := j.Final()
	keptOneLevel := !j.hasPaths() && !j.Excused() && !j.NothingPromised()
	keptOrderedLag := final.Class == verdicts.ClassOrderedLag && !j.Excused()
	isAllowedDefault := func(r policy.Finding) bool { return r.From == policy.Default && r.Level == "" && r.Excused != "" }
	switch allowed := slices.IndexFunc(j.Ruling.Findings, isAllowedDefault); {
	case v.Election != nil:
	case allowed >= 0 && f.Kind < finding.Divergence: // a suspected loss or lasting lag says more than the stale reads do
		return j.Ruling.Findings[allowed].Why
	case f.Kind != finding.None && j.ToleratedFinding():
		return j.findingClause(f)
	case breaksStrongerLevel(v) && keptOneLevel && !j.ToleratedFinding():
		return fmt.Sprintf("%s held, but %s", j.Paths()[0].Required, final.Reason)
	case f.Kind == finding.Unexplained && keptOrderedLag && !namesMissedWrite(f.Proof): // its clause would deny that there is an order
		return "the history is not linearizable" + butOneOrder
	case (f.Kind == finding.Lag || f.Kind == finding.Unexplained) && keptOrderedLag:
		return j.findingClause(f) + butOneOrder
	case f.Kind != finding.None && j.Excused(): // adviceOnPass says that it is allowed
		return j.findingClause(f)
	case f.Proof != nil && f.Proof.Kind == verdicts.KindOvertaken && keptOneLevel:
		return string(j.Paths()[0].Required) + " held; some messages arrived out of order" + whichIsAllowed
	case f.Kind != finding.None:
		return j.findingClause(f) + whichIsAllowed
	}
	return final.Reason
}

// The endings that keep the finding of a pass from reading like a failure.
const (
	butOneOrder    = ", but one order of the writes explains all reads"
	whichIsAllowed = ", which is allowed"
)

// namesMissedWrite reports whether a proof knows which write its stale read missed.
func namesMissedWrite(a *verdicts.Anomaly) bool {
	return a != nil && a.DeadEnd != nil && a.DeadEnd.Missed != nil
}

// findingClause says what happened.
func (j *Judged) findingClause(f *finding.Finding) string {
	story := f.Story()
	switch {
	case f.Kind == finding.Loss && j.Verdict.LostText() != "":
		return j.lossClause(f)
	case f.Incident == nil, f.IsAboutProof:
		return j.proofClause(f)
	case f.Kind == finding.StaleLeader, isAbout(f, verdicts.AboutStaleLeader):
		return f.Incident.Summary()
	case story != nil && f.HasDeposedLeader() && story.Kind != divergence.Lost:
		return story.Summary + ", while " + cmp.Or(f.Incident.Node, "a node") + " was a deposed leader"
	case story != nil:
		return story.Summary
	case f.Kind >= finding.Divergence && f.Proof != nil:
		return j.proofClause(f)
	case f.Incident.Kind == verdicts.EpisodeFormerLeader:
		return f.Incident.Summary() + " of partitions"
	}
	return f.Incident.Summary()
}

// lossClause counts the lost writes, and names the one that the story or the proof is about.
func (j *Judged) lossClause(f *finding.Finding) string {
	v := j.Verdict
	story := f.Story()
	if story == nil {
		return lostText(v) + j.whereAndWhen(f)
	}
	isOnlyLoss := v.Lost.Writes == 1 && !v.LostAtLeast
	// If another value took the place of the lost one, the summary has the whole proof.
	wasReplaced := slices.ContainsFunc(story.Facts, func(fact divergence.Fact) bool { return fact.Role == divergence.Conflicting })
	switch {
	case story.LostChange == "":
		return lostText(v) + ", since " + story.Summary
	case wasReplaced && isOnlyLoss:
		return lostText(v) + ": " + story.Summary
	case wasReplaced:
		return lostText(v) + "; for example, " + story.Summary
	case isOnlyLoss:
		return lostText(v) + ", namely " + story.LostChange
	default:
		return lostText(v) + ", such as " + story.LostChange
	}
}

// proofClause says what the proof of a finding shows.
func (j *Judged) proofClause(f *finding.Finding) string {
	proof := naming.Anomaly(j.Verdict, f.Proof)
	switch {
	case proof.DeadEnd != nil && proof.Kind == verdicts.KindNotLinearizable:
		return proof.DeadEnd.Summary
	case proof.Kind == verdicts.KindNotLinearizable:
		return "no order of the operations explains their results" + j.whereAndWhen(f)
	case j.Ruling.DecidedOn(j.Verdict) != &j.Verdict.HistoryResult:
		return lowerFirst(titleOf(f, j.Verdict)) + j.whereAndWhen(f) + ", according to the system's own log"
	}
	return lowerFirst(titleOf(f, j.Verdict)) + j.whereAndWhen(f)
}

// whereAndWhen locates the last operation of a finding's proof, in brackets. It is empty without a proof.
func (j *Judged) whereAndWhen(f *finding.Finding) string {
	if f.Proof == nil || len(f.Proof.Witness) == 0 {
		return ""
	}
	proof := naming.Anomaly(j.Verdict, f.Proof)
	op := &proof.Witness[len(proof.Witness)-1]
	what := prefixed("key ", cmp.Or(proof.Key, keysOfCycle(proof)))
	if subjectOf(j.Verdict) == verdicts.OfMessages {
		// The first operation names the message, but a poll goes back, or meets another message, only in the last.
		if proof.Kind != verdicts.KindNonmonotonicPoll && proof.Kind != verdicts.KindInconsistentOffsets {
			op = &proof.Witness[0]
		}
		what = briefDeed(op)
	}
	when := PlaceHeading(op) + " " + PlaceCell(op)
	if at := cmp.Or(op.ReturnMS, op.CallMS); at != nil && op.Line == 0 {
		when = "at " + timetext.Time(timetext.FromMS(*at))
	}
	where := prefixed("node ", proof.Node)
	if slices.Contains(known.BySystem[j.System].ClientCachePaths, j.pathOf(f)) {
		where = words.ClientCache(proof.Node)
	}
	return inBrackets(strings.Join(withoutEmpty(what, where, when), ", "))
}

// pathOf returns the read path of a finding, also if the history has only that one.
func (j *Judged) pathOf(f *finding.Finding) string {
	if paths := j.Verdict.ReadPaths; f.Path == "" && len(paths) == 1 {
		return paths[0]
	}
	return f.Path
}

// keysOfCycle names the keys of a cycle of transactions, unless they are many.
func keysOfCycle(a *verdicts.Anomaly) string {
	var keys []string
	for _, link := range a.Cycle {
		if !link.Key.IsNil() {
			keys = append(keys, link.Key.Display())
		}
	}
	if keys = unique(keys); len(keys) > 2 {
		return ""
	}
	return strings.Join(keys, " and key ")
}

// otherFindingLine describes a finding that the result is not about.
func (j *Judged) otherFindingLine(f *finding.Finding) string {
	line := j.findingClause(f)
	if j.hasPaths() && f.Kind != finding.Loss {
		line += prefixed(", on path ", f.Path)
	}
	if atMS := timeOfFinding(f); atMS != nil {
		line += ", at " + timetext.Time(timetext.FromMS(*atMS))
	} else if f.Count > 1 && f.Kind != finding.Loss {
		line += fmt.Sprintf(", one of %d", f.Count)
	}
	if bug, fits := j.bugThatFits(f); fits {
		line += ", which fits the bug " + bug.ID + " (fixed in " + bug.FixedIn + ")"
	}
	return line
}

// timeOfFinding returns when a divergence or a stale leader showed, or nil. A version has two values only once it has
// got the second, which may be long after its episode began.
func timeOfFinding(f *finding.Finding) (ms *float64) {
	story := f.Story()
	switch {
	case story != nil && story.Kind == divergence.TwoValues:
		return cmp.Or(timeOfLastWrongFact(story), f.Incident.FromMS)
	case story != nil, f.Incident != nil && f.Kind == finding.StaleLeader:
		return f.Incident.FromMS
	}
	return nil
}

// timeOfLastWrongFact returns the time of the last operation that a story calls wrong, or nil.
func timeOfLastWrongFact(story *divergence.Story) (ms *float64) {
	for _, fact := range story.Facts {
		if finding.IsWrong(fact) && fact.AtMS != nil {
			ms = fact.AtMS
		}
	}
	return ms
}

// lostText says how many acknowledged writes or messages are lost.
func lostText(v *verdicts.Verdict) string {
	if naming.HasOnlyMessages(v) {
		return v.LostTextOf("message")
	}
	return v.LostText()
}
