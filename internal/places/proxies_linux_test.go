package places

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stalemate-io/stalemate/internal/places/internal/sockets"
	"github.com/stalemate-io/stalemate/internal/places/links"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

const puppetVariable = "STALEMATE_TEST_PUPPET"

// TestPuppet is a node that uses sockets as a test tells it to, over a Unix socket.
func TestPuppet(t *testing.T) {
	strand := os.Getenv(puppetVariable)
	if strand == "" {
		needs.Declare(t, needs.Caller) // it runs as a node of other tests
	}
	if os.Getenv("DETACH") != "" {
		child := exec.Command(os.Args[0], os.Args[1:]...)
		child.Env, child.SysProcAttr = append(os.Environ(), "DETACH="), &syscall.SysProcAttr{Setsid: true}
		must(t, child.Run())
		return
	}
	control, err := net.Dial("unix", strand)
	must(t, err)
	var (
		listener net.Listener
		conn     net.Conn
		packets  net.PacketConn
	)
	for lines := bufio.NewScanner(control); lines.Scan(); {
		answer := "ok"
		switch verb, address, _ := strings.Cut(lines.Text(), " "); verb {
		case "listen":
			if listener, err = net.Listen("tcp", address); err == nil {
				answer = listener.Addr().String()
			}
		case "bind":
			if packets, err = net.ListenPacket("udp", address); err == nil {
				answer = packets.LocalAddr().String()
			}
		case "accept":
			conn, err = listener.Accept()
		case "tcp", "udp":
			conn, err = net.Dial(verb, address)
		case "sendto":
			_, err = packets.WriteTo([]byte("x"), net.UDPAddrFromAddrPort(netip.MustParseAddrPort(address)))
		case "send":
			_, err = conn.Write([]byte("x"))
		case "receive":
			_, err = conn.Read(make([]byte, 1))
		case "abort":
			err = errors.Join(conn.(*net.TCPConn).SetLinger(0), conn.Close())
		case "close":
			err = conn.Close()
		}
		if err != nil {
			answer = "error: " + err.Error()
		}
		fmt.Fprintln(control, answer)
	}
}

// puppets are the nodes a, b and c. The sockets of c belong to a child in a session of its own.
type puppets struct {
	*Group
	t       *testing.T
	strands map[string]net.Conn
}

func startPuppets(t *testing.T, watchDials bool) puppets {
	t.Helper()
	g, err := Here().Group(t.Context(), Layout{
		Dir: t.TempDir(), Names: []string{"a", "b", "c"}, Ports: []int{1}, PortNames: []string{"peer"}, Log: "log",
		OneAddress: true, WatchDials: watchDials,
	})
	must(t, err)
	t.Cleanup(func() { must(t, g.Close()) })
	program, err := os.Executable()
	must(t, err)
	listeners := map[string]net.Listener{}
	for name, n := range g.Members {
		strand := "@stalemate-puppet-" + n.Client()
		listeners[name], err = net.Listen("unix", strand)
		must(t, err)
		defer listeners[name].Close()
		c := Command{Path: program, Args: []string{"-test.run=^TestPuppet$"}, Env: []string{puppetVariable + "=" + strand}}
		if name == "c" {
			c.Env = append(c.Env, "DETACH=1")
		}
		n.hardware = systems.Dials
		must(t, n.Install(t.Context(), nil, c))
	}
	must(t, g.StartAll())
	p := puppets{g, t, map[string]net.Conn{}}
	for name, l := range listeners {
		p.strands[name], err = l.Accept()
		must(t, err)
		t.Cleanup(func() { p.strands[name].Close() })
		p.do(name + " listen " + g.ClientAddr(name))
	}
	if watchDials && !g.Members["a"].dialsWatched() {
		t.Skip("this machine cannot filter the calls of processes")
	}
	return p
}

// try has a node follow an order, such as "a tcp ${b}", and returns its answer.
func (p puppets) try(order string) string {
	p.t.Helper()
	node, order, _ := strings.Cut(os.Expand(order, p.ClientAddr), " ")
	fmt.Fprintln(p.strands[node], order)
	answer, err := bufio.NewReader(p.strands[node]).ReadString('\n')
	must(p.t, err)
	return strings.TrimSpace(answer)
}

// do is try for orders, separated by commas, that must succeed. It returns the last answer.
func (p puppets) do(orders string) (answer string) {
	p.t.Helper()
	for order := range strings.SplitSeq(orders, ", ") {
		if order == "" {
			continue
		}
		if answer = p.try(order); strings.HasPrefix(answer, "error") {
			p.t.Fatalf("%s: %s", order, answer)
		}
	}
	return answer
}

// watch watches the link from a to b.
func (p puppets) watch() (stop func() string) {
	return p.Links().LinkAbilities().WatchBypass([]systems.Link{{From: "a", To: "b"}})
}

// proxy opens the proxy for a node's port.
func (p puppets) proxy(to string) string {
	address, err := p.Reach(links.Route{To: to, Target: p.ClientAddr(to)})
	must(p.t, err)
	return address
}

func portOf(address string) uint16 { return netip.MustParseAddrPort(address).Port() }

func needCounters(t *testing.T, p puppets) {
	t.Helper()
	found, err := sockets.Receivers(sockets.TCP, netip.MustParseAddrPort(p.ClientAddr("a")))
	must(t, err)
	if !found[0].Counted {
		t.Skip("this kernel does not count what sockets send")
	}
}

