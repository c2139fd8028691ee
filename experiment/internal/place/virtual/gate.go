package virtual

import (
	"context"
	"sync"
)

// gate keeps clients from a node while there is any reason for that.
type gate struct {
	mu      sync.Mutex
	reasons int
	opened  chan struct{} // nil while it is open
}

func (g *gate) close() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.reasons == 0 {
		g.opened = make(chan struct{})
	}
	g.reasons++
}

func (g *gate) open() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.reasons--
	if g.reasons == 0 {
		close(g.opened)
		g.opened = nil
	}
}

// whenOpened returns a channel that is closed when the gate opens, or nil if it is open.
func (g *gate) whenOpened() <-chan struct{} {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.opened
}

// awaitOpen waits until the gate is open, or ctx is over.
func (g *gate) awaitOpen(ctx context.Context) {
	if opened := g.whenOpened(); opened != nil {
		select {
		case <-opened:
		case <-ctx.Done():
		}
	}
}
