package convert

import (
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
)

func TestOurOwnEventsHaveNothingIdle(t *testing.T) {
	fault := histories.Fault{What: "kill", Declared: true, Deposes: true, NoEffect: "none", Leaked: true, Disks: []histories.DiskLoss{{}}}
	for _, e := range []histories.Event{
		fault.Event("stop-kill", nil), histories.Leads("a", histories.At(1), 1), histories.Claims("a", 1), histories.Resigns("a", 1),
		histories.LeaderOnly{Writes: true}.Event(), histories.Group{Role: "broker", Nodes: []string{"a"}}.Event(),
	} {
		if parts := idlePartsOf(&e); parts != nil {
			t.Errorf("%s: %v", e.F, parts)
		}
	}
}
