package sleep

import (
	"context"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/background"
)

// Every calls f in the background after each interval, with the sum of the intervals so far.
// Once stop has returned, f is not running and is not called again.
func Every(interval time.Duration, f func(waited time.Duration)) (stop func()) {
	return background.Start(context.Background(), func(ctx context.Context) {
		for waited := interval; For(ctx, interval); waited += interval {
			f(waited)
		}
	})
}
