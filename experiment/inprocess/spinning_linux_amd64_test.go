package inprocess_test

import (
	"context"
	"log"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/experiment/inprocess"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func TestLoopsThatPollLetTimePass(t *testing.T) {
	needs.Declare(t, needs.Slow)
	c := onNode(t, "n2", func(*inprocess.Node) {
		var done atomic.Bool
		var mu sync.Mutex
		for _, isOver := range []func(context.Context, time.Time) bool{
			func(context.Context, time.Time) bool { return done.Load() },
			func(context.Context, time.Time) bool { return mu.TryLock() },
			func(ctx context.Context, _ time.Time) bool { return ctx.Err() != nil },
			func(_ context.Context, began time.Time) bool { return time.Since(began) > 2*time.Second },
			func(ctx context.Context, _ time.Time) bool {
				select {
				case <-ctx.Done():
					return true
				default:
					return false
				}
			},
		} {
			ctx, cancel := context.WithCancel(context.Background())
			mu.TryLock()
			time.AfterFunc(time.Second, func() {
				done.Store(true)
				mu.Unlock()
				cancel()
			})
			for began := time.Now(); !isOver(ctx, began); {
			}
		}
		log.Print("polled")
	})
	expectLogged(t, c, "", "polled")
}

func TestALongComputationIsSlowedOnlyAsOnARealMachine(t *testing.T) {
	needs.Declare(t, needs.Slow)
	c := onNode(t, "n2", func(*inprocess.Node) {
		var mu sync.Mutex
		began := time.Now()
		for i := 0; i < 1_000_000; {
			mu.Lock()
			i++
			mu.Unlock()
		}
		log.Print("took ", time.Since(began).Round(10*time.Millisecond))
	})
	expectLogged(t, c, "", "took 50ms")
}
