package policy

import (
	"testing"

	"github.com/stalemate-io/stalemate/checker"
)

// The clients' reads may fit one order, and yet disagree with the order in the system's own log.
func TestALogThatContradictsTheHistoryIsDivergence(t *testing.T) {
	v := lagging(checker.OrderedLag)
	v.WithLog = &checker.WithLog{Kept: checker.Holds}
	if got, why := checkNoDivergence(v); got != checker.Holds {
		t.Errorf("with a log that agrees: got %s (%s), want %s", got, why, checker.Holds)
	}
	for _, kind := range []checker.Kind{checker.KindLogFailed, checker.KindLogVersion, checker.KindLogTwice, checker.KindLogUnwritten} {
		v.WithLog = &checker.WithLog{Kept: checker.Violated, AnomalyCounts: map[checker.Kind]int{kind: 1}}
		if got, why := checkNoDivergence(v); got != checker.Violated || why != logContradicts {
			t.Errorf("with %s: got %s (%s), want %s (%s)", kind, got, why, checker.Violated, logContradicts)
		}
	}
}
