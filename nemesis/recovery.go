package nemesis

import (
	"context"
	"errors"
	"slices"
	"time"
)

// ErrNotRecovered is why a script ends at a line that awaits Recovered.
var ErrNotRecovered = errors.New("no write succeeded after the faults had ended")

// awaitRecovery reports whether a write is acknowledged after the faults so far have healed. The
// limit counts from the last of them, since a restart may take long, and so may an event.
func (p *player) awaitRecovery(ctx context.Context, limit time.Duration) bool {
	if p.Writes == nil {
		return true
	}
	for ctx.Err() == nil {
		before, busy := p.activity()
		if busy {
			sleepUntil(ctx, time.Now().Add(eventPoll))
			continue
		}
		limited, cancel := context.WithTimeout(ctx, limit)
		p.Writes.AwaitWrite(limited, 1)
		written := limited.Err() == nil
		cancel()
		if after, _ := p.activity(); after != before || ctx.Err() != nil {
			continue
		}
		if written || p.Overdue == nil || !p.Overdue() {
			return written
		}
	}
	return true // the run has ended, which says nothing about the cluster
}

// activity returns how many faults have begun, and whether one is about to be healed although the
// script's clock stands.
func (p *player) activity() (begun int, busy bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.begun, slices.ContainsFunc(p.live, func(f *injected) bool {
		return !f.ended.IsZero() || (f.step.on != nil && f.step.length > 0)
	})
}
