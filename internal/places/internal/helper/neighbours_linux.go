package helper

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/vishvananda/netlink"

	"github.com/stalemate-io/stalemate/internal/machine/background"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// Stopping a unit may end other servers of the host. For example, the usual ExecStop of Kafka signals every process of
// Kafka, including a controller beside the broker. This file starts such neighbours again, during a run and at its end.

const (
	// blameWindow is for how long after a stop or a start the end of a neighbour counts as its effect. A start counts,
	// since systemd also runs ExecStop if the server then exits.
	blameWindow    = time.Minute
	reviveInterval = 500 * time.Millisecond
	// restoreTimeout limits the attempts to bring the servers back. One may not be enough: a broker of Kafka exits as
	// long as its old session with ZooKeeper lasts.
	restoreTimeout = time.Minute
	// stableTime is how long a server that restore has started must listen. Old brokers open their port before they exit.
	stableTime = 5 * time.Second
)

var errRestored = errors.New("the run has ended")

// hostServers are the server of a host that faults hit, and its neighbours.
type hostServers struct {
	main         *managedServer
	neighbours   []*neighbour
	stopWatching func()

	mu         sync.Mutex
	blameUntil time.Time // zero until the first stop
	isRestored bool
}

// neighbour is a server that no fault aims at.
type neighbour struct {
	Server
	managed *managedServer
	isUp    bool // at the last look
	wasHit  atomic.Bool
}

func manageServers(m Management) (*hostServers, error) {
	servers, err := listServersWithUnits()
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(servers, func(s Server) bool { return slices.Contains(s.Ports, m.Port) })
	if i < 0 {
		return nil, fmt.Errorf("no process listens at port %d", m.Port)
	}
	var how control = &commandControl{Management: m}
	var bound []string // these stay down as long as the server does, whose start brings them back
	if unit := servers[i].Unit; unit != "" {
		how = &unitControl{unit: unit}
		bound = strings.Fields(unitProperty(unit, "BoundBy"))
	}
	h := &hostServers{main: newManagedServer(servers[i], m.Port, how)}
	own := h.main.listProcesses()
	for _, s := range servers {
		if !slices.Contains(own, s.PID) && !slices.Contains(bound, s.Unit) {
			managed := newManagedServer(s, s.Ports[0], &unitControl{unit: s.Unit, startsAlone: true})
			h.neighbours = append(h.neighbours, &neighbour{Server: s, managed: managed})
		}
	}
	h.stopWatching = background.Start(context.Background(), h.watchNeighbours)
	return h, nil
}

// change stops or starts the main server. No neighbour is started meanwhile, since ExecStop might end it again.
func (h *hostServers) change(do func() error) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.isRestored {
		return errRestored
	}
	_ = h.reviveNeighbours() // restore reports those that stay down
	err := do()
	h.blameUntil = time.Now().Add(blameWindow)
	return err
}

func (h *hostServers) watchNeighbours(ctx context.Context) {
	for sleep.For(ctx, reviveInterval) {
		h.mu.Lock()
		if !h.blameUntil.IsZero() {
			_ = h.reviveNeighbours() // restore reports those that stay down
		}
		h.mu.Unlock()
	}
}

// reviveNeighbours starts those that our stops have ended, and returns an error until they listen again.
func (h *hostServers) reviveNeighbours() error {
	sockets, err := listSockets()
	if err != nil {
		return err
	}
	isBlamed := time.Now().Before(h.blameUntil)
	for _, n := range h.neighbours {
		wasUp := n.isUp
		n.isUp = slices.ContainsFunc(sockets, n.listensAt)
		if isBlamed && wasUp && !n.isUp {
			n.noteEnd()
		}
		err = errors.Join(err, n.managed.revive())
	}
	return err
}

func (n *neighbour) listensAt(s socket) bool {
	return s.state == netlink.TCP_LISTEN && slices.Contains(n.Ports, int(s.near.Port()))
}

// noteEnd waits until the neighbour has exited. Its own ExecStop follows, which must not meet the main server's start.
func (n *neighbour) noteEnd() {
	n.wasHit.Store(true)
	if n.Unit == "" {
		return
	}
	n.managed.mu.Lock()
	defer n.managed.mu.Unlock()
	_ = awaitEnd([]int{n.managed.listener}, systems.DefaultGracePeriod) // revive goes on waiting
	n.managed.noteStop()
}

// listEndedNeighbours returns those that our stops have ended so far.
func (h *hostServers) listEndedNeighbours() (ended []Server) {
	for _, n := range h.neighbours {
		if n.wasHit.Load() {
			ended = append(ended, n.Server)
		}
	}
	return ended
}

// restore returns once all servers that our stops have ended listen again. No fault is accepted after it.
func (h *hostServers) restore() error {
	h.stopWatching()
	h.mu.Lock()
	defer h.mu.Unlock()
	h.isRestored = true
	if h.blameUntil.IsZero() {
		return nil
	}
	var lastFailure time.Time
	for end := time.Now().Add(restoreTimeout); ; time.Sleep(reviveInterval) {
		err := errors.Join(h.reviveNeighbours(), h.main.revive())
		switch {
		case err == nil && time.Since(lastFailure) > stableTime:
			return nil
		case err != nil && time.Now().After(end):
			return err
		case err != nil:
			lastFailure = time.Now()
			h.blameUntil = lastFailure.Add(blameWindow)
		}
	}
}
