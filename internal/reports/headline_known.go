package reports

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/judging/finding"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/text/known"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// adviceOnKnownCause says that a finding is a known bug or known behaviour of its system, and how to avoid it. Readers
// will dismiss known behaviour, so that is named only if it explains every broken requirement.
func (j *Judged) adviceOnKnownCause(f *finding.Finding) (_ advice, isKnown bool) {
	system, isBuiltIn := known.BySystem[j.System]
	v := j.Verdict
	if bug, fits := j.bugThatFits(f); fits {
		upgrade := fmt.Sprintf("In %s %s, %s. Upgrade to %s or later.", system.Product, bug.Version, bug.What, bug.FixedIn)
		return advice{recognition: ", which fits the known bug " + bug.ID, nextStep: upgrade}, true
	}
	a := advice{recognition: ", which is known behaviour of " + system.Product}
	switch {
	case !isBuiltIn || v.Election != nil || v.Metadata.Differs() || len(Crashes(v)) > 0:
		return a, false
	case f.Kind == finding.StaleLeader:
		// In a pass, the fix replaces the advice to add --fail-on stale-leader, which would fail every healthy Kafka.
		a.nextStep = system.StaleLeaderFix
		return a, j.answer() != verdicts.Undecided && j.showsOnlyStaleLeader(system.StaleLeaderPaths)
	}
	a.nextStep = j.lossAdvice()
	return a, f.Kind == finding.Loss && system.LosesInFailover && j.failsOnlyByLossInFailover()
}

// bugThatFits returns the published bug of the server's version that causes a finding.
func (j *Judged) bugThatFits(f *finding.Finding) (known.Bug, bool) {
	v := j.Verdict
	if j.Run == nil || v.Tested == nil || f.Kind < finding.Anomaly {
		return known.Bug{}, false
	}
	symptom := known.Symptom{Path: f.Path, IsLoss: f.Kind == finding.Loss, Crashed: len(Crashes(v)) > 0, Settings: j.Run.Settings}
	if f.Proof != nil {
		symptom.Kind = f.Proof.Kind
		symptom.IsAboutWrites = isAboutWrites(f.Proof)
		symptom.HasCAS = slices.ContainsFunc(f.Proof.Witness, func(op verdicts.Witness) bool { return op.F == "cas" })
	}
	symptom.Faults = v.Tested.Faults
	symptom.LeaderChanges = v.Tested.LeaderChanges
	return known.BugThatFits(j.System, j.Run.Versions, symptom)
}

// showsOnlyStaleLeader reports whether a run shows nothing worse than lag, has deposed leaders on no other paths than
// these, and breaks only what such a leader breaks.
func (j *Judged) showsOnlyStaleLeader(paths []string) bool {
	loss := j.Verdict.JudgeLoss().Status
	if j.Final().Class != verdicts.ClassOrderedLag || loss == verdicts.LossProven || loss == verdicts.LossSuspected {
		return false
	}
	hasDeposedLeader := map[string]bool{}
	for _, e := range j.Verdict.Episodes {
		if e.DeposedLeader && !slices.Contains(paths, e.Path) {
			return false
		}
		hasDeposedLeader[e.Path] = hasDeposedLeader[e.Path] || e.DeposedLeader
	}
	return j.allBrokenAre(func(f policy.Finding) bool {
		if f.Level == "" {
			return f.About == verdicts.AboutStaleLeader
		}
		return f.Level == verdicts.Linearizable && hasDeposedLeader[PathName(PathVerdict{f.Path, f.Reads}, "")]
	})
}

// failsOnlyByLossInFailover reports whether a run fails because writes were lost, and a change of leader is the only
// possible cause. After a fault that restarts a node, its disk may have lost them instead.
func (j *Judged) failsOnlyByLossInFailover() bool {
	v := j.Verdict
	if j.answer() != verdicts.Violated || v.Tested == nil || len(v.Tested.LeaderChanges) == 0 || v.LostText() == "" {
		return false
	}
	mayLoseData := func(f verdicts.TestedFault) bool {
		return f.Traits.Any(histories.Restarts | histories.Kills | histories.CutsPower | histories.Tears | histories.Wipes)
	}
	if slices.ContainsFunc(v.Tested.Faults, mayLoseData) || v.AnomalyCounts[verdicts.KindPhantom] > 0 {
		return false
	}
	followsFromLoss := []verdicts.About{verdicts.AboutLevel, verdicts.AboutLostWrites, verdicts.AboutDivergence, verdicts.AboutStaleLeader}
	return j.allBrokenAre(func(f policy.Finding) bool { return slices.Contains(followsFromLoss, f.About) })
}

// allBrokenAre reports whether every broken requirement fits.
func (j *Judged) allBrokenAre(fits func(policy.Finding) bool) bool {
	return !slices.ContainsFunc(j.Ruling.Findings, func(f policy.Finding) bool { return f.Counts() == verdicts.Violated && !fits(f) })
}
