package requirementtest

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

func TestTheVerifierOfLeadersRefusesOnlyForgedPasses(t *testing.T) {
	failed := failures{}
	defer failed.logCounts(t)
	refused := map[checker.About]int{}
	for seed := range uint64(scale.Count(t, historiesInFull/2)) {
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
		hasTwoBranches := v.AnomalyCounts[checker.KindConflict]+v.AnomalyCounts[checker.KindDualLeader] > 0
		// The verifier is given no stale reads of transactions, and only these show the role of a node in a split brain.
		settings := drawStoreSettings(rand.New(rand.NewPCG(seed, 1)))
		hasTwoLists := settings.Data == lists && settings.Defect == splitBrain
		for requirement, answer := range r.answers(v) {
			isAccepted := false
			switch {
			case answer != checker.Violated, hasTwoLists && requirement != untested:
				continue
			case requirement == staleLeader && !hasTwoBranches: // otherwise a read can be wrong without being stale
				isAccepted = verifier.ForgeNoStaleLeader() == nil
			case requirement == untested && strings.Contains(r.String(), "resigns"): // otherwise the role is open
				isAccepted = verifier.CanForgeTest()
			case requirement.About == checker.AboutOverlap:
				isAccepted = verifier.ForgeOverlap(requirement.Limit) == nil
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
	if min(refused[checker.AboutStaleLeader], refused[checker.AboutUntested], refused[checker.AboutOverlap]) < scale.Floor(t, historiesInFull/100) {
		t.Errorf("too few violations of some kind: %v", refused)
	}
}
