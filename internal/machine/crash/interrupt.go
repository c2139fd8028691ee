package crash

import (
	"cmp"
	"context"
	"time"
)

// deathPollInterval is how often Interrupt asks for a death.
const deathPollInterval = 200 * time.Millisecond

// Interrupt runs wait, and cancels it as soon as died reports that a node has ended. It returns that
// report in place of the error of wait, which is most likely its consequence.
func Interrupt(ctx context.Context, died func() error, wait func(context.Context) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var err error
	done := make(chan struct{})
	go func() {
		err = wait(ctx)
		close(done)
	}()
	for {
		select {
		case <-done:
			if err == nil {
				return nil
			}
			return cmp.Or(died(), err)
		case <-time.After(deathPollInterval):
			if death := died(); death != nil {
				cancel()
				<-done
				return death
			}
		}
	}
}
