package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/logs"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/reports/internal/naming"
)

// briefProof writes the proof of the headline, without what the story has said.
func (p *printer) briefProof(j *Judged) {
	all := j.toldProofFirst()
	if len(all) == 0 {
		return
	}
	path := all[0].path
	a := *all[0].anomaly
	incident := j.Incident()
	isTold := incident != nil && incident.Proof != nil && SameOperations(incident.Proof, &a)
	if isTold && (incident.Why != "" || incident.Proof.Cause != "") { // the opening says why
		a.Cause = ""
	}
	a = *naming.Anomaly(j.Verdict, &a)
	if !isTold || !speaksForItself(&a) {
		p.anomaly(path, &a)
		return
	}
	p.anomalyTitle(path, &a)
	p.causeAndProof(&a)
}

// otherFatesOfMessages counts the messages that were lost, came twice, were never sent or never arrived, unless the
// proof is of that kind.
func (j *Judged) otherFatesOfMessages() string {
	proof := j.proofOfHeadline()
	if proof == nil || subjectOf(j.Verdict) != checker.OfMessages {
		return ""
	}
	var fates []string
	for _, fate := range []struct {
		kind logs.Kind
		text string
	}{{logs.LostWrite, "lost"}, {logs.Duplicate, "delivered twice"}, {logs.Unsent, "delivered but never sent"}, {logs.Unseen, "not delivered by the end"}} {
		kind := checker.Kind(fate.kind)
		at := slices.IndexFunc(j.Verdict.Anomalies, func(a checker.Anomaly) bool { return a.Kind == kind && len(a.Witness) > 0 })
		if at >= 0 && kind != proof.Kind {
			op := &j.Verdict.Anomalies[at].Witness[0]
			fates = append(fates, fmt.Sprintf("%s %s, first %s (%s %s)", counted(j.Verdict.AnomalyCounts[kind], "message"), fate.text, op.Value.Display(), PlaceHeading(op), PlaceCell(op)))
		}
	}
	return strings.Join(fates, "; ")
}

// toldProofFirst is proofsOfHeadline, but it begins with the incident's proof if the headline tells that story.
func (j *Judged) toldProofFirst() []told {
	if j.toldProofClause() != "" {
		return j.withIncidentFirst(j.proofsOfHeadline(), "")
	}
	return j.proofsOfHeadline()
}

// proofOfHeadline returns the anomaly that the headline is about, or nil.
func (j *Judged) proofOfHeadline() *checker.Anomaly {
	if all := j.toldProofFirst(); len(all) > 0 {
		return all[0].anomaly
	}
	return nil
}

// speaksForItself reports whether the table of an anomaly's operations shows an old value in full.
func speaksForItself(a *checker.Anomaly) bool {
	_, show := naming.ShortenOperations(a.Witness, maxKeyAndValueWidth)
	needsWords := func(op checker.Witness) bool {
		return op.F == "txn" || Deed(&op, "", show, nil) != Deed(&op, "", histories.Value.Display, nil)
	}
	isOld := a.Kind == checker.KindStale || a.Kind == checker.KindStuck || a.Kind == checker.KindRegress
	return isOld && len(a.Cycle) == 0 && !slices.ContainsFunc(a.Witness, needsWords)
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
		if f.Level.Implies(checker.Serializable) && subjectOf(v) == checker.OfTransactions {
			return isolationFirst(proofsOf(f))
		}
		return proofsOf(f)
	}
	if j.PassesDivergent() && subjectOf(v) == checker.OfTransactions {
		all, _ = j.chosenAnomalies(true)
		return isolationFirst(all)
	}
	incident := j.Incident()
	if incident == nil || breaksStrongerLevel(v) || (j.Final().Class == checker.ClassDivergent && !incident.Diverges()) {
		return all
	}
	return j.withIncidentFirst(all, "")
}

// isolationFirst puts the anomalies that break serializable before the others. For example, a read of an aborted
// write tells more about transactions than the fork that follows from it.
func isolationFirst(all []told) []told {
	var first, rest []told
	for _, t := range all {
		if t.anomaly.Kind.Breaks(checker.Serializable) {
			first = append(first, t)
		} else {
			rest = append(rest, t)
		}
	}
	return append(first, rest...)
}

// proofClause says what the proof of the headline shows. It is empty unless that is an anomaly with a name of
// its own, which explains both why a level is broken and the class.
func (j *Judged) proofClause(broken checker.Level) string {
	all := j.proofsOfHeadline()
	if len(all) == 0 {
		return ""
	}
	kind := all[0].anomaly.Kind
	isTooMild := kind == checker.KindStale && j.Final().Class != checker.ClassOrderedLag
	if kind == checker.KindNotLinearizable || isTooMild || !kind.Breaks(broken) {
		return ""
	}
	if j.Ruling.Basis(j.Verdict) != j.Verdict {
		return titleInSentence(kind) + ", according to the system's own log"
	}
	return cmp.Or(j.toldProofClause(), titleInSentence(kind))
}

// isMereLagBesideProof reports whether the incident only shows a node that was behind, while the headline and its
// proof are about a broken level of transactions or messages.
func (j *Judged) isMereLagBesideProof() bool {
	incident := j.Incident()
	if incident == nil || j.answer() != checker.Violated || !breaksStrongerLevel(j.Verdict) || HadDeposedLeader(j.Verdict) {
		return false
	}
	return incident.Kind == checker.EpisodeLag && incident.ContradictoryReads == 0 && incident.Open == nil && j.breaksItsOnlyLevel()
}
