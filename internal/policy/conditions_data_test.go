package policy

import (
	"testing"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// The clients' reads may fit one order, and yet disagree with the order in the system's own log.
func TestALogThatContradictsTheHistoryIsDivergence(t *testing.T) {
	v := lagging(verdicts.OrderedLag)
	v.WithLog = &verdicts.WithLog{Kept: verdicts.Holds}
	if got, why := checkNoDivergence(v); got != verdicts.Holds {
		t.Errorf("with a log that agrees: got %s (%s), want %s", got, why, verdicts.Holds)
	}
	for _, kind := range []verdicts.Kind{verdicts.KindLogFailed, verdicts.KindLogVersion, verdicts.KindLogTwice, verdicts.KindLogUnwritten} {
		v.WithLog = &verdicts.WithLog{Kept: verdicts.Violated, AnomalyCounts: map[verdicts.Kind]int{kind: 1}}
		if got, why := checkNoDivergence(v); got != verdicts.Violated || why != logContradicts {
			t.Errorf("with %s: got %s (%s), want %s (%s)", kind, got, why, verdicts.Violated, logContradicts)
		}
	}
}
