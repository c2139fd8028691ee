package own

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// ledByB is a cluster that can only be asked who leads.
type ledByB struct{ systems.Cluster }

func (ledByB) Abilities() systems.ClusterAbilities { return systems.ClusterAbilities{} }

func (ledByB) Leader(context.Context) (string, error) { return "b", nil }

func TestAFaultCanBeAimedAtTheLeader(t *testing.T) {
	for _, test := range []struct {
		rule, other, fault, target string
		deposes                    bool
	}{
		{"on", "a", "break: 'stop ${node}', on: leader", "b", true},
		{"a placeholder", "a", "break: 'stop ${leader}'", "b", true},
		{"a node", "a", "break: 'stop ${node}', on: a", "a", false},
		{"a node that is called leader", "leader", "break: 'stop ${node}', on: leader", "leader", false},
	} {
		t.Run(test.rule, func(t *testing.T) {
			s, err := read(t, "processes: {b: x, "+test.other+": x}\nleader: who\n"+aClient+aRead+"faults: [{name: stop, heal: y, "+test.fault+"}]\n")
			must(t, err)
			must(t, s.Check(systems.Processes)) // a run checks more than once
			f := s.OwnFaults()[0]
			d, err := f.Plan(t.Context(), ledByB{}, rand.New(rand.NewPCG(1, 1)))
			must(t, err)
			if f.Deposes() != test.deposes || d.Deposes != test.deposes || !slices.Equal(d.Targets, []string{test.target}) {
				t.Errorf("deposes: %v; %+v", f.Deposes(), d)
			}
		})
	}
}

func TestAFaultSaysWhatItDoes(t *testing.T) {
	const file = "processes: {a: x}\n" + aClient + aRead + "faults: [{name: kill-it, break: x, heal: y%s}]\n"
	for key, want := range map[string]histories.Traits{
		"": 0, ", traits: []": 0, ", traits: pauses": histories.Pauses, ", traits: [kills, wipes]": histories.Kills | histories.Wipes,
	} {
		s, err := read(t, fmt.Sprintf(file, key))
		must(t, err)
		if got := s.OwnFaults()[0].Traits(); got != want {
			t.Errorf("%q: found %q, expected %q", key, got, want)
		}
	}
	if _, err := read(t, fmt.Sprintf(file, ", traits: [kill]")); err == nil || !strings.Contains(err.Error(), "did you mean kills?") {
		t.Errorf("an unknown trait: %v", err)
	}
}
