package hunt

import (
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// The crash that loses a write comes after the write's answer, and must stay among the suspects.
func TestOnlyAWitnessThatShowsTheLossDatesIt(t *testing.T) {
	answered := []verdicts.Witness{{ReturnMS: new(1000.0)}, {ReturnMS: new(3000.0)}}
	for want, anomalies := range map[time.Duration][]verdicts.Anomaly{
		3 * time.Second: {{Kind: verdicts.KindConflict, Witness: answered}},
		0:               {{Kind: verdicts.KindLogLost, Witness: answered}, {Kind: verdicts.KindConflict, Witness: append(answered, verdicts.Witness{})}},
	} {
		for _, a := range anomalies {
			if got := proofEnd(a); got != want {
				t.Errorf("%s with %d operations: got %v", a.Kind, len(a.Witness), got)
			}
		}
	}
}
