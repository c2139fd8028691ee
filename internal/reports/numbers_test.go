package reports

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/testing/verdicttest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Without times nobody knows how stale a read was, so the table must not say 0 ms.
func TestStalenessWithoutTimesIsUnknown(t *testing.T) {
	v := verdicttest.OfReads(verdicts.PathResult{
		Staleness: verdicts.Staleness{
			Measured: true, StaleReads: 1, Untimed: 1, VersionsBehind: checker.Spread{P50: 2, P99: 2, Max: 2},
		},
		Reads: 4,
	})
	row := func() string { return strings.Join(strings.Fields(ByPromises("", v).PathTable().String()), " ") }
	if got := row(); !strings.HasSuffix(got, "1/4 ? ? ? 2") {
		t.Errorf("%s; want the lag to be unknown", got)
	}
	if v.Untimed = 0; !strings.HasSuffix(row(), "1/4 0 0 0 2") {
		t.Errorf("%s; want a lag of 0", row())
	}
}

func TestOnlyAPromiseThatHeldIsCalledHeld(t *testing.T) {
	levels := map[checker.Level]checker.Answer{checker.Linearizable: checker.Violated, checker.OrderedLag: checker.Holds}
	for promise, want := range map[checker.Level]string{checker.None: "-", checker.Linearizable: "allowed", checker.OrderedLag: "held"} {
		v := verdicttest.OfReads(verdicts.PathResult{
			Staleness: verdicts.Staleness{Measured: true}, Promise: promise, Kept: checker.Holds, Levels: levels,
			Verdict: checker.ClassOrderedLag, Reads: 1,
		})
		if table := strings.Join(strings.Fields(ByPromises("", v).PathTable().String()), " "); !strings.Contains(table, string(promise)+" "+want+" ordered lag") {
			t.Errorf("want %s for %s: %s", want, promise, table)
		}
	}
}
