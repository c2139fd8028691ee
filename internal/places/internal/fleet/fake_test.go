package fleet

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/places/internal/helper"
	"github.com/stalemate-io/stalemate/internal/systems/clock"
)

// fake is the helper of a container whose ports answer each connection with a word.
type fake struct {
	mu      sync.Mutex
	ports   map[int]string
	at      netip.Addr // where they listen
	dialled []netip.AddrPort
	open    helper.View // only its Outgoing and Callers count
	asked   []int       // ports
	peers   map[string]helper.Peer
	counts  map[string]helper.Counts
	ended   bool
	// onLook, if set, is called with the number of each look, and may change the fields.
	onLook func(n int)
	looks  int
	worked time.Duration
}

var errFakeEnded = errors.New("ended")

// do calls a function under the lock, unless the helper has ended.
func (f *fake) do(change func()) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.ended {
		return errFakeEnded
	}
	change()
	return nil
}

func (f *fake) Look(context.Context, bool) (view helper.View, err error) {
	err = f.do(func() {
		f.looks++
		if f.onLook != nil {
			f.onLook(f.looks)
		}
		for port := range f.ports {
			view.Listening = append(view.Listening, netip.AddrPortFrom(f.at, uint16(port)))
		}
		slices.SortFunc(view.Listening, netip.AddrPort.Compare)
		view.Outgoing, view.Callers = f.open.Outgoing, f.open.Callers
		view.Dialled, view.Worked = f.dialled, f.worked
	})
	return view, err
}

type said struct{ io.Reader }

func (said) Write(b []byte) (int, error) { return len(b), nil }
func (said) Close() error                { return nil }
func (said) CloseWrite() error           { return nil }

func (f *fake) Dial(_ context.Context, address string) (conn helper.Conn, err error) {
	err = f.do(func() {
		_, port := splitAddress(address)
		f.asked = append(f.asked, port)
		conn = said{strings.NewReader(f.ports[port])}
	})
	return conn, err
}

func (f *fake) Shape(_ context.Context, peers map[string]helper.Peer) error {
	return f.do(func() { f.peers = peers })
}

func (f *fake) Count(context.Context) (counts map[string]helper.Counts, err error) {
	err = f.do(func() { counts = f.counts })
	return counts, err
}

func (f *fake) ReadClock(context.Context) (clock.Moment, error)     { return clock.ThisMoment(), nil }
func (f *fake) ReadFile(context.Context, string) ([]byte, error)    { return nil, errors.ErrUnsupported }
func (f *fake) Reset(context.Context, string) (int, error)          { return 1, f.do(func() {}) }
func (f *fake) Hold(context.Context, string, *helper.Message) error { return f.do(func() {}) }
func (f *fake) Release(context.Context, string) error               { return f.do(func() {}) }
func (f *fake) Ended() bool                                         { return f.do(func() {}) != nil }
func (f *fake) Close() error                                        { return f.do(func() { f.ended = true }) }

// project is a fleet of fakes.
type project struct {
	*Fleet
	t     *testing.T
	fakes map[string]*fake
}

func newProject(t *testing.T) *project {
	p := &project{New(), t, map[string]*fake{}}
	t.Cleanup(p.Close)
	return p
}

// address returns the address of the n-th host of a project, counted from 1.
func address(n int) netip.Addr { return netip.MustParseAddr(fmt.Sprint("192.0.2.", n)) }

// start adds a host, which gets its name as an alias and the next address unless it has some.
func (p *project) start(h Host, ports map[int]string) *fake {
	p.t.Helper()
	h.Aliases = append(h.Aliases, h.Name)
	if h.Addresses == nil && h.Shares == "" {
		h.Addresses = []netip.Addr{address(len(p.fakes) + 1)}
	}
	f := &fake{ports: ports, at: netip.IPv4Unspecified()}
	p.fakes[h.Name] = f
	if err := p.Set(h, f); err != nil {
		p.t.Fatal(err)
	}
	return f
}

// wordAt returns what the port behind an address answers.
func wordAt(address string) (string, error) {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	word, err := io.ReadAll(conn)
	return string(word), err
}
