package logs

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/checker/internal/verify"
	"github.com/stalemate-io/stalemate/internal/testing/scale"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func hasUnacknowledgedOffset(d deed) bool {
	return d.outcome == "info" && slices.ContainsFunc(d.seen, func(s seen) bool { return !s.polled && s.offset >= 0 && !d.acknowledged(s) })
}

// The verifier gets only the history, so it has to find each violation by itself.
func TestTheVerifierRefusesExactlyWhatTheDefinitionsRefuse(t *testing.T) {
	r := rand.New(rand.NewPCG(21, 6))
	outcomes := map[string]int{}
	for range scale.Count(t, 30000) {
		deeds := randomDeeds(r)
		h := record(t, deeds, r)
		counts := oracle(deeds)
		_, _, unplaced := numbersOf(deeds)
		expect := func(claim string, refusal error, violations int) bool {
			t.Helper()
			if (refusal != nil) != (violations > 0) {
				t.Fatalf("%s: the verifier says %v, and the definitions give %v in\n%s", claim, refusal, counts, show(deeds))
			}
			if refusal != nil {
				outcomes[claim]++
			}
			return refusal == nil
		}
		logs, refusal := verify.ReplayLogs(h)
		if !expect("ordered lag", refusal, counts[verdicts.KindUnsent]+counts[verdicts.KindInconsistentOffsets]+unplaced) {
			continue
		}
		if counts[verdicts.KindOffsetReused] > 0 && slices.ContainsFunc(deeds, hasUnacknowledgedOffset) {
			continue // that offset may be the reused one, and then no acknowledged message is lost
		}
		lost := counts[verdicts.KindLostWrite] + counts[verdicts.KindOffsetReused]
		if !expect("none lost", logs.NoneLost(), lost) {
			continue
		}
		if expect("all delivered", logs.AllDelivered(), counts[verdicts.KindUnseen]) {
			outcomes["confirmed"]++
		}
	}
	for _, outcome := range []string{"ordered lag", "none lost", "all delivered", "confirmed"} {
		if outcomes[outcome] < scale.Floor(t, 50) {
			t.Errorf("%s came too seldom: %v", outcome, outcomes)
		}
	}
	t.Log(outcomes)
}
