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
		v, err := checker.Check(t.Context(), h, checker.Options{Promise: checker.None})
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

func contradictions(v *checker.Verdict, limit time.Duration) map[string]bool {
	is := func(about checker.About, answer checker.Answer) bool {
		return policy.Measure(checker.Requirement{About: about, Limit: limit}, v) == answer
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
	wider := policy.Measure(checker.Requirement{About: checker.AboutOverlap, Limit: 2 * limit}, v)
	return map[string]bool{
		"the overlap holds beside a longer episode":       is(checker.AboutOverlap, checker.Holds) && longestMS > limitMS,
		"the overlap does not follow the failovers":       is(checker.AboutOverlap, checker.Violated) != hasLongOverlap,
		"a limit holds, and a wider one does not":         is(checker.AboutOverlap, checker.Holds) && wider != checker.Holds,
		"stale-leader does not follow the episodes":       is(checker.AboutStaleLeader, checker.Violated) != hasDeposed,
		"a deposed leader was found, but was not tested":  hasDeposed && !is(checker.AboutUntested, checker.Holds),
		"writes are lost without a divergence":            is(checker.AboutLostWrites, checker.Violated) && !is(checker.AboutDivergence, checker.Violated),
		"a divergent history does not break divergence":   v.Verdict == checker.ClassDivergent && !is(checker.AboutDivergence, checker.Violated),
		"no write is lost, although some appear to be so": is(checker.AboutLostWrites, checker.Holds) && v.Warns(checker.CodeMaybeLost),
	}
}
