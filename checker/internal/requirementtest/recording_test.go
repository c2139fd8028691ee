package requirementtest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// recording is what a simulated system did, and what is true about it.
type recording struct {
	// about describes the system.
	about string
	// steps are in the notation of package script. Each has its time.
	steps []string
	// requirements lists the requirements that apply to the system.
	requirements []checker.Requirement
	// isHealthy is set if the system has no defect, and so breaks none of the requirements.
	isHealthy bool
	// mustNotHold lists the requirements that the system's defect breaks, if the recording shows the defect.
	mustNotHold []checker.Requirement
	// irrelevant has, by name, further steps that have nothing to do with the defect.
	irrelevant map[string][]string
}

// step formats one step of a history. Times are in milliseconds.
func step(at int, format string, arguments ...any) string {
	return fmt.Sprintf("%dms ", at) + fmt.Sprintf(format, arguments...)
}

func (r *recording) record(at int, format string, arguments ...any) {
	r.steps = append(r.steps, step(at, format, arguments...))
}

// noteEvidence says that the recording now shows a defect which breaks a requirement.
func (r *recording) noteEvidence(requirement checker.Requirement) {
	if !slices.Contains(r.mustNotHold, requirement) {
		r.mustNotHold = append(r.mustNotHold, requirement)
	}
}

func (r *recording) String() string { return r.about + "\n" + strings.Join(r.steps, "\n") }

// check returns the verdict of the recording, with some further steps. Nothing is promised, so that only the requirements count.
func (r *recording) check(t *testing.T, further ...string) *checker.Verdict {
	t.Helper()
	verdict, err := checker.Check(t.Context(), script.History(t, slices.Concat(further, r.steps)...), checker.Options{Promise: checker.None})
	if err != nil {
		t.Fatalf("%v\n%s\n%s", err, strings.Join(further, "\n"), r)
	}
	if verdict.Warns(verdicts.CodeInternalError) {
		t.Fatalf("%q\n%s\n%s", verdict.Warnings(), strings.Join(further, "\n"), r)
	}
	return verdict
}

func (r *recording) answers(verdict *checker.Verdict) map[checker.Requirement]checker.Answer {
	answers := map[checker.Requirement]checker.Answer{}
	for _, requirement := range r.requirements {
		answers[requirement] = policy.Measure(requirement, verdict)
	}
	return answers
}

func nameOf(requirement checker.Requirement) string {
	if requirement.ByWork {
		return string(requirement.About) + " by work"
	}
	return string(requirement.About)
}

func drawOverlapLimit(random *rand.Rand) time.Duration {
	return oneOf(random, 1100*time.Millisecond, 2*time.Second, 5*time.Second, 10*time.Minute)
}

func oneOf[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

func chance(random *rand.Rand, percent int) bool { return random.IntN(100) < percent }
