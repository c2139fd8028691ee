package inprocess_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stalemate-io/stalemate"
	"github.com/stalemate-io/stalemate/experiment/inprocess"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// withVagueErrors returns a store that cannot be wrong, since all nodes share one map. n1 accepts writes until n2 is
// restarted, and then n3 does. The other nodes answer with an error that leaves the outcome unknown. There are two keys
// with one writer each, so no ordinary writer starts at n3.
func withVagueErrors() inprocess.Cluster[string] {
	var data sync.Map
	var hasMoved atomic.Bool
	return inprocess.Cluster[string]{
		Reads:    map[string]stalemate.Level{"get": "eventual"},
		Settings: map[string]string{"keys": "2", "rate": "20", "spare-clients": "0"},
		Start: func(_ context.Context, n *inprocess.Node) (string, error) {
			if n.Forming && n.Name == "n1" {
				data.Clear()
			}
			hasMoved.Store(!n.Forming)
			return n.Name, nil
		},
		Do: func(_ context.Context, node string, op inprocess.Op) (string, error) {
			if op.F == "read" {
				value, _ := data.LoadOrStore(op.Key, "")
				return value.(string), nil
			}
			if node == "n2" || hasMoved.Load() != (node == "n3") {
				return "", errors.New("400 Bad Request")
			}
			data.Store(op.Key, op.Value)
			return "", nil
		},
	}
}

func TestWritersFindANewLeaderWithoutClearRefusals(t *testing.T) {
	needs.Declare(t, needs.Slow)
	for _, skipsPreflight := range []bool{false, true} {
		t.Run(fmt.Sprint("skip-preflight=", skipsPreflight), func(t *testing.T) {
			keepReportsAside(t)
			setFlag(t, "stalemate.seeded", "false")
			setFlag(t, "stalemate.time", "1ms")
			c := withVagueErrors()
			c.Settings["skip-preflight"] = fmt.Sprint(skipsPreflight)
			schedule := filepath.Join(t.TempDir(), "schedule.txt")
			must(0, os.WriteFile(schedule, []byte("at 1s for 1s kill-node n2\nat 3s for 10s await recovery\n"), 0o600))
			c.Replay(t, schedule)
		})
	}
}
