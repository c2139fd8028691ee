package checker_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// summary is what a verdict says in few lines.
func summary(v *checker.Verdict) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %s\n", v.Class, v.Reason)
	fmt.Fprintf(&b, "%s %s, by %s\n", v.Promise, v.Kept, v.Engine)
	fmt.Fprintf(&b, "%d operations, %d reads, %d stale, %d unknown\n", v.Operations, v.Reads, v.StaleReads, v.Unknown)
	if counts, _ := json.Marshal(v.AnomalyCounts); len(v.AnomalyCounts) > 0 {
		fmt.Fprintf(&b, "counted %s, shown", counts) // sorted by name
		for _, a := range v.Anomalies {
			fmt.Fprintf(&b, " %s", a.Kind)
			if a.Node != "" {
				fmt.Fprintf(&b, "@%s", a.Node)
			}
		}
		b.WriteByte('\n')
	}
	for _, w := range v.Warnings() {
		fmt.Fprintf(&b, "warning: %s\n", w)
	}
	return b.String()
}

// open is a history in which nobody can tell which of two writes came first.
const open = `
	0ms 0: a invoke write x 1
	1ms 1: a invoke write x 2
	2ms 2: b read x 1
	4ms 3: c read x 2
`

func TestWhatAVerdictSays(t *testing.T) {
	behind := written + "10ms 1: c read x 1 version=1; 20ms 2: b read x 1 version=1; 30ms 2: b read x 2 version=2; "
	counters := ""
	for n, key := range []string{"p", "q", "r", "s"} {
		counters += fmt.Sprintf("%dms 1: add %q 1; %dms 2: read %[2]q 7; ", 4*n, key, 4*n+2)
	}
	wrong := written + "10ms 1: b read x 2 version=2; 12ms 1: b read x 1 version=1; " +
		"14ms 0: a write y 1 version=1; 16ms 0: a write y 2 version=2; 18ms 1: b read y 1 version=1; "
	for _, c := range []struct {
		name, history string
		options       checker.Options
		want          string
	}{
		{"every read fresh; what failed is not counted, nor a read of unknown outcome", fresh + `
			6ms 2: a write x 3 fail
			8ms 3: a invoke write x 4
			9ms 4: a invoke read x nil
		`, checker.Options{}, `
linearizable: every read saw the newest acknowledged write
linearizable holds, by fast
4 operations, 1 reads, 0 stale, 1 unknown
`},
		{"reads alone", "0ms 1: read x nil", checker.Options{}, `
linearizable: every read saw the newest acknowledged write
linearizable holds, by fast
1 operations, 1 reads, 0 stale, 0 unknown
warning: no two operations overlapped in time, so clients never raced; record several clients at once
`},
		{"writes alone", "0ms 1: write x 1 version=1; 10ms 1: write x 2 version=2", checker.Options{}, `
linearizable: one order of all operations agrees with real time and with what each returned
linearizable holds, by fast
2 operations, 0 reads, 0 stale, 0 unknown
warning: no two operations overlapped in time, so clients never raced; record several clients at once
`},
		{"the search finds no order, and nothing more is known", "0ms 1: append x 1; 2ms 1: read x [2]", checker.Options{Model: checker.KeyValue, Engine: verdicts.EngineWindowed}, `
divergent: no single order explains what was observed
linearizable violated, by windowed
2 operations, 1 reads, 0 stale, 0 unknown
counted {"not-linearizable":1}, shown not-linearizable
`},
		{"a counter", "0ms 1: add x 1; 2ms 1: read x 1", checker.Options{}, `
linearizable: one order of all operations agrees with real time and with what each returned
linearizable holds, by fast
2 operations, 1 reads, 0 stale, 0 unknown
warning: no two operations overlapped in time, so clients never raced; record several clients at once
`},
		{"counters that all are wrong: three are shown", counters, checker.Options{}, `
divergent: no single order explains what was observed: read of more than had been added
linearizable violated, by fast
8 operations, 4 reads, 0 stale, 0 unknown
counted {"not-linearizable":4}, shown not-linearizable not-linearizable not-linearizable
`},
		{"reads that lag, of each node the worst", behind, checker.Options{Promise: checker.OrderedLag}, `
ordered-lag: 2 of 3 reads stale by at most 17 ms and 1 version, but one order explains all reads
ordered-lag holds, by fast
5 operations, 3 reads, 2 stale, 0 unknown
counted {"not-linearizable":1,"stale":2}, shown stale@b stale@c not-linearizable@b
warning: no final read shows whether c caught up after a last read that was stale
`},
		{"reads beyond the bound, of each node the worst", behind + "32ms 1: c read x 1 version=1", checker.Options{Promise: checker.OrderedLag, MaxStaleness: 5 * time.Millisecond}, `
ordered-lag: 3 of 4 reads stale by at most 29 ms and 1 version, but one order explains all reads
ordered-lag violated, by fast
6 operations, 4 reads, 3 stale, 0 unknown
counted {"not-linearizable":1,"stale":3,"too-stale":3}, shown too-stale@c too-stale@b stale@c stale@b not-linearizable@c
`},
		{"a read that lags by no time", "0ms 0: a write x 1 version=1; 1ms 0: a write x 2 version=2; 2ms 1: b read x 1 version=1", checker.Options{}, `
ordered-lag: 1 of 1 read stale, but one order explains all reads
linearizable violated, by fast
3 operations, 1 reads, 1 stale, 0 unknown
counted {"not-linearizable":1,"stale":1}, shown stale@b not-linearizable@b
`},
		{"not linearizable, and yet no read is known to be stale", open + "6ms 4: d read x 1", checker.Options{}, `
ordered-lag: not linearizable, but one order explains all reads
linearizable violated, by fast
5 operations, 3 reads, 0 stale, 2 unknown
counted {"not-linearizable":1}, shown not-linearizable@d
warning: the order of some writes is open, as there are no versions; the real lags and numbers of versions may be higher
warning: the history names no clients, or each has only one operation, so a client that goes back or misses its own write is not noticed; record the client of each operation
`},
		{"some writes tell versions", open + "7ms 0: a ok write x 1; 8ms 1: a ok write x 2; 10ms 0: a write x 3 version=7", checker.Options{}, `
linearizable: every read saw the newest acknowledged write
linearizable holds, by fast
5 operations, 2 reads, 0 stale, 0 unknown
warning: the order of some writes is open, as not every acknowledged write has a version; the real lags and numbers of versions may be higher
`},
		{"two keys wrong: the order tells more, and one proof of the search is shown", wrong, checker.Options{}, `
divergent: no single order explains what was observed: a node or client went back to an older value (regress)
linearizable violated, by fast
7 operations, 3 reads, 2 stale, 0 unknown
counted {"monotonic-reads":1,"not-linearizable":2,"regress":1,"stale":2}, shown regress@b monotonic-reads@b stale@b not-linearizable@b
`},
		{"a bound is not kept because nothing was measured; none is not asked for", "0ms 0: write x 1; 2ms 0: write x 2; 4ms 0: write x 1; 6ms 0: read x 1", checker.Options{}, `
linearizable: every read saw the newest acknowledged write
linearizable holds, by windowed
4 operations, 1 reads, 0 stale, 0 unknown
warning: no two operations overlapped in time, so clients never raced; record several clients at once
`},
		{"two paths that hold what they promise", written + "4ms 1: a read x 2 path=first version=2; 10ms 3: a read x 2 path=second version=2",
			checker.Options{Promises: map[string]checker.Level{"first": checker.Linearizable, "second": checker.OrderedLag}}, `
linearizable: every read saw the newest acknowledged write
linearizable holds, by fast
4 operations, 2 reads, 0 stale, 0 unknown
warning: no two operations overlapped in time, so clients never raced; record several clients at once
`},
	} {
		t.Run(c.name, func(t *testing.T) {
			want := strings.TrimPrefix(c.want, "\n")
			if got := summary(check(t, c.history, c.options)); got != want {
				t.Errorf("%s", cmp.Diff(want, got))
				t.Logf("\n%s", got)
			}
		})
	}
}
