package links

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/stalemate-io/stalemate/internal/places/internal/netns"
)

// hostVariable makes the test program send a listener and a UDP socket of its namespace to its parent.
const hostVariable = "STALEMATE_TEST_HOST"

func init() {
	carriers["packets"] = newPluggedNodes
	if os.Getenv(hostVariable) == "" {
		return
	}
	tcp, err := net.ListenTCP("tcp4", &net.TCPAddr{Port: 80})
	if err != nil {
		panic(err)
	}
	udp, err := net.ListenUDP("udp4", &net.UDPAddr{Port: 53})
	if err != nil {
		panic(err)
	}
	first, _ := tcp.File()
	second, _ := udp.File()
	if err := syscall.Sendmsg(3, []byte{0}, syscall.UnixRights(int(first.Fd()), int(second.Fd())), nil, 0); err != nil {
		panic(err)
	}
	os.Exit(0)
}

func testAddress(last byte) netip.Prefix {
	return netip.PrefixFrom(netip.AddrFrom4([4]byte{10, 1, 0, last}), 24)
}

func newPacketMesh(t *testing.T) *Mesh {
	t.Helper()
	if err := netns.Find(); err != nil {
		t.Skip(err)
	}
	t.Cleanup(func() { goleak.VerifyNone(t) })
	m := New("127.0.0.1", "a", "b")
	t.Cleanup(func() { m.Close() })
	return m
}

// plugServer plugs in a host that listens at TCP port 80 and UDP port 53.
func plugServer(t *testing.T, m *Mesh, node string, address netip.Prefix) (net.Listener, net.PacketConn) {
	t.Helper()
	pair, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_DGRAM|syscall.SOCK_CLOEXEC, 0)
	must(t, err)
	defer syscall.Close(pair[0])
	theirs := os.NewFile(uintptr(pair[1]), "parent")
	defer theirs.Close()
	cmd := exec.Command("/proc/self/exe")
	cmd.Env, cmd.ExtraFiles, cmd.Stderr = []string{hostVariable + "=1"}, []*os.File{theirs}, os.Stderr
	wire, err := netns.Start(cmd, address)
	must(t, err)
	m.Plug(node, address.Addr(), wire)
	must(t, cmd.Wait())
	control := make([]byte, syscall.CmsgSpace(8))
	_, _, _, _, err = syscall.Recvmsg(pair[0], make([]byte, 1), control, syscall.MSG_CMSG_CLOEXEC)
	must(t, err)
	messages, err := syscall.ParseSocketControlMessage(control)
	must(t, err)
	fds, err := syscall.ParseUnixRights(&messages[0])
	must(t, err)
	first, second := os.NewFile(uintptr(fds[0]), "tcp"), os.NewFile(uintptr(fds[1]), "udp")
	defer first.Close()
	defer second.Close()
	tcp, err := net.FileListener(first)
	must(t, err)
	udp, err := net.FilePacketConn(second)
	must(t, err)
	t.Cleanup(func() { tcp.Close(); udp.Close() })
	return tcp, udp
}

// plugDialler plugs in a host, and returns the function that dials from it.
func plugDialler(t *testing.T, m *Mesh, node string, address netip.Prefix) func(string) (net.Conn, error) {
	t.Helper()
	d, wire, err := netns.NewDialer(address)
	must(t, err)
	t.Cleanup(d.Close)
	m.Plug(node, address.Addr(), wire)
	return func(to string) (net.Conn, error) { return d.Dial(t.Context(), to) }
}

func newPluggedNodes(t *testing.T) *twoNodes {
	m := newPacketMesh(t)
	dial := plugDialler(t, m, "a", testAddress(1))
	target, _ := plugServer(t, m, "b", testAddress(2))
	return &twoNodes{Mesh: m, t: t, target: target, direct: func() (net.Conn, error) { return dial("10.1.0.2:80") }}
}

func TestACutStopsPacketsOfNodesButNotOfClients(t *testing.T) {
	n := newPluggedNodes(t)
	a, b := n.connect()
	must(t, n.Cut("a", "b"))
	_, err := io.WriteString(a, "held")
	must(t, err)
	tell(t, b, a, "the other way")
	client, err := plugDialler(t, n.Mesh, "", testAddress(9))("10.1.0.2:80")
	must(t, err)
	defer client.Close()
	tell(t, client, n.accept(), "a client")
	hearNothing(t, b)
	if n.Held("a", "b") == 0 || n.Held("b", "a") != 0 {
		t.Errorf("held %d and %d packets, want some and none", n.Held("a", "b"), n.Held("b", "a"))
	}
	must(t, n.Heal("a", "b"))
	hear(t, b, "held")
}

func TestPacketsAreDelayed(t *testing.T) {
	n := newPluggedNodes(t)
	a, b := n.connect()
	must(t, n.Delay("a", "b", 2*quiet))
	sent := time.Now()
	tell(t, a, b, "slow")
	if time.Since(sent) < 2*quiet {
		t.Errorf("arrived after %v, want at least %v", time.Since(sent), 2*quiet)
	}
}

func TestACutLosesDatagrams(t *testing.T) {
	for _, to := range []string{"10.1.0.2:53", "10.1.0.255:53", "224.0.0.1:53"} {
		t.Run(to, func(t *testing.T) {
			m := newPacketMesh(t)
			_, a := plugServer(t, m, "a", testAddress(1))
			_, b := plugServer(t, m, "b", testAddress(2))
			send := func(text string) {
				_, err := a.WriteTo([]byte(text), net.UDPAddrFromAddrPort(netip.MustParseAddrPort(to)))
				must(t, err)
			}
			must(t, m.Cut("a", "b"))
			send("lost")
			for end := time.Now().Add(soon); m.Held("a", "b") == 0 && time.Now().Before(end); {
				time.Sleep(time.Millisecond)
			}
			must(t, m.Heal("a", "b"))
			long := string(bytes.Repeat([]byte("in fragments"), 500))
			send(long)
			hear(t, b.(net.Conn), long)
		})
	}
}

func TestMuchDataArrivesWholeAcrossCuts(t *testing.T) {
	n := newPluggedNodes(t)
	a, b := n.connect()
	sent := make([]byte, 16<<20)
	if _, err := rand.NewChaCha8([32]byte{}).Read(sent); err != nil {
		t.Fatal(err)
	}
	go func() {
		for half := range 2 {
			_ = n.Cut("a", "b")
			time.AfterFunc(quiet, func() { _ = n.Heal("a", "b") })
			_, _ = a.Write(sent[half*len(sent)/2:][:len(sent)/2])
		}
		a.Close()
	}()
	must(t, b.SetReadDeadline(time.Now().Add(6*soon)))
	if got, err := io.ReadAll(b); err != nil || !bytes.Equal(got, sent) {
		t.Errorf("received %d bytes, %v: want the %d that were sent", len(got), err, len(sent))
	}
}

func TestAHostThatIsReplacedLosesItsConnections(t *testing.T) {
	n := newPluggedNodes(t)
	a, b := n.connect()
	tell(t, a, b, "before")
	n.target, _ = plugServer(t, n.Mesh, "b", testAddress(2))
	_, err := io.WriteString(a, "after")
	must(t, err)
	hearReset(t, a)
	a, b = n.connect()
	tell(t, a, b, "again")
}

func TestAnAddressWithoutAHostRefuses(t *testing.T) {
	dial := plugDialler(t, newPacketMesh(t), "a", testAddress(1))
	if _, err := dial("10.1.0.2:80"); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("got %v, want a refusal", err)
	}
}
