//go:build linux && amd64

package nats

import (
	"context"
	"flag"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess"
)

// A publish goes to every server that takes itself for the stream's leader, and the client gets the first answer.
// So a deposed leader can refuse a conditional write that its successor commits.
func TestADeposedLeaderRefusesAWriteThatHappens(t *testing.T) {
	t.Setenv("STALEMATE_REPORTS", t.TempDir())
	schedule := flag.Lookup("stalemate.schedule").Value
	before := schedule.String()
	defer func() {
		if err := schedule.Set(before); err != nil {
			t.Error(err)
		}
	}()
	_ = schedule.Set("testdata/present/false-refusal.txt") // it takes any text
	trusting := cluster
	trusting.Do = func(ctx context.Context, m member, op inprocess.Op) (string, error) {
		for {
			if value, err := do(ctx, m, op); !isWrongSequence(err) {
				return value, err
			}
			time.Sleep(20 * time.Millisecond)
		}
	}
	found := trusting.Search(t, 3*time.Minute)
	if len(found.Findings) == 0 || !strings.Contains(found.Findings[0].Text, "phantom") {
		t.Fatalf("expected a read of a refused write, found %+v", found)
	}
	t.Log(found.Summary)
}
