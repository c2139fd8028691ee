package checker_test

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/reference"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

const (
	electionStep = reference.ElectionStepMS * time.Millisecond
	// unseenSteps is the longest overlap that a pass allows if the history does not prove it: a second.
	unseenSteps = int(time.Second / electionStep)
)

func verdictOnDrawn(t *testing.T, e reference.Election, withTokens bool) *checker.Verdict {
	t.Helper()
	h := script.History(t, e.Story(withTokens))
	h.ClockError = time.Duration(e.ClockError) * electionStep
	v, err := checker.Check(t.Context(), h, checker.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// electionQuestion is a requirement, with what its answers say about every course of events.
type electionQuestion struct {
	name  string
	about verdicts.About
	judge func(*checker.Verdict, verdicts.About, time.Duration) (checker.Answer, string, verdicts.Assumptions)
	// A failure says that each course breaks it. A pass says that none forbids one, and on an exact record that none
	// breaks it.
	breaks, forbidsPass func(reference.ElectionTruth) bool
}

func electionQuestions(limit int) []electionQuestion {
	type truth = reference.ElectionTruth
	return []electionQuestion{
		{
			"the default", verdicts.AboutOneLeader, (*checker.Verdict).JudgeLeaders,
			func(c truth) bool { return c.Unfenced }, func(c truth) bool { return c.LongestUnfenced > unseenSteps },
		},
		{
			"stale-leader", verdicts.AboutStaleLeader, (*checker.Verdict).JudgeLeaders,
			func(c truth) bool { return c.Overlapped }, func(c truth) bool { return c.Longest > unseenSteps || c.EndsInOverlap },
		},
		{
			"max-overlap", verdicts.AboutOverlap, (*checker.Verdict).JudgeLeaders,
			func(c truth) bool { return c.Longest > limit }, func(c truth) bool { return c.Longest > limit || c.EndsInOverlap || c.LongestHealed > unseenSteps },
		},
		{
			"stale-leader by work", verdicts.AboutStaleLeader, (*checker.Verdict).JudgeWork,
			func(c truth) bool { return c.DoubleWork }, func(c truth) bool { return c.LongestDoubleWork > unseenSteps },
		},
	}
}

func TestNoAnswerOnAnElectionContradictsACourseThatFits(t *testing.T) {
	t.Parallel()
	counts := map[string]int{}
	for seed := range scale.Count(t, 100_000) {
		rng := rand.New(rand.NewPCG(uint64(seed), 1))
		e := reference.DrawElection(rng)
		courses := slices.Collect(e.Courses())
		v := verdictOnDrawn(t, e, true)
		limit := 1 + rng.IntN(16)
		for _, q := range electionQuestions(limit) {
			answer, why, _ := q.judge(v, q.about, time.Duration(limit)*electionStep)
			counts[q.name+" "+string(answer)]++
			for _, course := range courses {
				if mistake := q.mistakeIn(answer, course, e.IsExact()); mistake != "" {
					t.Fatalf("seed %d, %s, limit %d, clock error %d: %s: %s\n%+v\n%s", seed, q.name, limit, e.ClockError, mistake, why, course, e.Story(true))
				}
			}
		}
		if v.Kept == checker.Violated && verdictOnDrawn(t, e, false).Kept == checker.Holds {
			t.Fatalf("seed %d fails, and passes without its tokens: %s", seed, e.Story(true))
		}
	}
	t.Log(counts)
	for _, q := range electionQuestions(0) {
		for _, answer := range []checker.Answer{checker.Holds, checker.Violated, checker.Undecided} {
			if n := counts[q.name+" "+string(answer)]; n < scale.Floor(t, 5000) {
				t.Errorf("%s was %s only %d times", q.name, answer, n)
			}
		}
	}
}

// mistakeIn says how a course contradicts an answer, or returns "".
func (q electionQuestion) mistakeIn(answer checker.Answer, course reference.ElectionTruth, isExact bool) string {
	switch {
	case answer == checker.Violated && !q.breaks(course):
		return "a false failure"
	case answer == checker.Holds && q.forbidsPass(course):
		return "a false pass"
	case !isExact:
	case answer == checker.Holds && q.breaks(course):
		return "a false pass of an exact record"
	case answer == checker.Holds && q.about == verdicts.AboutOverlap && (course.Interrupted || course.LongestHealed > 0):
		return "a pass of an overlap that a fault or a heal ended"
	case answer == checker.Undecided && !course.Overlapped:
		return "no answer on an exact record without an overlap"
	case answer == checker.Undecided && q.about != verdicts.AboutOneLeader && q.breaks(course):
		return "no answer on an exact record with a violation"
	}
	return ""
}
