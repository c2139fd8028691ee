package requirementtest

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/internal/testing/asyncstore"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestThePassesOfHealthyStoresAboutLossesAreVerified(t *testing.T) {
	t.Parallel()
	failed := failures{}
	defer failed.logCounts(t)
	requireVerified := func(v *checker.Verdict, history string) {
		if v.Levels[checker.Linearizable] == checker.Holds {
			return
		}
		verification, wasAsked := v.Verification(verdicts.AboutLostWrites)
		if v.JudgeLoss().Status == verdicts.LossNone && (!wasAsked || verification.Refusal != "") {
			failed.add(t, "the absence of losses is not verified", verification.Refusal+"\n"+history)
		}
		if verification, _ := v.Verification(verdicts.AboutDivergence); verification.Refusal != "" {
			failed.add(t, "the absence of divergence is refused", verification.Refusal+"\n"+history)
		}
	}
	for _, seed := range scale.Seeds(t, runsInFull/2, 5645) {
		if r := simulateStore(seed); r.isHealthy {
			requireVerified(r.check(t), r.String())
		}
		run := asyncstore.Simulate(seed)
		if story := run.Render(run.Recorded); story.IsHealthy {
			requireVerified(checkStory(t, story, checker.Options{Promise: checker.None}), story.String())
		}
	}
}

// In the next two tests the checker's answer is always "holds", so the verifier alone has to refuse each violation. They
// count the violations that have an order of all operations, since only the definitions of losses and stuck nodes refuse those.

func TestTheVerifierRefusesEveryLossAndStuckNodeOfAnAsynchronousStore(t *testing.T) {
	t.Parallel()
	const runs = 30_000
	failed := failures{}
	defer failed.logCounts(t)
	withOrder := map[string]int{}
	for seed := range uint64(scale.Count(t, runs)) {
		run := asyncstore.Simulate(seed)
		if seed%50 == 0 {
			run = asyncstore.SimulateLastWriteLost(seed)
		}
		story := run.Render(run.Recorded)
		if !story.ShowsLoss && !story.ShowsStuck {
			continue
		}
		forged := checktest.ForgePassesOfLosses(t, script.History(t, story.Steps...), logOf(t, story))
		if forged.NoLoss && story.ShowsLoss {
			failed.add(t, "a forged pass of lost-writes is accepted: "+story.Kind, story.String())
		}
		if forged.NoDivergence {
			failed.add(t, "a forged pass of divergence is accepted: "+story.Kind, story.String())
		}
		if forged.HasOrder {
			withOrder[story.Kind]++
		}
	}
	t.Logf("violations that have an order: %v", withOrder)
	for _, kind := range []string{"write", "add", "count"} {
		if withOrder[kind] < scale.Floor(t, runs/200) {
			t.Errorf("too few violations of the kind %s", kind)
		}
	}
}

func TestTheVerifierRefusesEveryLossAndStuckNodeAfterAFailover(t *testing.T) {
	t.Parallel()
	const runs = 30_000
	failed := failures{}
	defer failed.logCounts(t)
	withOrder := map[dataType]int{}
	for _, seed := range scale.Seeds(t, runs, 574, 990, 1524, 8074, 27716) {
		r := simulateStore(seed)
		showsLoss := slices.Contains(r.mustNotHold, lostWrites)
		if !showsLoss && !slices.Contains(r.mustNotHold, divergence) {
			continue
		}
		data := drawStoreSettings(rand.New(rand.NewPCG(seed, 1))).Data
		forged := checktest.ForgePassesOfLosses(t, script.History(t, r.steps...), nil)
		if forged.NoLoss && showsLoss {
			failed.add(t, "a forged pass of lost-writes is accepted: "+string(data), r.String())
		}
		if forged.NoDivergence {
			failed.add(t, "a forged pass of divergence is accepted: "+string(data), r.String())
		}
		if forged.HasOrder {
			withOrder[data]++
		}
	}
	t.Logf("violations that have an order: %v", withOrder)
	for _, data := range dataTypes {
		if withOrder[data] < scale.Floor(t, runs/500) {
			t.Errorf("too few violations with %s", data)
		}
	}
}
