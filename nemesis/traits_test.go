package nemesis

import (
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// Runs of earlier releases record only the names of faults. The traits that are derived from a name
// must equal the traits that a run records today.
func TestNamesOfReleasedFaultsSuggestTheirTraits(t *testing.T) {
	for _, f := range Catalog(Settings{}) {
		guessed := histories.FaultSpans([]histories.Event{{F: "start-" + f.Name()}})[0].Traits
		if guessed != 0 && guessed != f.Traits() {
			t.Errorf("%s has the traits %q, and its name suggests %q", f.Name(), f.Traits(), guessed)
		}
		if f.Family() == "" || f.Family() == Own {
			t.Errorf("%s has the family %q", f.Name(), f.Family())
		}
	}
}

func TestAnOwnFaultIsNotWhatItsNameSuggests(t *testing.T) {
	for _, name := range []string{"kill", "skill-test", "unpause-x", "bother-leader"} {
		faults, err := Parse(name, Settings{Own: []Fault{New(name, nil, nil)}})
		if err != nil || !slices.Equal(faultNames(faults), []string{name}) {
			t.Fatalf("%s stands for %v: %v", name, faultNames(faults), err)
		}
		for _, traits := range []histories.Traits{0, histories.Cuts} {
			f := faults[0].WithTraits(traits)
			span := histories.FaultSpans([]histories.Event{Disruption{}.recorded(f).Event("start-"+name, nil)})[0]
			if span.Traits != traits || !span.Declared || f.Target() != "" || f.Family() != Own {
				t.Errorf("%s with %q, aimed at %q: recorded %+v", name, traits, f.Target(), span)
			}
		}
	}
}
