//go:build unix

package places

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/patience"
)

func TestOnlyANodeThatOutlastsItsGracePeriodIsReported(t *testing.T) {
	for _, c := range []struct {
		onSignal    string
		gracePeriod time.Duration
		wantTimeout bool
	}{
		{"exit 143", time.Minute, false},
		{"", 10 * time.Millisecond, true},
	} {
		log := filepath.Join(t.TempDir(), "log")
		n := &Node{Name: "n"}
		n.member = &local.Member{Name: "n", Command: local.Command{
			Path: "/bin/sh", Args: []string{"-c", `trap "$0" TERM; echo ready; while :; do sleep 0.01; done`, c.onSignal}, Log: log,
		}}
		if err := n.Start(); err != nil {
			t.Fatal(err)
		}
		err := systems.Await(patience.Context(t), n, "the trap", func() error {
			if printed, _ := os.ReadFile(log); len(printed) == 0 {
				return errors.New("it has printed nothing")
			}
			return nil
		})
		if err == nil {
			err = n.terminateWithin(t.Context(), c.gracePeriod)
		}
		_, isTimeout := errors.AsType[*systems.ShutdownTimeoutError](err)
		if isTimeout != c.wantTimeout || (err != nil && !isTimeout) || n.Died() != nil || n.Asleep() != ErrStopped {
			t.Errorf("trap %q: got %v, died: %v, asleep: %v", c.onSignal, err, n.Died(), n.Asleep())
		}
	}
}
