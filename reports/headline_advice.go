package reports

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/logs"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/known"
	"github.com/stalemate-io/stalemate/policy"
	"github.com/stalemate-io/stalemate/reports/internal/naming"
)

// chooseAdvice gives a result that has no next step yet its one piece of advice. That is the system's own if it has any.
func (h *headline) chooseAdvice() {
	switch {
	case len(h.nextSteps) > 0:
	case len(h.moreAdvice) > 0:
		h.advice = asSentence(h.moreAdvice[0])
		h.moreAdvice = h.moreAdvice[1:]
	case h.answer() != checker.Violated:
	case h.Verdict.Election != nil && h.Incident() != nil && !h.decidedBy(checker.AboutOutages):
		h.advice = "Let an instance give up its role before its lease or session can expire."
	case h.Verdict.Election == nil:
		h.advice = joinSentences(h.adviceOnFailure(), h.weakerLevelThatPasses())
	}
}

// adviceOnFailure goes by the kind of the failure. It is empty if the failure is not about what clients read.
func (j *Judged) adviceOnFailure() string {
	v := j.Verdict
	f := j.Ruling.Deciding(v)
	proof := j.proofOfHeadline()
	system := known.BySystem[j.System]
	aboutReads := []checker.About{checker.AboutLevel, checker.AboutLog, checker.AboutLostWrites, checker.AboutDivergence, checker.AboutStaleLeader}
	switch {
	case f == nil || f.IsBrokenByMetadata() || !slices.Contains(aboutReads, f.About):
		return ""
	case j.isAboutLoss(proof) && v.Model == checker.MessageQueue.String():
		return cmp.Or(system.LossFix, "Store a message before acknowledging it, and delete it only after a consumer has confirmed it.")
	case j.isAboutLoss(proof):
		return cmp.Or(system.LossFix, "Acknowledge a write only once a majority has it on disk, and elect only a leader that has it.")
	case j.incidentIsReason() && j.Incident().DeposedLeader && j.Final().Class == checker.ClassOrderedLag:
		return cmp.Or(system.StaleLeaderFix, "Let a leader answer only while it holds a lease, or after it asked a majority.")
	case proof == nil:
		return ""
	case subjectOf(v) == checker.OfTransactions && len(proof.Cycle) > 0 && !proof.Kind.Divergent() && breaksStrongerLevel(v):
		return "Run these transactions at a stricter isolation level, or lock what they read."
	case j.onlyLags():
		return "Serve reads from the newest state, not from a cache or a lagging replica."
	}
	return j.whereToLook(naming.Anomaly(v, proof))
}

// whereToLook names an operation or a node only if the verdict shows that it was the wrong one.
func (j *Judged) whereToLook(proof *checker.Anomaly) string {
	if story := j.worstDivergenceStory(); story != nil && story.Blamed != "" && j.incidentIsReason() {
		return "Find out in the logs of " + story.Blamed + " how it came to this state."
	}
	for n := range proof.Witness {
		if op := &proof.Witness[n]; proof.DeadEnd != nil && op.Index == proof.DeadEnd.Operation {
			return fmt.Sprintf("Find out in the system's logs or code how it handled %s (%s %s).", briefDeed(op), PlaceHeading(op), PlaceCell(op))
		}
	}
	return "Find out in the system's logs or code how it handled the proof's operations."
}

// isAboutLoss reports whether the headline tells of writes that are lost or were rolled back. proof may be nil.
func (j *Judged) isAboutLoss(proof *checker.Anomaly) bool {
	lossKinds := []checker.Kind{checker.KindLost, checker.KindLostCommit, checker.KindLogLost, checker.KindRolledBack, checker.Kind(logs.LostWrite)}
	switch {
	case j.onlyCachesLack():
		return false
	case j.incidentIsReason():
		return j.Incident().Kind == checker.EpisodeRolledBack || tellsLoss(j.Incident().Episode)
	}
	return j.Verdict.LostText() != "" || (proof != nil && slices.Contains(lossKinds, proof.Kind))
}

// briefDeed returns what an operation did if that is short, and else only "the operation".
func briefDeed(op *checker.Witness) string {
	if text := Deed(op, " -> ", histories.Value.Display, nil); len(text) <= maxKeyAndValueWidth {
		return text
	}
	return "the operation"
}

// weakerLevelThatPasses names a flag only if this very history would pass with it, and only for a file whose level
// nobody has chosen.
func (j *Judged) weakerLevelThatPasses() string {
	v := j.Verdict
	isDefaultLevel := func(f policy.Finding) bool { return f.From == policy.Promise && f.Level != "" }
	if j.System != "" || len(v.Doubts) > 0 || v.WithLog != nil || len(j.Ruling.Findings) != 1 || !isDefaultLevel(j.Ruling.Findings[0]) {
		return ""
	}
	switch {
	case v.Warns(checker.CodeMaybeLost) || j.isAboutLoss(j.proofOfHeadline()): // a weaker level would only hide that
	case j.onlyLags() && !HadDeposedLeader(v) && v.JudgeLoss().Status == checker.LossSuspected:
		return fmt.Sprintf("If stale reads are allowed, add --require %s, but a missed write may also be lost.", checker.OrderedLag)
	case j.onlyLags() && !HadDeposedLeader(v):
		return fmt.Sprintf("If stale reads are allowed, add --require %s.", checker.OrderedLag)
	case subjectOf(v) == checker.OfMessages && v.Levels[checker.AtLeastOnce] == checker.Holds:
		return fmt.Sprintf("If a message may be delivered again, add --require %s.", checker.AtLeastOnce)
	case subjectOf(v) == checker.OfTransactions && len(v.StrongestHeld) > 0 && v.StrongestHeld[0] != checker.None:
		return fmt.Sprintf("If only %[1]s is promised, add --require %[1]s.", v.StrongestHeld[0])
	}
	return ""
}
