package nemesis

import (
	"context"
	"errors"
	"time"
)

// This file implements the line "await recovery" of a fault script. It checks that the cluster
// accepts writes again after the faults before that line have healed. The receiver, injector, runs
// the faults of one Nemesis.Run.

// ErrNotRecovered is reported for such a line if the cluster does not recover. The script ends
// there.
var ErrNotRecovered = errors.New("no write succeeded after the faults had ended")

// awaitRecovery reports whether a write is acknowledged after the faults so far have healed. The
// limit counts from the moment at which the last of them has healed, since a restart may take long.
// A fault that an event triggers during the wait starts the wait over.
//
// If the limit passes, it tries a write at every node, and then lets Nemesis.Overdue extend the
// wait.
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

// faultActivity returns how many faults have begun so far. If some fault will heal without a
// further line of the script, it also returns a channel that is closed once that has happened. Such
// a fault is either being healed already, or was triggered by an event and has a length. Otherwise
// the channel is nil.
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
