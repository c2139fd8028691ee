package bypass

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/places/internal/sockets"
	"github.com/stalemate-io/stalemate/internal/systems"
)

const (
	// connectionPollInterval is the interval at which new connections are looked for.
	connectionPollInterval = 100 * time.Millisecond
	// restFactor times the length of a look is the shortest rest after it.
	restFactor = 5
	// closedSocketPollInterval is the interval at which closed sockets are taken, before the kernel drops them.
	closedSocketPollInterval = 20 * time.Millisecond
)

// cutWatch looks for traffic around one cut, until it has found some.
type cutWatch struct {
	*Monitor
	cut []systems.Link

	// Only one goroutine at a time uses these.
	before   map[socketKey]sockets.Socket // as they were when the cut began
	flows    map[socketKey]flow
	closings *sockets.Closings

	mu        sync.Mutex
	leak      string
	failure   error             // why some traffic may have been missed
	receivers map[uint32]string // the nodes of listeners and UDP sockets, by inode
}

func (m *Monitor) newWatch(cut []systems.Link) *cutWatch {
	return &cutWatch{
		Monitor: m, cut: slices.Clone(cut), closings: sockets.WatchClosings(),
		before: map[socketKey]sockets.Socket{}, flows: map[socketKey]flow{}, receivers: map[uint32]string{},
	}
}

// WatchBypass implements systems.LinkAbilities.WatchBypass. If the sockets cannot be read, the cut is not proven,
// and stop says so.
func (m *Monitor) WatchBypass(cut []systems.Link) (stop func() string) {
	w := m.newWatch(cut)
	m.mu.Lock()
	m.watches[w] = true
	m.mu.Unlock()
	open, err := w.recordBaseline()
	w.recordFailure(err)

	stopPolling := background.Start(m.ctx, func(ctx context.Context) {
		defer w.closings.Close()
		w.recordFailure(w.lookAt(m.ctx, open))
		w.pollSockets(ctx)
	})
	return sync.OnceValue(func() string {
		stopPolling()
		m.mu.Lock()
		delete(m.watches, w)
		m.mu.Unlock()
		return w.describeLeak()
	})
}

// pollSockets looks at the sockets at intervals, and a last time when ctx ends.
func (w *cutWatch) pollSockets(ctx context.Context) {
	looks, takes := time.NewTicker(connectionPollInterval), time.NewTicker(closedSocketPollInterval)
	defer looks.Stop()
	defer takes.Stop()
	for !w.hasLeaked() {
		select {
		case <-looks.C:
			began := time.Now()
			_ = w.checkConnectedSockets(ctx) // a later look makes up for it
			looks.Reset(max(connectionPollInterval, restFactor*time.Since(began)))
		case <-takes.C:
			w.takeClosed()
		case <-ctx.Done():
			w.recordFailure(w.lookLast())
			w.takeClosed()
			return
		}
	}
}

func (w *cutWatch) isCut(from, to string) bool {
	return slices.Contains(w.cut, systems.Link{From: from, To: to})
}

// involvesNode reports whether a node is at one end of a link that is cut.
func (w *cutWatch) involvesNode(node string) bool {
	return slices.ContainsFunc(w.cut, func(l systems.Link) bool { return l.From == node || l.To == node })
}

// recordLeak records traffic, unless some is known.
func (w *cutWatch) recordLeak(traffic string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.leak = cmp.Or(w.leak, traffic)
}

func (w *cutWatch) recordFailure(err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.failure == nil && w.ctx.Err() == nil {
		w.failure = err
	}
}

func (w *cutWatch) hasLeaked() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.leak != ""
}

func (w *cutWatch) describeLeak() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.leak == "" && w.failure != nil {
		return "traffic around the proxies could not be ruled out: " + w.failure.Error()
	}
	return w.leak
}

// receiversAt returns the nodes that get a new connection or a datagram for an address.
func (w *cutWatch) receiversAt(p sockets.Protocol, at netip.AddrPort) (nodes []string, err error) {
	found, err := sockets.Receivers(p, at)
	if err != nil {
		return nil, err
	}
	for _, s := range found {
		w.mu.Lock()
		node, known := w.receivers[s.Inode]
		w.mu.Unlock()
		if !known {
			owners, err := w.owners.Of(w.ctx, w.running(), s)
			if err != nil {
				return nil, err
			}
			if node = owners[0]; node == "" {
				node = w.portInfo(at.Port()).Node
			}
			w.mu.Lock()
			w.receivers[s.Inode] = node
			w.mu.Unlock()
		}
		if node != "" {
			nodes = append(nodes, node)
		}
	}
	return nodes, nil
}
