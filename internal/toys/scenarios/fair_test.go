package scenarios

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// treatment is what an act does to its cluster.
type treatment struct {
	Steps []string
	// Reads count from the first fault.
	Reads []time.Duration
}

// treatmentOf leaves out the path quorum, which push lacks.
func treatmentOf(t *testing.T, s *Scenario, index int) (done treatment) {
	p := &player{act: &s.Acts[index], out: new(strings.Builder), info: s.runInfo(index, systems.Simulator)}
	for _, step := range p.act.Steps {
		if step.Verb == "fault" && step.scheduled == nil {
			t.Errorf("line %d: real nodes cannot have this fault", step.Line)
		}
		if !slices.Contains([]string{"system", "say", "expect", "cause", "quorum"}, step.Verb) {
			// Each cuts a controller off from where it commits.
			done.Steps = append(done.Steps, step.Verb+" "+strings.ReplaceAll(step.Text, "lose-controllers", "lose-store"))
		}
	}
	must(t, p.play(t.Context(), func() (stage, error) { return simulate(p.act) }))
	for _, f := range p.verdict.Tested.Faults {
		if !f.TookEffect {
			t.Errorf("act %d was spared %s: %s", index+1, f.Name, f.Why)
		}
	}
	first := slices.IndexFunc(p.events, func(e histories.Event) bool { return e.Process == histories.Nemesis })
	for _, e := range p.events {
		if e.Type == histories.Invoke && e.F == "read" && e.Path != "quorum" {
			done.Reads = append(done.Reads, time.Duration(e.Time-p.events[first].Time))
		}
	}
	return done
}

func TestActsAreFair(t *testing.T) {
	// A write takes a few milliseconds longer in push.
	near := cmp.Comparer(func(a, b time.Duration) bool { return (a - b).Abs() < 100*time.Millisecond })
	for _, name := range Names() {
		t.Run(name, func(t *testing.T) {
			s, err := Load(name)
			must(t, err)
			for i, a := range s.Acts {
				other := slices.IndexFunc(s.Acts, func(b Act) bool { return b.Subject == a.Subject && b.System != a.System })
				if other < 0 {
					t.Fatalf("act %d has no counterpart in the other system", i+1)
				}
				if d := cmp.Diff(treatmentOf(t, s, i), treatmentOf(t, s, other), near); d != "" {
					t.Errorf("acts %d and %d differ:\n%s", i+1, other+1, d)
				}
			}
		})
	}
}
