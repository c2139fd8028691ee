package memnet

import (
	"math"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/experiment/internal/seeded"
)

// never is a time that does not come.
const never = time.Duration(math.MaxInt64)

// alarm lets goroutines sleep until a time, or until something changes. The lock of the network guards it.
type alarm struct {
	timer    *time.Timer
	changed  chan struct{}
	sleepers int
	at       time.Duration // for which the timer is set
}

// sleep releases a lock until a time, or until the alarm rings. It may also return early.
func (a *alarm) sleep(mu *sync.Mutex, now, until time.Duration) {
	if a.timer == nil {
		a.timer = time.NewTimer(never)
		a.changed = make(chan struct{}, 1)
	}
	a.sleepers++
	a.at = never
	a.ringAt(now, until)
	mu.Unlock()
	select {
	case <-a.timer.C:
	case <-a.changed:
	}
	mu.Lock()
	a.sleepers--
}

// ringAt makes a sleeper wake at a time, unless it does so earlier.
func (a *alarm) ringAt(now, at time.Duration) {
	if at <= now {
		a.ring()
	} else if a.sleepers > 0 && at < a.at {
		a.at = at
		seeded.AsKernel(func() { a.timer.Reset(at - now) }) // not by the clock of the node
	}
}

// ring wakes a sleeper now. A goroutine that has slept calls it when it leaves, so that the next one looks too.
func (a *alarm) ring() {
	if a.sleepers == 0 {
		return
	}
	select {
	case a.changed <- struct{}{}:
	default:
	}
}

// toNetworkClock converts a deadline of package net to the clock of the network.
func (n *Network) toNetworkClock(t time.Time) time.Duration {
	if t.IsZero() {
		return never
	}
	return seeded.ToTrueClock(t).Sub(n.began)
}
