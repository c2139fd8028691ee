package cli

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/workloads"
)

// A line that a terminal breaks could not be written over, and would stay each second.
func TestProgressFitsTheTerminal(t *testing.T) {
	t.Parallel()
	var b bytes.Buffer
	p := &Progress{w: &b, Terminal: true, width: func() int { return 20 }}
	p.Write("%s", strings.Repeat("é", 50)+"\nshort")
	if got, want := b.String(), "\r\x1b[J"+strings.Repeat("é", 19)+"\nshort"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestProgressCountsStaleReadsOnlyAsALowerBound(t *testing.T) {
	t.Parallel()
	for stale, want := range []string{"", "  at least 1 stale or contradictory read", "  at least 2 stale or contradictory reads"} {
		var b bytes.Buffer
		counts := workloads.Counts{OK: 50, Paths: map[string]workloads.Reads{"get": {Reads: 40, Stale: int64(stale)}}}
		NewProgress(&b).Load(5*time.Second, 30*time.Second, counts)
		if got := b.String(); got != "  5s of 30s    10 ops/s"+want+"\n" {
			t.Errorf("%d stale reads: %q", stale, got)
		}
	}
}
