package leaders_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/reference"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// comparison compares both conditions with the reference. They must never give the opposite answer, and must name an
// assumption if they decide what the facts leave open.
type comparison struct {
	*testing.T
	counts map[string]int
}

func (c comparison) compare(s reference.LeaderStory, limit int) {
	h, err := histories.FromEvents(s.Events())
	if err != nil {
		c.Fatal(err)
	}
	if repeatsLeads(h) {
		return
	}
	v := check(c.T, h)
	staleLeader, overlap := s.Conditions(limit)
	for about, want := range map[verdicts.About]reference.Possible{verdicts.AboutStaleLeader: staleLeader, verdicts.AboutOverlap: overlap} {
		got, why, assumes := v.JudgeLeaders(about, time.Duration(limit)*reference.LeaderStep+reference.LeaderStep/2)
		kind := fmt.Sprint(about, ": ", want, ", ", got)
		c.counts[kind]++
		isOpposite := (want == reference.Yes && got == checker.Holds) || (want == reference.No && got == checker.Violated)
		isSilentGuess := want == reference.Either && got != checker.Undecided && assumes == 0
		if isOpposite || isSilentGuess {
			c.counts["wrong: "+kind]++
			if c.counts["wrong: "+kind] <= 6 {
				c.Errorf("%s (limit %d, %s, assumptions %b)\n%s", kind, limit, why, assumes, s)
			}
		}
	}
}

// conclude checks that the conditions do not get by with undecided. They may leave some violations open, since they
// accuse only nodes whose terms are recorded, and judge one operation at a time. minOverlapPasses is the percentage of the
// stories that must pass max-overlap, among those that keep its limit.
func (c comparison) conclude(minOverlapPasses int) {
	for _, kind := range slices.Sorted(maps.Keys(c.counts)) {
		c.Logf("%8d %s", c.counts[kind], kind)
	}
	for _, about := range []string{"stale-leader", "max-overlap"} {
		c.expectDecided(about+": yes, ", checker.Violated, 60)
	}
	c.expectDecided("stale-leader: no, ", checker.Holds, 95)
	c.expectDecided("max-overlap: no, ", checker.Holds, minOverlapPasses)
}

func (c comparison) expectDecided(kind string, right checker.Answer, percent int) {
	decided := c.counts[kind+string(right)]
	all := decided + c.counts[kind+string(checker.Undecided)]
	if decided == 0 || 100*decided < percent*all {
		c.Errorf("%sbut only %d of %d are decided", kind, decided, all)
	}
}

func compareAll(t *testing.T, moves int, recordings []reference.Recording) {
	t.Parallel()
	c := comparison{t, map[string]int{}}
	for _, r := range recordings {
		for s := range reference.AllLeaderStories(r, moves) {
			c.compare(s, 0)
		}
	}
	c.conclude(95)
}

func TestAllStoriesOfOneMoveAgreeWithTheEnumeration(t *testing.T) {
	needs.Declare(t, needs.Slow)
	compareAll(t, 1, reference.Recordings())
}

func TestAllStoriesOfTwoMovesAgreeWithTheEnumeration(t *testing.T) {
	needs.Declare(t, needs.Long)
	compareAll(t, 2, reference.Recordings())
}

// If no term can be missing, there are few courses of events, so the stories can be longer.
func TestAllStoriesOfRunsAgreeWithTheEnumeration(t *testing.T) {
	needs.Declare(t, needs.Slow)
	moves := 2
	if scale.Count(t, 100) >= 100 {
		moves = 3
	}
	compareAll(t, moves, []reference.Recording{
		{Members: true, Dated: true, Epochs: true},
		{Members: true, Dated: true, Epochs: true, LeaderOnlyReads: true, LeaderOnlyWrites: true},
	})
}

func TestDrawnStoriesAgreeWithTheEnumeration(t *testing.T) {
	t.Parallel()
	c := comparison{t, map[string]int{}}
	for seed := range uint64(scale.Count(t, 20_000)) {
		random := rand.New(rand.NewPCG(seed, 98))
		c.compare(reference.RandomLeaderStory(random, 14), random.IntN(5))
	}
	c.conclude(94)
}

// With less in its history, a story may become undecided or need an assumption. It never gets a wrong answer without
// one.
func TestDrawnStoriesWithoutSomeTimesOrNodesAgreeWithTheEnumeration(t *testing.T) {
	t.Parallel()
	for _, seed := range scale.Seeds(t, 5000, 1069, 1315) {
		random := rand.New(rand.NewPCG(seed, 99))
		s := reference.RandomLeaderStory(random, 14)
		events := s.Events()
		for i := range events {
			switch e := &events[i]; {
			case seed%3 == 0, seed%3 == 1 && e.F == "write":
				e.Time = histories.UnknownTime
			case seed%3 == 2 && e.Process.IsClient() && e.Process.Client%3 == 0:
				e.Node = ""
			}
		}
		h, err := histories.FromEvents(events)
		if err != nil {
			t.Fatal(err)
		}
		got, _, assumes := check(t, h).JudgeLeaders(verdicts.AboutStaleLeader, 0)
		if got == checker.Undecided || assumes != 0 || repeatsLeads(h) {
			continue
		}
		if want, _ := s.Conditions(0); want == reference.Either || (want != reference.Impossible && (want == reference.Yes) != (got == checker.Violated)) {
			t.Errorf("seed %d: got %s, want %s\n%s", seed, got, want, s)
		}
	}
}

// repeatsLeads reports whether the format reads a story as another one, in which some "leads" is a claim.
func repeatsLeads(h *histories.History) bool {
	return slices.ContainsFunc(h.RoleReports(), func(r histories.RoleReport) bool { return r.Repeated })
}

// check also fails the test if the verifier refuses a claim about leaders.
func check(t *testing.T, h *histories.History) *checker.Verdict {
	t.Helper()
	v, err := checker.Check(t.Context(), h, checker.Options{Promise: checker.None})
	if err != nil {
		t.Fatal(err)
	}
	if v.Warns(verdicts.CodeInternalError) {
		t.Fatal(v.Warnings())
	}
	for _, about := range []verdicts.About{verdicts.AboutStaleLeader, verdicts.AboutUntested, verdicts.AboutOverlap} {
		if answer, _ := v.Verification(about); answer.Refusal != "" {
			t.Errorf("%s: %s\n%+v", about, answer.Refusal, h.Faults)
		}
	}
	v.Tested = checker.NewTested(h, checker.Model{})
	return v
}
