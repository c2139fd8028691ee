package catalog_test

import (
	"errors"
	"math/rand/v2"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/checker/internal/checktest"
	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/checker/internal/modeltest"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// What the rules say about the weaker levels is what the searches say.
func TestRulesOfTheLibraryGiveTheLevelsOfTheSearches(t *testing.T) {
	for _, m := range []checker.Model{checker.Counter, checker.KeyValue} {
		phantoms := 0
		for seed := range modeltest.Histories(t) {
			r := rand.New(rand.NewPCG(uint64(seed), 79))
			g := modeltest.Game{Model: checktest.ObjectOf(m), Clients: 1 + r.IntN(4), Operations: 3 + r.IntN(9), Unknown: 0.1, Variant: r.IntN(2) == 0, Wrong: 2}
			if m == checker.Counter {
				g.Values = 4
			}
			h, _ := g.Play(t, r)
			got, err := checker.Check(t.Context(), h, checker.Options{Model: m})
			if errors.Is(err, checker.ErrNothingChecked) {
				continue
			} else if err != nil {
				t.Fatal(err)
			}
			want, err := checker.Check(t.Context(), h, checker.Options{Model: m, Engine: verdicts.EngineWindowed})
			if err != nil {
				t.Fatal(err)
			}
			for level, answer := range want.Levels {
				if answer != checker.Undecided && got.Levels[level] != answer {
					modeltest.LogOperations(t, h)
					t.Fatalf("%s, seed %d: %s is %s, and by the searches %s", m, seed, level, got.Levels[level], answer)
				}
			}
			phantoms += got.AnomalyCounts[verdicts.KindPhantom]
		}
		if modeltest.Histories(t) >= 200 && phantoms == 0 {
			t.Errorf("%s: no read was invented, so the agreement says little", m)
		}
	}
}

// A search stops at its limit on memory, however large the states of a model are.
func TestMemoryCountsTheTextOfStates(t *testing.T) {
	h, _ := modeltest.Game{Model: model.Counter, Clients: 1, Operations: 400, Values: 1}.Play(t, rand.New(rand.NewPCG(1, 1)))
	made := 0
	growing := checker.NewModel(checker.Definition[[1]struct{ text any }]{
		Name: "growing", Reads: []string{"read"}, Updates: []string{"add"},
		Step: func(s [1]struct{ text any }, op checker.Op) ([1]struct{ text any }, bool) {
			text, _ := s[0].text.(string)
			if op.F == "add" {
				s[0].text, made = text+string(make([]byte, 1024)), max(made, len(text)/1024+1)
			}
			return s, true
		},
	})
	v, err := checker.Check(t.Context(), h, checker.Options{Model: growing, MemoryMB: 1})
	if err != nil {
		t.Fatal(err)
	}
	if held := made * (made + 1) / 2 << 10; v.Kept != checker.Undecided || held > 2<<20 {
		t.Errorf("%s (%s) with %d bytes of states; want undecided within about 1 MB", v.Kept, v.Reason, held)
	}
}

// A user's model gets none of the checks of a built-in model with its name.
func TestTheNameOfAUsersModelChangesNothing(t *testing.T) {
	halving := func(name string) checker.Model {
		return checker.NewModel(checker.Definition[int64]{Name: name, Reads: []string{"read"}, Updates: []string{"add"}, Step: func(n int64, op checker.Op) (int64, bool) {
			if op.F == "read" {
				return n, op.Output == histories.Int(n)
			}
			added, _ := op.Input.AsInt()
			return n/2 + added, true
		}})
	}
	const start = "0s..1s add 8; 2s..3s 1: read 8; 4s..5s add 1; 6s..7s 1: read 5; "
	for history, want := range map[string]checker.Class{start + "8s..9s read 5": checker.ClassLinearizable, start + "8s..9s read 8": checker.ClassOrderedLag, start + "8s..9s read 9": checker.ClassDivergent} {
		for _, m := range checker.Models() {
			v, err := checker.Check(t.Context(), script.History(t, script.Untimed, history), checker.Options{Model: halving(m.String())})
			if err != nil || v.Class != want || v.Model != m.String() || v.Levels[checker.MonotonicReads] == checker.Violated {
				t.Errorf("called %s, %s: %v, %+v", m, history, err, v)
			}
		}
	}
}
