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
	for stale, want := range []string{"", "  at least 1 read looks stale", "  at least 2 reads look stale"} {
		var b bytes.Buffer
		counts := workloads.Counts{OK: 50, Paths: map[string]workloads.Reads{"get": {Reads: 40, Stale: int64(stale)}}}
		NewProgress(&b).Load(5*time.Second, 30*time.Second, counts)
		if got := b.String(); got != "  5s of 30s    10 ops/s"+want+"\n" {
			t.Errorf("%d stale reads: %q", stale, got)
		}
	}
}

func TestTransientProgressLeavesOnlyWhatWasSaid(t *testing.T) {
	t.Parallel()
	const erase = "\r\x1b[J"
	for isTerminal, want := range map[bool]string{
		false: "interrupted\n",
		true:  erase + "starting" + erase + "  5s of 9s     0 ops/s  [cut]" + erase + "interrupted\n" + erase + "healing" + erase,
	} {
		var b bytes.Buffer
		p := &Progress{w: &b, Terminal: isTerminal, Transient: true, width: func() int { return 80 }}
		p.Step("starting")
		p.Fault("cut")
		p.Load(5*time.Second, 9*time.Second, workloads.Counts{})
		p.Say("interrupted")
		p.Step("healing")
		p.End()
		if got := b.String(); got != want {
			t.Errorf("terminal %v: %q, want %q", isTerminal, got, want)
		}
	}
}
