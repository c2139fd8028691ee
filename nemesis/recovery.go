package nemesis

import (
	"context"
	"errors"
	"time"
)

// This file implements the line "await recovery" of a fault script. It checks that the cluster
// accepts writes again after the faults before that line have healed. The receiver, injector, runs
// the faults of one Nemesis.Run.

// ErrNotRecovered is reported for an "await recovery" line if the cluster does not recover. The script ends
// there.
var ErrNotRecovered = errors.New("no write succeeded after the faults had ended")

// awaitRecovery reports whether a write is acknowledged after the faults so far have healed. The
// limit counts from the moment at which the last of them has healed, since a restart may take long.
// If another fault begins during the wait, which an event can cause, the wait starts over.
//
// When the limit has passed, the cluster gets two more chances. Nemesis.WriteAtEveryNode tries the
// nodes that the clients may have missed, and Nemesis.Overdue may ask to wait once more.
//
// The result is also true if writes cannot be observed, or if the run ends first.
func (p *injector) awaitRecovery(ctx context.Context, limit time.Duration) bool {
	if p.Writes == nil {
		return true
	}
	for ctx.Err() == nil {
		begunBefore, healed := p.faultActivity()
		if healed != nil {
			select {
			case <-healed:
			case <-ctx.Done():
			}
			continue
		}
		limited, cancel := context.WithTimeout(ctx, limit)
		p.Writes.AwaitWrite(limited, untilAcknowledged)
		written := limited.Err() == nil
		cancel()
		if !written && p.WriteAtEveryNode != nil {
			written = p.WriteAtEveryNode(ctx)
		}
		if begunAfter, _ := p.faultActivity(); begunAfter != begunBefore || ctx.Err() != nil {
			continue
		}
		if written || p.Overdue == nil || !p.Overdue() {
			return written
		}
	}
	return true // the run has ended, which says nothing about the cluster
}

// faultActivity returns how many faults have begun so far, and a channel that is closed when one of
// the unhealed faults has healed. It considers only faults that heal by themselves, since the
// script stands still during the wait, and cannot end any. The channel is nil if there is no such
// fault.
func (p *injector) faultActivity() (begun int, healed <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, f := range p.unhealed {
		isHealing := !f.endedAt.IsZero()
		hasOwnTimer := (f.step.event != nil || f.step.resolvedNodes != nil) && f.step.length > 0 // see runInBackground
		if isHealing || hasOwnTimer {
			return p.begunCount, f.healed
		}
	}
	return p.begunCount, nil
}
