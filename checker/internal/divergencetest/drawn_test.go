package divergencetest

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// kindsOf has the kinds of stories that must arise for each kind of data.
var kindsOf = map[data]string{
	registers:    "skipped went-back never-caught-up opposite-orders two-values lost never-written",
	versions:     "skipped went-back never-caught-up two-values lost never-written",
	leaderships:  "skipped went-back never-caught-up two-values never-written",
	sets:         "skipped went-back never-caught-up opposite-orders lost never-written",
	counters:     "skipped went-back never-caught-up lost never-written",
	lists:        "skipped went-back never-caught-up opposite-orders two-values lost never-written",
	transactions: "skipped went-back never-caught-up never-written",
	logs:         "two-values lost never-written",
}

func TestEachStatementOfAStoryIsTrue(t *testing.T) {
	for of, kinds := range kindsOf {
		t.Run(string(of), func(t *testing.T) {
			t.Parallel()
			stories := map[divergence.Kind]int{}
			var divergent, told int
			const readsIntermediateValue = 2037 // among the transactions
			for _, seed := range scale.Seeds(t, 5000, readsIntermediateValue) {
				h := draw(of, int(seed))
				v, err := h.check(t)
				if err != nil {
					continue // there is nothing to check; the floors show that this is rare
				}
				episodes := slices.Concat(v.Episodes, v.OtherDivergences)
				for _, e := range episodes {
					if found := h.falsehoodsOf(e); found != nil {
						t.Fatalf("seed %d: %s\n\n%s\n\n%s", seed, strings.Join(found, "\n"), e.Text, h)
					}
					if e.Divergence != nil {
						stories[e.Divergence.Kind]++
					}
				}
				if v.Warns(verdicts.CodeInternalError) {
					t.Fatalf("seed %d: %q\n%s", seed, v.Warnings(), h)
				}
				if v.Class != checker.ClassDivergent {
					continue
				}
				divergent++
				hasCopies := slices.ContainsFunc(episodes, func(e checker.Episode) bool { return e.Copies != nil })
				if !hasCopies && (of.hasElements() || of == counters) && len(v.Anomalies) > 0 {
					t.Fatalf("seed %d: a divergence has no table\n%s", seed, h)
				}
				if slices.ContainsFunc(episodes, func(e checker.Episode) bool { return e.Divergence.IsTold() }) {
					told++
				}
			}
			t.Logf("%d of %d divergent verdicts are told; stories: %v", told, divergent, stories)
			for kind := range strings.FieldsSeq(kinds) {
				if n := stories[divergence.Kind(kind)]; n < scale.Floor(t, 10) {
					t.Errorf("only %d stories are of the kind %s", n, kind)
				}
			}
		})
	}
}

// falsehoodsOf returns what the story and the table of an episode say, and the history does not show.
func (h *history) falsehoodsOf(e checker.Episode) []string {
	s := &story{history: h}
	s.confirmSteps(e.Story())
	if e.Divergence != nil {
		s.Story = *e.Divergence
		s.lookUpFacts()
		if s.falsehoods != nil {
			return s.falsehoods
		}
		s.confirmWords(e.Story())
	}
	if e.Divergence.IsTold() && e.Proof != nil {
		s.confirmProof(e.Proof)
	}
	if e.Copies != nil {
		s.confirmCopies(e.Copies, e.Proof)
	}
	return s.falsehoods
}

func TestTheSameHistoryGivesTheSameStories(t *testing.T) {
	for of := range kindsOf {
		for seed := range scale.Count(t, 500) {
			encoded := func() []byte {
				v, _ := draw(of, seed).check(t)
				text, err := json.Marshal(v)
				if err != nil {
					t.Fatal(err)
				}
				return text
			}
			if a, b := encoded(), encoded(); !bytes.Equal(a, b) {
				t.Fatalf("%s, seed %d:\n%s\n%s", of, seed, a, b)
			}
		}
	}
}
