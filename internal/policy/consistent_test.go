package policy_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/testing/reference"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestAResultNeverContradictsItself(t *testing.T) {
	t.Parallel()
	for seed := range uint64(scale.Count(t, 40_000)) {
		random := rand.New(rand.NewPCG(seed, 113))
		story := reference.RandomLeaderStory(random, 20)
		h, err := histories.FromEvents(story.Events())
		if err != nil {
			t.Fatal(err)
		}
		v, err := checker.Check(t.Context(), h, checker.Options{Promise: verdicts.None})
		if err != nil {
			t.Fatal(err)
		}
		limit := time.Duration(2*random.IntN(5)+1) * reference.LeaderStep / 2
		for claim, isMade := range contradictions(v, limit) {
			if isMade {
				t.Fatalf("seed %d, limit %v: %s\n%s", seed, limit, claim, story)
			}
		}
	}
}

func contradictions(v *verdicts.Verdict, limit time.Duration) map[string]bool {
	is := func(about verdicts.About, answer verdicts.Answer) bool {
		return policy.Measure(verdicts.Requirement{About: about, Limit: limit}, v) == answer
	}
	limitMS := float64(limit.Milliseconds())
	hasDeposed := false
	longestMS := 0.0 // for which a deposed leader served stale reads
	for _, e := range v.Episodes {
		if e.DeposedLeader {
			hasDeposed = true
			longestMS = max(longestMS, min(*e.StalenessMS, *e.ToMS-*e.Successor.FromMS))
		}
	}
	worst := v.WorstFailover()
	hasLongOverlap := worst != nil && *worst.OverlapMS > limitMS
	wider := policy.Measure(verdicts.Requirement{About: verdicts.AboutOverlap, Limit: 2 * limit}, v)
	return map[string]bool{
		"the overlap holds beside a longer episode":       is(verdicts.AboutOverlap, verdicts.Holds) && longestMS > limitMS,
		"the overlap does not follow the failovers":       is(verdicts.AboutOverlap, verdicts.Violated) != hasLongOverlap,
		"a limit holds, and a wider one does not":         is(verdicts.AboutOverlap, verdicts.Holds) && wider != verdicts.Holds,
		"stale-leader does not follow the episodes":       is(verdicts.AboutStaleLeader, verdicts.Violated) != hasDeposed,
		"a deposed leader was found, but was not tested":  hasDeposed && !is(verdicts.AboutUntested, verdicts.Holds),
		"writes are lost without a divergence":            is(verdicts.AboutLostWrites, verdicts.Violated) && !is(verdicts.AboutDivergence, verdicts.Violated),
		"a divergent history does not break divergence":   v.Class == verdicts.ClassDivergent && !is(verdicts.AboutDivergence, verdicts.Violated),
		"no write is lost, although some appear to be so": is(verdicts.AboutLostWrites, verdicts.Holds) && v.Warns(verdicts.CodeMaybeLost),
	}
}
