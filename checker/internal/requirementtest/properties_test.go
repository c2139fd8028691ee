package requirementtest

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

// systems simulate a system from a seed.
var systems = map[string]func(seed uint64) *recording{"stores": simulateStore, "elections": simulateElection}

// historiesInFull is the number of histories of each kind of system in make test-long.
const historiesInFull = 25_000

// failures collects the failing histories of a test by kind.
type failures map[string][]string

func (f failures) add(t *testing.T, kind, history string) {
	t.Fail()
	f[kind] = append(f[kind], history)
}

// logCounts prints how often each kind of failure occurred, with its shortest history.
func (f failures) logCounts(t *testing.T) {
	t.Helper()
	for _, kind := range slices.Sorted(maps.Keys(f)) {
		shortest := slices.MinFunc(f[kind], func(a, b string) int { return strings.Count(a, "\n") - strings.Count(b, "\n") })
		t.Logf("%d times: %s\n%s", len(f[kind]), kind, shortest)
	}
}

func TestRequirementsDoNotHoldOnceADefectIsShown(t *testing.T) {
	for name, simulate := range systems {
		t.Run(name, func(t *testing.T) {
			failed := failures{}
			defer failed.logCounts(t)
			shown := map[string]int{}
			healthyPasses := map[string]int{}
			for seed := range uint64(scale.Count(t, historiesInFull)) {
				r := simulate(seed)
				answers := r.answers(r.check(t))
				for _, requirement := range r.mustNotHold {
					shown[nameOf(requirement)]++
					if answers[requirement] == checker.Holds {
						failed.add(t, nameOf(requirement)+" holds although the history shows a defect", r.String())
					}
				}
				for requirement, answer := range answers {
					if r.isHealthy && answer == checker.Holds {
						healthyPasses[nameOf(requirement)]++
					}
					if r.isHealthy && answer == checker.Violated && requirement != untested {
						failed.add(t, nameOf(requirement)+" is broken by a healthy system", r.String())
					}
				}
			}
			// A checker that decided nothing would have the property too.
			t.Logf("defects shown: %v; passes of healthy systems: %v", shown, healthyPasses)
			for _, requirement := range simulate(0).requirements {
				name := nameOf(requirement)
				if requirement != untested && min(shown[name], healthyPasses[name]) < scale.Floor(t, historiesInFull/20) {
					t.Errorf("%s: %d histories showed a defect, and %d healthy systems passed; both are too few to test", name, shown[name], healthyPasses[name])
				}
			}
		})
	}
}

func TestIrrelevantOperationsChangeNoAnswer(t *testing.T) {
	needs.Declare(t, needs.Slow)
	for name, simulate := range systems {
		t.Run(name, func(t *testing.T) {
			failed := failures{}
			defer failed.logCounts(t)
			for seed := range uint64(scale.Count(t, historiesInFull)) {
				r := simulate(seed)
				additions := slices.Sorted(maps.Keys(r.irrelevant))
				addition := additions[int(seed)%len(additions)]
				history := "added: " + strings.Join(r.irrelevant[addition], "; ") + "\n" + r.String()

				before := r.check(t)
				after := r.check(t, r.irrelevant[addition]...)
				if before.Class != after.Class {
					failed.add(t, addition+" turns "+string(before.Class)+" into "+string(after.Class), history)
				}
				answersAfter := r.answers(after)
				for requirement, answer := range r.answers(before) {
					if answersAfter[requirement] != answer {
						failed.add(t, addition+" turns "+nameOf(requirement)+" from "+string(answer)+" into "+string(answersAfter[requirement]), history)
					}
				}
			}
		})
	}
}
