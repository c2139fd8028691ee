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
	buts := reservationsOfPass(v)
	if found := h.findingClause(); found != "" {
		h.said = h.finalStatement(found)
		h.allowed = h.allowanceSentence()
		h.untested = Untested(v)
		h.said.rest += prefixed("; also, ", strings.Join(withoutEmpty(buts...), ", and "))
		return
	}
	buts = withoutEmpty(append(buts, untestedClause(v))...)
	if len(buts) == 0 && (v.Tested == nil || h.final.Class == checker.ClassLinearizable) {
		h.said = h.statement()
		return
	}
	h.said = h.finalStatement(h.keptClause() + prefixed(", but ", strings.Join(buts, ", and ")))
	h.addSentence(reasonSentence(h.final.Reason, v))
}

// findingClause returns what follows the class of a history that passes although something went wrong. It is
// empty if nothing did.
func (h *headline) findingClause() string {
	v := h.Verdict
	incident := h.Incident()
	divergent := h.final.Class == checker.ClassDivergent
	switch {
	case v.LostText() != "":
		return ": " + v.LostText()
	case v.ProvenLosses() > 0:
		return ", and lost at least " + counted(v.ProvenLosses(), "acknowledged write")
	case divergent && incident != nil && incident.ContradictoryReads > 0 && h.hasPaths():
		return " on path " + incident.Path + ": " + incident.Summary()
	case divergent && incident != nil && incident.DeposedLeader && h.divergentPath() != nil:
		return " on path " + h.divergentPath().Name + ", and " + incident.Summary()
	case divergent && breaksStrongerLevel(v) && h.proofClause(checker.Linearizable) != "":
		return ": " + h.proofClause(checker.Linearizable)
	case divergent && (incident == nil || incident.ContradictoryReads == 0 || breaksStrongerLevel(v)):
		return ": " + h.final.Reason
	case incident != nil && (divergent || incident.DeposedLeader || !breaksStrongerLevel(v)):
		return ": " + h.incidentClause()
	}
	return ""
}

// divergentPath returns the first named path that is divergent, or nil.
func (j *Judged) divergentPath() *PathAnswer {
	for _, p := range j.Paths() {
		if p.Name != "" && p.Verdict.Verdict == checker.ClassDivergent {
			return &p
		}
	}
	return nil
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
	if v.ProvenLosses() > 0 || v.Warns(checker.CodeMaybeLost) {
		conditions = append(conditions, string(checker.AboutLostWrites))
	}
	if h.final.Class == checker.ClassDivergent && v.ProvenLosses() == 0 {
		conditions = append(conditions, string(checker.AboutDivergence))
	}
	return cmp.Or(prefixed("use --fail-on ", strings.Join(conditions, ",")), "check it again with --require "+string(checker.Linearizable))
}

// reservationsOfPass returns what the user must know about a pass, the gravest first.
func reservationsOfPass(v *checker.Verdict) (clauses []string) {
	clauses = append(clauses, crashClause(v), outageClause(v))
	clauses = append(clauses, misleadingConditions(v)...)
	if v.Warns(checker.CodePowerLossMild) {
		clauses = append(clauses, "the loss of unsynced data was not fully tested")
	}
	return clauses
}
