package sockets

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"testing"
	"time"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func listen(t *testing.T, network, address string) *net.TCPListener {
	t.Helper()
	l, err := net.Listen(network, address)
	if err != nil {
		t.Skip(err) // there may be no IPv6
	}
	t.Cleanup(func() { l.Close() })
	return l.(*net.TCPListener)
}

func connect(t *testing.T, l net.Listener) (dialled, accepted net.Conn) {
	t.Helper()
	dialled, err := net.Dial("tcp", l.Addr().String())
	must(t, err)
	accepted, err = l.Accept()
	must(t, err)
	t.Cleanup(func() { dialled.Close(); accepted.Close() })
	return dialled, accepted
}

var me = Nodes{os.Getpid(): "me"}

func TestDiallers(t *testing.T) {
	for _, address := range []string{"127.0.0.1:0", "[::1]:0"} {
		t.Run(address, func(t *testing.T) {
			o := NewOwners()
			dialled, accepted := connect(t, listen(t, "tcp", address))
			if node, err := o.Dialler(t.Context(), accepted, me); node != "me" || err != nil {
				t.Errorf("dialled by %q, %v", node, err)
			}
			if node, err := o.Dialler(t.Context(), accepted, nil); !errors.Is(err, ErrStranger) {
				t.Errorf("without nodes: dialled by %q, %v", node, err)
			}
			must(t, dialled.Close())
			if node, err := o.Dialler(t.Context(), accepted, me); !errors.Is(err, ErrGone) {
				t.Errorf("after its end: dialled by %q, %v", node, err)
			}
		})
	}
}

func TestASocketThatIsNewerThanTheLastSearchIsFound(t *testing.T) {
	o, l := NewOwners(), listen(t, "tcp", "127.0.0.1:0")
	_, err := o.Of(t.Context(), me, Socket{Inode: 1}) // which nobody has, so all is searched
	must(t, err)
	var all sync.WaitGroup
	for range 100 {
		_, accepted := connect(t, l)
		all.Go(func() {
			if node, err := o.Dialler(t.Context(), accepted, me); node != "me" || err != nil {
				t.Errorf("dialled by %q, %v", node, err)
			}
		})
	}
	all.Wait()
}

func TestCallersThatWaitedShareASearch(t *testing.T) {
	o, asked, nobodys := NewOwners(), time.Now().Add(-time.Second), []Socket{{Inode: 1}}
	_, err := o.lookUp(t.Context(), asked, me, nobodys)
	must(t, err)
	first := o.searched
	_, err = o.lookUp(t.Context(), asked, me, nobodys)
	must(t, err)
	if first.IsZero() || o.searched != first {
		t.Errorf("searched at %v and at %v", first, o.searched)
	}
}

func TestWaitingEndsWithItsContext(t *testing.T) {
	o := NewOwners()
	_, accepted := connect(t, listen(t, "tcp", "127.0.0.1:0"))
	must(t, o.wait(t.Context())) // a turn that never ends
	ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
	defer cancel()
	if _, err := o.Dialler(ctx, accepted, me); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v", err)
	}
}

func TestTheTablesAgreeWithSockDiag(t *testing.T) {
	for _, address := range []string{"127.0.0.1:0", "[::1]:0"} {
		t.Run(address, func(t *testing.T) {
			_, accepted := connect(t, listen(t, "tcp", address))
			want, err := NewOwners().otherEnd(time.Now(), accepted)
			must(t, err)
			want.Cookie, want.Sent, want.Counted, want.onlyV6 = 0, 0, false, false
			// A table that changes while it is read may lack a line.
			for range 10 {
				all, err := readTables(TCP)
				must(t, err)
				if slices.Contains(all, want) {
					return
				}
			}
			t.Errorf("the tables lack %+v", want)
		})
	}
}

func TestReceivers(t *testing.T) {
	for _, tt := range []struct {
		network, bound, dialled string
		reached                 bool
	}{
		{"tcp4", "127.0.0.1", "127.0.0.1", true},
		{"tcp4", "127.0.0.1", "0.0.0.0", true},
		{"tcp4", "127.0.0.1", "::ffff:127.0.0.1", true},
		{"tcp4", "127.0.0.1", "127.0.0.2", false},
		{"tcp4", "0.0.0.0", "127.0.0.2", true},
		{"tcp4", "0.0.0.0", "::1", false},
		{"tcp", "::", "127.0.0.1", true},
		{"tcp6", "::", "::1", true},
	} {
		t.Run(tt.bound+" from "+tt.dialled, func(t *testing.T) {
			l := listen(t, tt.network, net.JoinHostPort(tt.bound, "0"))
			found, err := Receivers(TCP, netip.AddrPortFrom(netip.MustParseAddr(tt.dialled), l.Addr().(*net.TCPAddr).AddrPort().Port()))
			must(t, err)
			nodes, err := NewOwners().Of(t.Context(), me, found...)
			must(t, err)
			if slices.Contains(nodes, "me") != tt.reached {
				t.Errorf("received by %+v", found)
			}
		})
	}
}