func TestTrafficAroundACut(t *testing.T) {
	const open, openBack = "a tcp ${b}, b accept, a send, b receive", "b tcp ${a}, a accept, a send, b receive"
	for _, tt := range []struct {
		name           string
		dials          bool
		before, during string
		want           string // with the port of b, then the port of a
	}{
		{"an old connection", false, open, "a send", "a sent data to b's own port %[1]d (${peer}), around the proxy"},
		{"answers on an old connection", false, openBack, "a send", "a sent data from its own port %[2]d (${peer}) to b, around the proxy"},
		{"a connection that is not accepted", false, "a tcp ${b}", "a send", "a sent data to b's own port %[1]d (${peer}), around the proxy"},
		{"a new connection", false, "", open, "a sent data to b's own port %[1]d (${peer}), around the proxy"},
		{"an idle connection", true, open, "", ""},
		{"an idle connection that ends", true, open, "a close, b close", ""},
		{"an idle connection that is aborted", true, open, "a abort, b close", ""},
		{"the other direction", true, open, "b send, a receive", ""},
		{"a short connection", true, "", "a tcp ${b}, a close", "a connected to b's own port %[1]d (${peer}), around the proxy"},
		{"a handshake", true, "", "b tcp ${a}, b close", "b connected to a's own port %[2]d (${peer}), around the proxy, where a can answer"},
		{"itself and others", true, "", "a tcp ${a}, a send, a tcp ${c}, a send, c tcp ${b}, c send", ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			p := startPuppets(t, tt.dials)
			needCounters(t, p)
			p.do(tt.before)
			stop := p.watch()
			p.do(tt.during)
			if tt.want != "" {
				tt.want = fmt.Sprintf(tt.want, portOf(p.ClientAddr("b")), portOf(p.ClientAddr("a")))
			}
			if got := stop(); got != tt.want || stop() != got {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}

func TestPortsThatANodeChoseItself(t *testing.T) {
	p := startPuppets(t, true)
	stream, datagrams := p.do("b listen 127.0.0.1:0"), p.do("b bind 127.0.0.2:0")
	back := p.do("a bind 127.0.0.2:0")
	for _, tt := range []struct{ before, during, want string }{
		{"", "b sendto " + back, ""},
		{"", "a tcp " + stream + ", a close", fmt.Sprintf("a connected to b's own port %d, around the proxy", portOf(stream))},
		{"", "a sendto " + datagrams, fmt.Sprintf("a sent a datagram to b's own port %d, around the proxy", portOf(datagrams))},
		{"a udp " + datagrams, "a send", fmt.Sprintf("a had a UDP socket connected to b's own port %d, around the proxy", portOf(datagrams))},
	} {
		p.do(tt.before)
		stop := p.watch()
		p.do(tt.during)
		if got := stop(); got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.during, got, tt.want)
		}
	}
}

func TestProxiesClientsAndRefusedDialsAreNoLeak(t *testing.T) {
	p := startPuppets(t, true)
	stop := p.watch()
	p.do("a tcp " + p.proxy("b") + ", a send, b accept, b receive, b send, a receive")
	client, err := net.Dial("tcp", p.ClientAddr("a"))
	must(t, err)
	defer client.Close()
	p.do("a accept, a send")
	must(t, p.Kill(t.Context(), "b"))
	if answer := p.try("a tcp ${b}"); answer == "ok" {
		t.Error("a has reached b, which was killed")
	}
	if got := stop(); got != "" || len(p.Refusals()) > 0 {
		t.Errorf("got %q and the refusals %q", got, p.Refusals())
	}
}

func TestAChildInAnotherSessionCountsAsTheNode(t *testing.T) {
	p := startPuppets(t, false)
	p.do("c tcp " + p.proxy("b") + ", c send, b accept, b receive")
	stop := p.Links().LinkAbilities().WatchBypass([]systems.Link{{From: "c", To: "a"}})
	p.do("c tcp ${a}, c send")
	if got := stop(); !strings.HasPrefix(got, "c ") {
		t.Errorf("got %q", got)
	}
}

func TestAProxyExplainsARefusalOnce(t *testing.T) {
	p := startPuppets(t, false)
	proxy := p.proxy("b")
	for range 2 {
		conn, err := net.Dial("tcp", proxy)
		if err == nil {
			_, err = io.ReadAll(conn)
			conn.Close()
		}
		if !errors.Is(err, syscall.ECONNRESET) {
			t.Fatalf("a caller that is no node got %v", err)
		}
	}
	want := fmt.Sprintf("%.15s was refused at b's address %s (${b.peer}), which is only for other nodes: "+
		"clients and setup use ${b} or its bare port ${b.client-port}; or give nodes their own addresses with ${ip}", filepath.Base(os.Args[0]), proxy)
	if got := p.Refusals(); len(got) != 1 || got[0] != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestACallerThatHasLeftIsNoRefusal(t *testing.T) {
	p := startPuppets(t, false)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer l.Close()
	p.do("a tcp " + l.Addr().String())
	accepted, err := l.Accept()
	must(t, err)
	defer accepted.Close()
	must(t, p.Kill(t.Context(), "a"))
	if node, err := p.callerFinder(portOf(p.ClientAddr("b")))(accepted); err == nil || len(p.Refusals()) > 0 {
		t.Errorf("dialled by %q, %v, with the refusals %q", node, err, p.Refusals())
	}
}
