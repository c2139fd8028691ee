package sleep

import (
	"context"
	"sync"
	"time"
)

// Every calls f in the background after each interval, with the sum of the intervals so far.
// Once stop has returned, f is not running and is not called again.
func Every(interval time.Duration, f func(waited time.Duration)) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var caller sync.WaitGroup
	caller.Go(func() {
		for waited := interval; For(ctx, interval); waited += interval {
			f(waited)
		}
	})
	return func() {
		cancel()
		caller.Wait()
	}
}
