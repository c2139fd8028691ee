package virtual

import (
	"context"
	"sync"
)

// clientGate keeps clients from a node while there is any reason for that.
type clientGate struct {
	mu      sync.Mutex
	reasons int
	opened  chan struct{} // nil while it is open
}

func (g *clientGate) close() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.reasons == 0 {
		g.opened = make(chan struct{})
	}
	g.reasons++
}

func (g *clientGate) open() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.reasons--
	if g.reasons == 0 {
		close(g.opened)
		g.opened = nil
	}
}

// whenOpened returns a channel that is closed when the gate opens, or nil if it is open.
func (g *clientGate) whenOpened() <-chan struct{} {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.opened
}

// awaitOpen waits until the gate is open, or ctx is over.
func (g *clientGate) awaitOpen(ctx context.Context) {
	if opened := g.whenOpened(); opened != nil {
		select {
		case <-opened:
		case <-ctx.Done():
		}
	}
}
