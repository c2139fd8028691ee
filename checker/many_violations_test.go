package checker_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/script"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Only the first violated keys get a minimal proof, but all of them must be counted.
func TestEveryViolatedKeyIsCounted(t *testing.T) {
	const keys = 1500
	var story strings.Builder
	for key := range keys {
		fmt.Fprintf(&story, "write k%[1]d 1; write k%[1]d 2; n2 read k%[1]d 1\n", key)
	}
	v, err := checker.Check(t.Context(), script.History(t, story.String()), checker.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if got := v.AnomalyCounts[verdicts.KindNotLinearizable]; got != keys {
		t.Errorf("%d keys are not linearizable, want %d", got, keys)
	}
	if v.ConfirmedBy != verdicts.EnginePorcupine {
		t.Errorf("the proofs are confirmed by %q, want porcupine", v.ConfirmedBy)
	}
}
