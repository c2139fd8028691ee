package virtual

import (
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stalemate-io/stalemate/experiment/internal/place/virtual/memnet"
)

// weather switches the conditions of a cluster as faults come and go.
type weather struct {
	network   *memnet.Network
	calmAfter time.Duration
	calm      atomic.Bool

	mu      sync.Mutex
	calming *time.Timer // nil while a fault is in force
}

// noteFaults is that of systems.Dating.
func (w *weather) noteFaults(inForce bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.calming != nil {
		w.calming.Stop()
		w.calming = nil
	}
	w.calm.Store(false)
	if inForce {
		w.network.SetState(memnet.Troubled)
		return
	}
	w.network.SetState(memnet.Usual)
	if w.calmAfter > 0 {
		w.calming = time.AfterFunc(w.calmAfter, w.calmDown)
	}
}

func (w *weather) calmDown() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.calming != nil {
		w.calm.Store(true)
		w.network.SetState(memnet.Calm)
	}
}

// upTo draws a time between a tenth of the longest and all of it.
func (w *weather) upTo(longest time.Duration) time.Duration {
	if w.calm.Load() {
		longest = min(longest, memnet.CalmLatency)
	}
	return time.Duration((0.1 + 0.9*rand.Float64()) * float64(longest))
}
