package load

import (
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/workloads/leadership"
)

func TestOnlyMovesAreAcceptedOrDeclined(t *testing.T) {
	got := HarmlessIn([]histories.Event{
		{F: "write", Error: leadership.Accepted}, {F: "write", Error: "NOT_CONTROLLER"}, {F: "write", Error: "ELECTION_NOT_NEEDED"},
		{F: "read", Error: "NOT_CONTROLLER"}, {F: "write", Error: "NOT_ENOUGH_REPLICAS"}, {F: "write"},
	})
	if got.Accepted != 1 || got.Declined != 2 {
		t.Errorf("got %+v", got)
	}
}
