package reports

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
)

// briefProof writes the proof of the headline, without what the story has said.
func (p *printer) briefProof(j *Judged) {
	all := j.proofsOfHeadline()
	if len(all) == 0 {
		return
	}
	path := all[0].path
	a := *all[0].anomaly
	incident := j.Incident()
	isTold := incident != nil && incident.Proof != nil && SameOperations(incident.Proof, &a)
	if isTold && len(j.Verdict.Advice) == 0 && (incident.Why != "" || incident.Proof.Cause != "") { // the opening says why
		a.Cause = ""
	}
	if !isTold || !speaksForItself(&a) {
		p.anomaly(path, &a)
		return
	}
	p.anomalyTitle(path, &a)
	p.causeAndProof(&a)
}

// speaksForItself reports whether the table of an anomaly's operations shows an old value in full.
func speaksForItself(a *checker.Anomaly) bool {
	needsWords := func(op checker.Witness) bool {
		deed := Deed(&op, " -> ", histories.Value.String, nil)
		return op.F == "txn" || cut(deed) != deed
	}
	isOld := a.Kind == checker.KindStale || a.Kind == checker.KindStuck || a.Kind == checker.KindRegress
	return isOld && !slices.ContainsFunc(a.Witness, needsWords)
}

// proofsOfHeadline returns anomalies, the first of which is the one that the headline is about.
func (j *Judged) proofsOfHeadline() []told {
	v := j.Verdict
	all, _ := j.chosenAnomalies(false)
	if j.incidentIsReason() {
		return j.withIncidentFirst(all, "")
	}
	if ofLog := logAnomalies(v, false); len(ofLog) > 0 {
		return ofLog
	}
	if f := j.Ruling.Deciding(v); f != nil && f.Verdict != nil && len(proofOf(f)) > 0 {
		return proofsOf(f)
	}
	incident := j.Incident()
	if incident == nil || breaksStrongerLevel(v) || (j.Final().Class == checker.ClassDivergent && incident.ContradictoryReads == 0) {
		return all
	}
	return j.withIncidentFirst(all, "")
}
