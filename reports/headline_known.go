package reports

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/known"
	"github.com/stalemate-io/stalemate/policy"
)

// explainKnownBehaviour adds to the headline that a finding is known behaviour of its system, and how to avoid it.
// Readers will dismiss such a finding, so it says nothing unless that behaviour explains every broken requirement.
func (h *headline) explainKnownBehaviour() {
	system, isBuiltIn := known.BySystem[h.System]
	v := h.Verdict
	if !isBuiltIn || v.Election != nil || v.Metadata.Differs() || len(Crashes(v)) > 0 {
		return
	}
	switch {
	case h.PassesBut() == butStaleLeader && h.showsOnlyStaleLeader(system.StaleLeaderPaths):
		// The fix replaces the advice to add --fail-on stale-leader, which would fail every healthy Kafka.
		h.nextSteps = []string{system.StaleLeaderFix}
	case h.answer() != checker.Violated:
		return
	case h.failsOnlyByStaleLeader(system.StaleLeaderPaths):
		h.addNextStep(system.StaleLeaderFix)
	case system.LosesInFailover && h.failsOnlyByLossInFailover():
		h.addNextStep(system.LossFix)
	default:
		return
	}
	h.said.finding += ", which is known behaviour of " + system.Product
	h.moreAdvice = nil
}

// showsOnlyStaleLeader reports whether a run shows nothing worse than lag, and has deposed leaders on no other paths
// than these.
func (j *Judged) showsOnlyStaleLeader(paths []string) bool {
	loss := j.Verdict.JudgeLoss().Status
	if j.Final().Class != checker.ClassOrderedLag || loss == checker.LossProven || loss == checker.LossSuspected {
		return false
	}
	isUnexpected := func(e checker.Episode) bool { return e.DeposedLeader && !slices.Contains(paths, e.Path) }
	return !slices.ContainsFunc(j.Verdict.Episodes, isUnexpected)
}

// failsOnlyByStaleLeader reports whether a run fails because a deposed leader served stale reads on some of these
// paths, and shows nothing worse.
func (j *Judged) failsOnlyByStaleLeader(paths []string) bool {
	if !j.showsOnlyStaleLeader(paths) || !j.incidentIsReason() || !j.Incident().DeposedLeader {
		return false
	}
	hasDeposedLeader := map[string]bool{}
	for _, e := range j.Verdict.Episodes {
		hasDeposedLeader[e.Path] = hasDeposedLeader[e.Path] || e.DeposedLeader
	}
	return j.allBrokenAre(func(f policy.Finding) bool {
		if f.Level == "" {
			return f.About == checker.AboutStaleLeader
		}
		return f.Level == checker.Linearizable && hasDeposedLeader[PathName(PathVerdict{f.Path, f.Verdict}, "")]
	})
}

// failsOnlyByLossInFailover reports whether a run fails because writes were lost, and a change of leader is the only
// possible cause. After a fault that restarts a node, its disk may have lost them instead.
func (h *headline) failsOnlyByLossInFailover() bool {
	v := h.Verdict
	if v.Tested == nil || len(v.Tested.LeaderChanges) == 0 || v.LostText() == "" || h.said.finding != h.lossClause() {
		return false
	}
	mayLoseData := func(f checker.TestedFault) bool {
		return f.Traits.Any(histories.Restarts | histories.Kills | histories.CutsPower | histories.Tears | histories.Wipes)
	}
	if slices.ContainsFunc(v.Tested.Faults, mayLoseData) || v.AnomalyCounts[checker.KindPhantom] > 0 {
		return false
	}
	followsFromLoss := []checker.About{checker.AboutLevel, checker.AboutLostWrites, checker.AboutDivergence, checker.AboutStaleLeader}
	return h.allBrokenAre(func(f policy.Finding) bool { return slices.Contains(followsFromLoss, f.About) })
}

// allBrokenAre reports whether every broken requirement fits.
func (j *Judged) allBrokenAre(fits func(policy.Finding) bool) bool {
	return !slices.ContainsFunc(j.Ruling.Findings, func(f policy.Finding) bool { return f.Counts() == checker.Violated && !fits(f) })
}
