package reports

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
)

// forPass makes the headline of a history that keeps what is required.
func (h *headline) forPass() {
	v := h.Verdict
	h.reserveCrashes()
	h.reserve(reservationsOfPass(v)...)
	if v.Metadata.Differs() {
		h.forDivergentMetadata()
		return
	}
	if found := h.findingClause(); found != "" {
		h.said = h.finalStatement(h.unrequiredClause() + ": " + found)
		h.allowed = h.allowanceSentence()
		h.untested = Untested(v)
		return
	}
	h.reserve(cmp.Or(untestedClause(v), singleFailoverClause(v)))
	if v.Tested == nil || h.final.Class == checker.ClassLinearizable {
		h.said = h.statement()
		return
	}
	h.said = h.finalStatement(h.keptClause())
	h.addSentence(reasonSentence(h.final.Reason, v))
}

// unrequiredClause follows the word "divergent" in a pass, and says why that is no failure. For other classes it is empty.
func (h *headline) unrequiredClause() string {
	path := h.divergentPath()
	switch {
	case h.final.Class != checker.ClassDivergent:
		return ""
	case h.Excused():
		return ", which the policy allows"
	case path != nil && path.Required == checker.None:
		return " on path " + path.Name + ", of which nothing was required"
	case h.NothingPromised():
		return ", but nothing was required"
	}
	return ", but nothing was required that forbids it"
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
		clause := "it lost at least " + counted(v.ProvenLosses(), "acknowledged write")
		if story := h.story(); story != nil {
			clause += prefixed(", such as ", story.LostChange)
		}
		return clause
	case divergent && incident != nil && incident.Divergence.IsTold() && !incident.DeposedLeader && !breaksStrongerLevel(v):
		return incident.Divergence.Summary
	case divergent && incident != nil && incident.ContradictoryReads > 0 && h.hasPaths():
		return incident.Summary()
	case divergent && incident != nil && incident.DeposedLeader && h.divergentPath() != nil:
		return incident.Summary() + prefixed(" on path ", incident.Path)
	case divergent && breaksStrongerLevel(v) && h.proofClause(checker.Linearizable) != "":
		return h.proofClause(checker.Linearizable)
	case divergent && (incident == nil || incident.ContradictoryReads == 0 || breaksStrongerLevel(v)):
		return h.final.Reason
	case incident != nil && (divergent || incident.DeposedLeader || !breaksStrongerLevel(v)):
		return h.incidentClause()
	}
	return ""
}

// divergentPath returns the incident's path if that is divergent, or else the first named path that is, or nil.
func (j *Judged) divergentPath() (found *PathAnswer) {
	incident := j.Incident()
	for _, p := range j.Paths() {
		isPreferred := found == nil || (incident != nil && incident.Path == p.Name)
		if isPreferred && p.Name != "" && p.Verdict.Verdict == checker.ClassDivergent {
			found = &p
		}
	}
	return found
}

// allowanceSentence says why a finding is no failure, and which flag would make it one.
func (h *headline) allowanceSentence() string {
	if h.Excused() {
		return "It passes only because the policy allows these anomalies."
	}
	text := "The promises allow this"
	paths := h.Paths()
	switch {
	case h.NothingPromised():
		text = "Nothing was promised"
	case h.Ruling.Policy != "":
		text = "The policy allows this"
	case !h.hasPaths():
		text = fmt.Sprintf("The promise (%s) allows this", paths[0].Required)
	case h.divergentPath() != nil:
		text += ": " + h.divergentPath().Promised()
	}
	return fmt.Sprintf("%s. To fail on it, %s.", text, h.failingFlag())
}

// failingFlag returns how to make the finding of a pass a failure.
func (h *headline) failingFlag() string {
	v := h.Verdict
	var conditions []string
	if HadDeposedLeader(v) {
		conditions = append(conditions, string(checker.AboutStaleLeader))
	}
	loss := v.JudgeLoss().Status
	losesWrites := loss == checker.LossProven && !h.onlyCachesLack()
	if losesWrites || loss == checker.LossSuspected {
		conditions = append(conditions, string(checker.AboutLostWrites))
	}
	if h.final.Class == checker.ClassDivergent && !losesWrites {
		conditions = append(conditions, string(checker.AboutDivergence))
	}
	return cmp.Or(prefixed("use --fail-on ", strings.Join(conditions, ",")), "check it again with --require "+string(checker.Linearizable))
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
