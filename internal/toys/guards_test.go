package toys

import (
	"context"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
)

// TestClientsSeeTheEffectOfGuards tries only a few seeds. "stalemate lab guards" tries
// more.
func TestClientsSeeTheEffectOfGuards(t *testing.T) {
	needs.Declare(t, needs.Slow)
	guarded := 5
	if !scale.Full(t) {
		guarded = 1
	}
	for _, e := range VisibleGuards() {
		t.Run(e.System+" without "+e.Guard, func(t *testing.T) {
			w, err := e.Try(context.Background(), 1, 60, guarded)
			if err != nil {
				t.Fatal(err)
			}
			if !w.Found {
				t.Errorf("%d seeds showed nothing amiss without it", w.Tried)
			}
			if w.With > 0 {
				t.Errorf("%d of %d seeds broke %s with every guard on", w.With, w.Runs, e.Broken)
			}
			t.Logf("%s falls over path %s at seed %d", e.Broken, e.Path, w.Without)
		})
	}
}
