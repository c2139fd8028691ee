package checker_test

import (
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

// The story of these transactions is not among the episodes. Programs still expect the incident to count reads.
func TestIncidentWithAStoryKeepsTheFieldsOfItsEpisode(t *testing.T) {
	h := script.History(t, `txn [[:w x 1] [:w x 2]]; n2 txn [[:r x 1]]; txn [[:w y 3]]; n2 txn [[:r y 3]]; n2 txn [[:r y nil]]`)
	v, err := checker.Check(t.Context(), h, checker.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if len(v.OtherDivergences) == 0 || len(v.Episodes) == 0 {
		t.Fatalf("want a story beside the episodes, got %d and %d", len(v.OtherDivergences), len(v.Episodes))
	}
	incident := v.Incident
	episode := v.Episodes[0]
	if incident.Divergence != v.OtherDivergences[0].Divergence {
		t.Errorf("the incident does not tell the story: %s", incident.Text)
	}
	if incident.Proof == nil || incident.StaleReads != episode.StaleReads || incident.StalenessMS != episode.StalenessMS {
		t.Errorf("the incident %+v lacks fields of the episode %+v", incident.Episode, episode)
	}
	if v.IncidentBy(nil) != incident {
		t.Error("IncidentBy returns another incident, which would lack the quotes of a run")
	}
}
