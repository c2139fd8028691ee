package links

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// Mesh holds the directed links between a fixed set of nodes and the proxies that
// their connections use. It implements systems.Links: Cut and Delay add up until Heal
// ends both.
type Mesh struct {
	host   string // where its proxies listen
	nodes  []string
	links  map[pair]*link // never changed after New
	ctx    context.Context
	cancel context.CancelFunc
	wg     sync.WaitGroup
	gate   sync.RWMutex // locked while several links change

	packets packetSwitch

	mu        sync.Mutex
	listeners []net.Listener
	conns     map[net.Conn]struct{}
	proxied   map[*proxiedConn]struct{}
}

var _ systems.Links = (*Mesh)(nil)

type pair struct{ from, to string }

// Route is one address at which a node reaches another.
type Route struct {
	// From is the node that dials, To the one that is reached.
	From, To string
	// Who, if set, returns which node has dialled a connection, for the case that several
	// nodes reach To at the same address; From is empty then. A connection from an
	// unknown dialler is reset. A node's connection to itself is on no link.
	Who func(net.Conn) (string, error)
	// Target is the host:port at which To listens.
	Target string
	// Port is where the proxy listens, or 0 for any free port.
	Port int
	// Greeting, if set, reads the first bytes that the dialler sends and returns what To
	// receives instead. With it, the addresses that a protocol has in its hello can be
	// replaced by the proxies' addresses. What it returns with an error is passed on
	// before the connection ends.
	Greeting func(io.Reader) ([]byte, error)
	// Frames, if set, decides what happens to each frame that the dialler sends, which it
	// receives without its length; answers pass unchanged. It may be called for several
	// connections at the same time.
	Frames func(frame []byte) Fate
	// Patience is how long to retry while Target refuses connections. The dialler cannot
	// see a refusal and retry itself, since the proxy has already accepted its
	// connection.
	Patience time.Duration
}

// New returns a mesh with intact links between all nodes, and no routes yet. Its
// proxies listen on an address of this machine that nodes can reach: the loopback
// address, if they share it.
func New(host string, nodes ...string) *Mesh {
	m := &Mesh{host: host, nodes: nodes, links: make(map[pair]*link), conns: make(map[net.Conn]struct{}), proxied: make(map[*proxiedConn]struct{})}
	m.ctx, m.cancel = context.WithCancel(context.Background())
	for _, from := range nodes {
		for _, to := range nodes {
			if from != to {
				l := newLink()
				l.gate, m.links[pair{from, to}] = &m.gate, l
			}
		}
	}
	return m
}

// Host returns the address that the proxies listen on.
func (m *Mesh) Host() string { return m.host }

// Open starts a proxy for r on a free port of the mesh's address and returns the
// port, which r.From has to dial instead of r.Target.
func (m *Mesh) Open(r Route) (port int, err error) {
	if r.Who == nil {
		if _, err := m.link(r.From, r.To); err != nil {
			return 0, err
		}
	} else if !slices.Contains(m.nodes, r.To) {
		return 0, fmt.Errorf("no node %q: expected one of %v", r.To, m.nodes)
	}
	l, err := listen(net.JoinHostPort(m.host, strconv.Itoa(r.Port)))
	if err != nil {
		return 0, fmt.Errorf("proxy for the link from %s to %s: %w", r.From, r.To, err)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.ctx.Err() != nil {
		l.Close()
		return 0, errors.New("the links are closed")
	}
	m.listeners = append(m.listeners, l)
	m.wg.Go(func() { m.accept(r, l) })
	return l.Addr().(*net.TCPAddr).Port, nil
}

// listen waits a little for a port that is in use. A listener that was just closed stays open in each child process
// that is between its fork and its exec.
func listen(address string) (net.Listener, error) {
	const attempts, pause = 50, 20 * time.Millisecond
	for attempt := 1; ; attempt++ {
		l, err := net.Listen("tcp", address)
		if attempt == attempts || !errors.Is(err, syscall.EADDRINUSE) {
			return l, err
		}
		time.Sleep(pause)
	}
}

// acceptPause keeps a proxy that cannot accept (because no descriptor is free, say)
// from spinning.
const acceptPause = 10 * time.Millisecond

func (m *Mesh) accept(r Route, l net.Listener) {
	for {
		conn, err := l.Accept()
		switch {
		case err == nil:
			m.wg.Go(func() { m.serve(r, conn.(*net.TCPConn)) })
		case errors.Is(err, net.ErrClosed):
			return
		default:
			time.Sleep(acceptPause)
		}
	}
}

// own makes Close close c, and returns a function that closes c earlier.
func (m *Mesh) own(c net.Conn) (release func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.ctx.Err() != nil {
		c.Close()
	}
	m.conns[c] = struct{}{}
	return func() {
		m.mu.Lock()
		delete(m.conns, c)
		m.mu.Unlock()
		c.Close()
	}
}

// Cut holds everything that from sends to to until Heal.
func (m *Mesh) Cut(from, to string) error {
	return m.change(from, to, func(c *condition) { c.cut = true })
}

// Delay makes everything that from sends to to arrive d later than it otherwise
// would. It only adds latency: bytes on their way do not wait for each other.
func (m *Mesh) Delay(from, to string, d time.Duration) error {
	if d < 0 {
		return fmt.Errorf("delay of the link from %s to %s is %v: expected 0 or more", from, to, d)
	}
	return m.change(from, to, func(c *condition) { c.delay = d })
}

// Heal restores the link. What was held arrives now, in order.
func (m *Mesh) Heal(from, to string) error {
	return m.change(from, to, func(c *condition) { c.cut, c.delay = false, 0 })
}

// Together calls change, which may cut, delay and heal links. No traffic meets some of these
// changes without the others.
func (m *Mesh) Together(change func() error) error {
	m.gate.Lock()
	defer m.gate.Unlock()
	return change()
}

// Held returns how often from has sent something to to while their link was cut or slow.
func (m *Mesh) Held(from, to string) int64 {
	if l, err := m.link(from, to); err == nil {
		return l.held.Load()
	}
	return 0
}

// LinkAbilities implements systems.Links.
func (m *Mesh) LinkAbilities() systems.LinkAbilities {
	return systems.LinkAbilities{
		Together:      m.Together,
		Reset:         m.Reset,
		Hold:          m.Hold,
		HoldMessage:   m.HoldMessage,
		Held:          m.Held,
		CatchMessages: m.CatchMessages,
	}
}

func (m *Mesh) change(from, to string, f func(*condition)) error {
	l, err := m.link(from, to)
	if err != nil {
		return err
	}
	l.change(f)
	return nil
}

func (m *Mesh) link(from, to string) (*link, error) {
	if l, ok := m.links[pair{from, to}]; ok {
		return l, nil
	}
	return nil, fmt.Errorf("no link from %q to %q: expected two different nodes of %s", from, to, strings.Join(m.nodes, ", "))
}

// Close ends every proxy and every connection through it, and waits until they
// have ended. It is safe to call twice.
func (m *Mesh) Close() error {
	m.mu.Lock()
	m.cancel()
	for _, l := range m.listeners {
		l.Close()
	}
	for c := range m.conns {
		c.Close()
	}
	m.mu.Unlock()
	m.wg.Wait()
	return nil
}
