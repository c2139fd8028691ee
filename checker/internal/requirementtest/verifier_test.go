package requirementtest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// conditionsOnLeaders are the conditions that the verifier of leaders answers.
var conditionsOnLeaders = []verdicts.About{verdicts.AboutStaleLeader, verdicts.AboutOverlap, verdicts.AboutUntested}

func TestTheVerifierConfirmsHealthyPassesAboutLeaders(t *testing.T) {
	t.Parallel()
	failed := failures{}
	defer failed.logCounts(t)
	for seed := range uint64(scale.Count(t, historiesInFull/2)) {
		r := simulateStore(seed)
		v := r.check(t)
		for _, verification := range v.Facts.Verifications {
			// In a broken store, the verifier may suspect a real loss that a sum hides from the checks.
			isAboutData := verification.About == verdicts.AboutLostWrites || verification.About == verdicts.AboutDivergence
			if verification.Refusal != "" && (r.isHealthy || !isAboutData) {
				failed.add(t, "a right pass is refused", verification.Refusal+"\n"+r.String())
			}
		}
		// A store with a defect may have no order, and so lose a pass.
		if !r.isHealthy || v.Levels[checker.Linearizable] == checker.Holds {
			continue
		}
		for _, requirement := range r.requirements {
			if !slices.Contains(conditionsOnLeaders, requirement.About) {
				continue
			}
			answer, _, _ := v.JudgeLeaders(requirement.About, requirement.Limit)
			if _, wasAsked := v.Verification(requirement.About); answer == checker.Holds && !wasAsked {
				failed.add(t, "a pass of "+nameOf(requirement)+" is not verified", r.String())
			}
		}
	}
}

// A requirement is violated if the simulator knows that the history shows a defect, or if the checks find one.
func TestTheVerifierAloneRefusesEveryViolationAboutLeaders(t *testing.T) {
	needs.Declare(t, needs.Slow)
	t.Parallel()
	const minStores = 600 // enough for a violation of each condition in each kind of store
	failed := failures{}
	defer failed.logCounts(t)
	refused := map[string]int{}
	kinds := map[string]bool{}
	for seed := range uint64(max(minStores, scale.Count(t, historiesInFull/2))) {
		r := simulateStore(seed)
		verifier := checktest.NewLeaderVerifier(t, script.History(t, r.steps...))
		if verifier == nil {
			continue
		}
		settings := drawStoreSettings(rand.New(rand.NewPCG(seed, 1)))
		ownKinds := kindsOfStore(settings, verifier.HasOrder())
		for _, kind := range ownKinds {
			kinds[kind] = true
		}
		v := r.check(t)
		for requirement, answer := range r.answers(v) {
			// The checks also blame a deposed leader for returning its own lost write, which is not a stale read.
			mayBeAboutLoss := requirement == staleLeader && v.ProvenLosses() > 0
			// If nothing shows when the old leader stepped down, any later read may have tested it.
			isRoleOpen := requirement == untested && !showsSteppingDown(r, settings)
			isViolated := (answer == checker.Violated && !mayBeAboutLoss && !isRoleOpen) || slices.Contains(r.mustNotHold, requirement)
			if !isViolated || !slices.Contains(conditionsOnLeaders, requirement.About) {
				continue
			}
			if canForge(verifier, requirement) {
				failed.add(t, "a forged pass of "+nameOf(requirement)+" is accepted", r.String())
				continue
			}
			for _, kind := range ownKinds {
				refused[fmt.Sprint(requirement.About, " in ", kind)]++
			}
		}
	}
	t.Logf("forged passes that were refused: %v", refused)
	for kind := range kinds {
		for _, about := range conditionsOnLeaders {
			if refused[fmt.Sprint(about, " in ", kind)] == 0 {
				t.Errorf("no violation of %s was generated in %s", about, kind)
			}
		}
	}
}

func showsSteppingDown(r *recording, s storeSettings) bool {
	recordsResignation := slices.ContainsFunc(r.steps, func(step string) bool { return strings.Contains(step, " resigns") })
	answersAsFollower := s.AnswersHaveTerms && !s.OnlyLeadersRead
	return recordsResignation || answersAsFollower
}

// kindsOfStore returns the kinds of histories to which a store's belongs.
func kindsOfStore(s storeSettings, hasOrder bool) []string {
	if !hasOrder {
		return []string{"histories without an order"}
	}
	kinds := []string{string(s.Data)}
	if s.AnswersHaveTerms && !s.RecordsLeaders {
		kinds = append(kinds, "histories with terms only on answers")
	}
	if s.HasTimeouts && s.Data == counters {
		kinds = append(kinds, "counters with timeouts")
	}
	return kinds
}

func canForge(verifier *checktest.LeaderVerifier, requirement checker.Requirement) bool {
	switch requirement {
	case staleLeader:
		return verifier.CanForgeNoStaleLeader()
	case untested:
		return verifier.CanForgeTest()
	default:
		return verifier.CanForgeOverlap(requirement.Limit)
	}
}
