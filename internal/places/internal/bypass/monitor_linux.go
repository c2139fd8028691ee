package bypass

import (
	"context"
	"fmt"
	"sync"

	"github.com/stalemate-io/stalemate/internal/places/internal/sockets"
)

// Supported reports whether a Monitor works on this system.
const Supported = true

// Monitor watches the sockets of one group of nodes. Its methods may be called from any goroutine.
type Monitor struct {
	running func() map[int]string
	ours    func() map[uint32]bool // the sockets of this program
	owners  *sockets.Owners
	ctx     context.Context
	cancel  context.CancelFunc

	mu       sync.Mutex
	ports    map[uint16]Port
	watches  map[*cutWatch]bool
	refusals map[uint16]string // by the port that the proxy leads to
}

// New returns a Monitor. running names the nodes that run, by the ids of their process groups.
func New(running func() map[int]string) *Monitor {
	m := &Monitor{
		running: running, ours: sockets.Ours, owners: sockets.NewOwners(),
		ports: map[uint16]Port{}, watches: map[*cutWatch]bool{}, refusals: map[uint16]string{},
	}
	m.ctx, m.cancel = context.WithCancel(context.Background())
	return m
}

// Assign records a port of a node, unless it is known. A listener there counts as the node's even if
// its process is unknown or may not be inspected.
func (m *Monitor) Assign(p Port) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if _, known := m.ports[p.Number]; !known {
		m.ports[p.Number] = p
	}
}

func (m *Monitor) portInfo(number uint16) Port {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.ports[number]
}

// describePort returns words for a port of a node, such as "own port 41233 (${raft})".
func (m *Monitor) describePort(node string, number uint16) string {
	if p := m.portInfo(number); p.Node == node && p.Name != "" {
		return fmt.Sprintf("own port %d (${%s})", number, p.Name)
	}
	return fmt.Sprintf("own port %d", number)
}

// Close ends all watches, and at once all calls that wait.
func (m *Monitor) Close() { m.cancel() }
