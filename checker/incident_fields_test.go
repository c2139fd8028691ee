package checker_test

import (
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

// The story of these transactions is not among the episodes. The incident must not borrow from one of these.
func TestIncidentWithAStoryTakesNothingFromOtherEpisodes(t *testing.T) {
	h := script.History(t, `txn [[:w x 1] [:w x 2]]; n2 txn [[:r x 1]]; txn [[:w y 3]]; n2 txn [[:r y 3]]; n2 txn [[:r y nil]]`)
	v, err := checker.Check(h, checker.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if len(v.OtherDivergences) == 0 || len(v.Episodes) == 0 {
		t.Fatalf("want a story beside the episodes, got %d and %d", len(v.OtherDivergences), len(v.Episodes))
	}
	incident := v.Incident
	if incident.Episode != v.OtherDivergences[0] || incident.Proof == nil {
		t.Errorf("the incident is %+v, want %+v with a proof", incident.Episode, v.OtherDivergences[0])
	}
	if v.IncidentBy(nil) != incident {
		t.Error("IncidentBy returns another incident, which would lack the quotes of a run")
	}
}
