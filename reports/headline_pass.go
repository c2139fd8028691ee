package reports

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
)

// What a pass must not hide. Each follows "PASS, but".
const (
	butDivergent   = "divergent"
	butLostWrites  = "lost writes"
	butTwoLeaders  = "two leaders"
	butStaleLeader = "a stale leader"
	butUntested    = "untested"
)

// PassesBut is like Finding, but empty unless the history passes.
func (j *Judged) PassesBut() string {
	switch {
	case j.answer() != checker.Holds:
		return ""
	case j.PassesDivergent():
		return butDivergent
	}
	return Finding(j.Verdict)
}

// Finding names what a pass must not hide, to follow "PASS, but". It is empty if a verdict has nothing of that kind.
func Finding(v *checker.Verdict) string {
	switch {
	case v.Verdict == checker.ClassDivergent, v.Metadata.Differs(), v.Final != nil && v.Final.Class == checker.ClassDivergent:
		return butDivergent
	case v.JudgeLoss().Status == checker.LossProven:
		return butLostWrites
	case v.Verdict == checker.ClassTwoLeaders:
		return butTwoLeaders
	case HadDeposedLeader(v):
		return butStaleLeader
	case missedTrouble(v) != nil:
		return butUntested
	}
	return ""
}

// label returns the words with which every report on a history begins.
func (j *Judged) label() string { return resultLabel(j.answer(), j.PassesBut()) }

// resultLabel returns a result with what it must not hide, such as "PASS, but divergent". but may be empty.
func resultLabel(answer checker.Answer, but string) string {
	return Result(answer) + prefixed(", but ", but)
}

// labelColor returns the colour of a label. Only a plain pass is green.
func labelColor(label string) string { return cmp.Or(wordColor(label), yellow) }

// howToFailOn returns the sentence that names the flag with which the finding of a pass is a failure.
func howToFailOn(condition checker.About) string {
	return "Add --fail-on " + string(condition) + " to fail on this."
}

// forPass makes the headline of a history that keeps what is required.
func (h *headline) forPass() {
	v := h.Verdict
	h.reserveCrashes()
	h.addReservations(reservationsOfPass(v)...)
	switch found := h.findingClause(); {
	case v.Metadata.Differs():
		h.addReservations(v.LostText())
		h.passWithFinding(", and passes because nothing required the metadata to agree", v.Metadata.Finding(), checker.AboutDivergence)
	case found == "" || h.PassesBut() == butUntested:
		h.said = h.statement()
		h.addReservations(cmp.Or(untestedClause(v), singleFailoverClause(v)))
	case h.PassesBut() == "": // mere lag is what most healthy systems show
		h.said = h.finalStatement(h.whyAllowedClause(), found)
		h.laterAdvice = "To fail on stale reads, add --require " + string(checker.Linearizable) + "."
		h.untested = Untested(v)
	default:
		h.passWithFinding(h.whyAllowedClause(), found, h.failingCondition())
	}
}

// passWithFinding makes the headline of a history in which something went wrong that nothing forbids.
func (h *headline) passWithFinding(whyAllowed, finding string, condition checker.About) {
	h.said = h.finalStatement(whyAllowed, finding)
	h.addNextStep(howToFailOn(condition))
	h.allowed = "It " + sentenceEnd(h.said.judgement()) + " " + howToFailOn(condition)
	h.untested = Untested(h.Verdict)
}

// whyAllowedClause follows the class of a history that passes, and says why its finding is no failure.
func (h *headline) whyAllowedClause() string {
	path := h.divergentPath()
	where := ""
	if path != nil {
		where = " on path " + path.Name
	}
	switch {
	case h.Excused():
		return where + ", and passes only because the policy allows these anomalies"
	case h.NothingPromised():
		return where + ", and passes because no consistency level was required"
	case path != nil && path.Required == checker.None:
		return where + ", and passes because no consistency level was required of that path"
	case h.Ruling.Policy != "":
		return where + ", which the policy allows"
	case path != nil:
		return where + fmt.Sprintf(", which the promise of that path (%s) allows", path.Required)
	case !h.hasPaths():
		return fmt.Sprintf(", which its promise (%s) allows", h.Paths()[0].Required)
	}
	return ", which its promises allow"
}

