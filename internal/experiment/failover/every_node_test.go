package failover

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

func TestAWriteIsTriedOnceAtEveryNode(t *testing.T) {
	for accepting, want := range map[string]bool{"n3": true, "none": false} {
		synctest.Test(t, func(t *testing.T) {
			var writes atomic.Int64
			var clients []Client
			for _, node := range []string{"n1", "n1", "n2", "n2", "n3", "n3"} {
				clients = append(clients, Client{Node: node, Do: func(context.Context, string) histories.Type {
					writes.Add(1)
					if node == accepting {
						return histories.OK
					}
					time.Sleep(time.Second)
					return histories.Info
				}})
			}
			watch := NewWatch(time.Second)
			go watch.Aim(t.Context(), nil, clients, nil)
			synctest.Wait()
			got := watch.WriteAtEveryNode(t.Context())
			time.Sleep(time.Minute)
			// A round ends with its first success, so the other nodes may not get their write.
			if got != want || writes.Load() > 3 || (!got && writes.Load() < 3) {
				t.Errorf("%s accepts: got %v after %d writes", accepting, got, writes.Load())
			}
		})
	}
}
