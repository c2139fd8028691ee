package inprocess_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate"
	"github.com/stalemate-io/stalemate/experiment/inprocess"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// A write is acknowledged at once. All nodes show all writes in one order, after at most 140 ms.
func TestAWriteOnItsWayIsNoDivergence(t *testing.T) {
	needs.Declare(t, needs.Slow)
	type write struct {
		value string
		at    time.Time
	}
	var mu sync.Mutex
	writes := map[string][]write{}
	lag := map[string]time.Duration{"n1": 100 * time.Millisecond, "n2": 120 * time.Millisecond, "n3": 140 * time.Millisecond}
	c := inprocess.Cluster[string]{
		Reads: map[string]stalemate.Level{"get": "eventual"},
		Start: func(_ context.Context, n *inprocess.Node) (string, error) { return n.Name, nil },
		Do: func(_ context.Context, node string, op inprocess.Op) (value string, _ error) {
			mu.Lock()
			defer mu.Unlock()
			if op.F == "write" {
				writes[op.Key] = append(writes[op.Key], write{op.Value, time.Now()})
			}
			for _, w := range writes[op.Key] {
				if time.Since(w.at) >= lag[node] {
					value = w.value
				}
			}
			return value, nil
		},
	}
	for seed := range 5 {
		c.Settings = map[string]string{"seed": fmt.Sprint(seed + 1), "time": "3s", "rate": "30"}
		stalemate.Require(t, c.Run(t, "none"), nil)
	}
}