// singleFailoverClause warns of a run that had only one chance to show a stale leader.
func singleFailoverClause(v *checker.Verdict) string {
	if v.Tested == nil || len(v.Tested.LeaderChanges) != 1 || len(v.Tested.Faults) == 0 {
		return ""
	}
	return "only one failover was tested, and a stale leader does not show in each; a longer run tests more"
}

// findingClause says what went wrong in a history that passes. It is empty if nothing did.
func (h *headline) findingClause() string {
	v := h.Verdict
	incident := h.Incident()
	divergent := h.final.Class == checker.ClassDivergent
	switch {
	case v.LostText() != "":
		return h.lossClause()
	case v.ProvenLosses() > 0:
		clause := "the system lost at least " + counted(v.ProvenLosses(), "acknowledged write")
		if story := h.worstDivergenceStory(); story != nil {
			clause += prefixed(", such as ", story.LostChange)
		}
		return clause
	case divergent:
		return h.divergenceClause()
	case HadDeposedLeader(v):
		episodes := h.Episodes()
		return episodes[slices.IndexFunc(episodes, func(e checker.Episode) bool { return e.DeposedLeader })].Summary()
	case incident == nil || breaksStrongerLevel(v):
		return ""
	case h.final.Class == checker.ClassOrderedLag:
		return h.incidentClause() + ", but one order of the writes explains all reads"
	}
	return h.incidentClause()
}

// divergenceClause says how a history diverges. That need not be the incident, which may only show stale reads.
func (h *headline) divergenceClause() string {
	if breaksStrongerLevel(h.Verdict) {
		return cmp.Or(h.proofClause(checker.Linearizable), h.final.Reason)
	}
	episodes := h.Episodes()
	i := worstDivergence(episodes)
	if i < 0 {
		return h.final.Reason
	}
	worst := episodes[i]
	switch {
	case worst.Divergence.IsTold():
		return worst.Divergence.Summary
	case worst.ContradictoryReads > 0 && (worst.DeposedLeader || worst.Kind == checker.EpisodeContradiction):
		worst.StaleReads = 0 // so that the summary names the contradictory reads
		return worst.Summary()
	}
	return h.final.Reason
}

// divergentPath returns the path of the worst divergence, or else the first named path that is divergent, or nil.
func (j *Judged) divergentPath() (found *PathAnswer) {
	episodes := j.Episodes()
	worst := worstDivergence(episodes)
	for _, p := range j.Paths() {
		isPreferred := found == nil || (worst >= 0 && episodes[worst].Path == p.Name)
		if isPreferred && p.Name != "" && p.Verdict.Verdict == checker.ClassDivergent {
			found = &p
		}
	}
	return found
}

// failingCondition returns the condition of --fail-on that fails on the finding of a pass. The headline names no other:
// a healthy Kafka, for example, never loses writes but does have stale leaders.
func (h *headline) failingCondition() checker.About {
	switch {
	case h.Verdict.JudgeLoss().Status == checker.LossProven && !h.onlyCachesLack():
		return checker.AboutLostWrites
	case h.PassesBut() == butStaleLeader:
		return checker.AboutStaleLeader
	}
	return checker.AboutDivergence
}

// reservationsOfPass returns what the user must know about a pass, the gravest first.
func reservationsOfPass(v *checker.Verdict) (clauses []string) {
	clauses = append(clauses, outageClause(v))
	clauses = append(clauses, misleadingConditions(v)...)
	if v.Warns(checker.CodePowerLossMild) {
		clauses = append(clauses, "the loss of unsynced data was not fully tested")
	}
	return clauses
}
