package reports

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/verdicttest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Without times nobody knows how stale a read was, so the table must not say 0 ms.
func TestStalenessWithoutTimesIsUnknown(t *testing.T) {
	v := verdicttest.OfReads(verdicts.PathResult{
		Staleness: verdicts.Staleness{
			Measured: true, StaleReads: 1, Untimed: 1, VersionsBehind: verdicts.Spread{P50: 2, P99: 2, Max: 2},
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
	levels := map[verdicts.Level]verdicts.Answer{verdicts.Linearizable: verdicts.Violated, verdicts.OrderedLag: verdicts.Holds}
	for promise, want := range map[verdicts.Level]string{verdicts.None: "-", verdicts.Linearizable: "allowed", verdicts.OrderedLag: "held"} {
		v := verdicttest.OfReads(verdicts.PathResult{
			Staleness: verdicts.Staleness{Measured: true}, Promise: promise, Kept: verdicts.Holds, Levels: levels,
			Class: verdicts.ClassOrderedLag, Reads: 1,
		})
		if table := strings.Join(strings.Fields(ByPromises("", v).PathTable().String()), " "); !strings.Contains(table, string(promise)+" "+want+" ordered lag") {
			t.Errorf("want %s for %s: %s", want, promise, table)
		}
	}
}
