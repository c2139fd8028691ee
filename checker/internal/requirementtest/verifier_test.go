package requirementtest

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestTheVerifierOfLeadersRefusesOnlyForgedPasses(t *testing.T) {
	failed := failures{}
	defer failed.logCounts(t)
	refused := map[verdicts.About]int{}
	for _, seed := range scale.Seeds(t, historiesInFull/2) {
		r := simulateStore(seed)
		v := r.check(t)
		for _, refusal := range checktest.Refusals(v) {
			failed.add(t, "a right pass is refused", refusal+"\n"+r.String())
		}
		verifier := checktest.NewLeaderVerifier(t, script.History(t, r.steps...))
		if verifier == nil {
			continue
		}
		if err := verifier.ConfirmNoStaleLeader(v); err != nil {
			failed.add(t, "a right pass of stale-leader is refused", err.Error()+"\n"+r.String())
		}
		hasTwoBranches := v.AnomalyCounts[verdicts.KindConflict]+v.AnomalyCounts[verdicts.KindDualLeader] > 0
		// The verifier is given no stale reads of lists or counters, and only these show the role of a node in a split brain.
		settings := drawStoreSettings(rand.New(rand.NewPCG(seed, 1)))
		hidesRoles := (settings.Data == lists || settings.Data == counters) && settings.Defect == splitBrain
		for requirement, answer := range r.answers(v) {
			isAccepted := false
			switch {
			case answer != checker.Violated, hidesRoles && requirement != untested:
				continue
			case requirement == staleLeader && !hasTwoBranches: // otherwise a read can be wrong without being stale
				isAccepted = verifier.CanForgeNoStaleLeader()
			case requirement == untested && strings.Contains(r.String(), "resigns"): // otherwise the role is open
				isAccepted = verifier.CanForgeTest()
			case requirement.About == verdicts.AboutOverlap:
				isAccepted = verifier.CanForgeOverlap(requirement.Limit)
			default:
				continue
			}
			if isAccepted {
				failed.add(t, "a forged pass of "+nameOf(requirement)+" is accepted", r.String())
			} else {
				refused[requirement.About]++
			}
		}
	}
	t.Logf("forged passes that were refused: %v", refused)
	if min(refused[verdicts.AboutStaleLeader], refused[verdicts.AboutUntested], refused[verdicts.AboutOverlap]) < scale.Floor(t, historiesInFull/100) {
		t.Errorf("too few violations of some kind: %v", refused)
	}
}
