package nemesis

import (
	"context"
	"errors"
	"time"
)

// ErrNotRecovered is why a script ends at a line that awaits Recovered.
var ErrNotRecovered = errors.New("no write succeeded after the faults had ended")

// awaitRecovery reports whether a write is acknowledged after the faults so far have healed. The
// limit counts from the last of them, since a restart may take long, and so may an event.
func (p *injector) awaitRecovery(ctx context.Context, limit time.Duration) bool {
	if p.Writes == nil {
		return true
	}
	for ctx.Err() == nil {
		before, healing := p.faultActivity()
		if healing != nil {
			select {
			case <-healing:
			case <-ctx.Done():
			}
			continue
		}
		limited, cancel := context.WithTimeout(ctx, limit)
		p.Writes.AwaitWrite(limited, 1)
		written := limited.Err() == nil
		cancel()
		if !written && p.WriteAtEveryNode != nil {
			written = p.WriteAtEveryNode(ctx)
		}
		if after, _ := p.faultActivity(); after != before || ctx.Err() != nil {
			continue
		}
		if written || p.Overdue == nil || !p.Overdue() {
			return written
		}
	}
	return true // the run has ended, which says nothing about the cluster
}

// faultActivity returns how many faults have begun. If one is about to be healed although the script's clock
// stands, busy is closed when that has happened. Otherwise it is nil.
func (p *injector) faultActivity() (begun int, healed <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, f := range p.unhealed {
		if !f.endedAt.IsZero() || (f.step.event != nil && f.step.length > 0) {
			return p.begunCount, f.healed
		}
	}
	return p.begunCount, nil
}
