package linear

import (
	"fmt"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/model"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestAPlainStaleReadAfterManyConcurrentCallsNeedsNoSearch(t *testing.T) {
	var steps []string
	for n := range 15 {
		steps = append(steps, fmt.Sprintf("0s..1s write %d; 0s..1s cas [%d %d]; 0s..1s read %d", n%5, n%5, (n+1)%5, n%5))
	}
	h := script.History(t, append(steps, "2s write 8; 3s write 9; 4s read 8")...)
	ops := make([]int32, len(h.Operations))
	for i := range ops {
		ops[i] = int32(i)
	}
	r := Check(t.Context(), h, [][]int32{ops}, model.Spec{Model: model.CASRegister}, Options{})
	if r.Answer != Violated || r.Engine != verdicts.EngineFast || r.ConfirmedBy == "" {
		t.Errorf("got %s by %q, confirmed by %q", r.Answer, r.Engine, r.ConfirmedBy)
	}
}
