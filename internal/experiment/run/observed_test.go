package run

import (
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/nemesis"
)

// "kill" stands for every fault that begins with it: one of them is enough.
func TestAFamilyOfFaultsHappenedWithOneOfThem(t *testing.T) {
	struck := []histories.FaultSpan{{Fault: histories.Fault{Name: "kill-node"}}}
	for asked, want := range map[string]bool{"kill": true, "kill-node": true, "kill-leader": false, "pause": false} {
		if meant, _ := nemesis.Parse(asked, nemesis.Settings{}); anyWasInForce(struck, meant) != want {
			t.Errorf("%s: %v", asked, !want)
		}
	}
}
