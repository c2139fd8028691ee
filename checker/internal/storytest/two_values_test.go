package storytest

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

func TestAStoryOfTwoValuesTellsOnlyTheCutDuringWhichOneWasRead(t *testing.T) {
	const (
		before = "1s a txn [[:append x 1]] info; 2s b txn [[:append x 2]]; "
		read   = "4s a txn [[:r x [1]]]; "
		after  = "20s b txn [[:r y []]]; 21s b txn [[:r x [2]]]"
	)
	for steps, wantsCut := range map[string]bool{
		before + "3s start-isolate a; " + read + "5s stop-isolate a; " + after: true,
		before + "3s start-isolate c; " + read + "5s stop-isolate c; " + after: false,
	} {
		v, err := checker.Check(t.Context(), script.History(t, steps), checker.Options{})
		if err != nil {
			t.Fatal(err)
		}
		if story := v.Incident.Divergence; story.Kind != divergence.TwoValues || strings.Contains(v.Incident.Text, "was cut off") != wantsCut {
			t.Errorf("%s: the story is %s: %s", steps, story.Kind, v.Incident.Text)
		}
	}
}
