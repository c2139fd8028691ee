package helper

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// These tests use the kernel's own TCP. The test's process stands for the container, and one of its
// threads for a peer. Two networks connect them, and the second has IPv6.

var (
	nearAddresses = []string{"10.1.0.1/24", "fd00:2::1/64"}
	farAddresses  = []string{"10.1.0.2/24", "fd00:2::2/64"}
)

const (
	insideVariable = "STALEMATE_TEST_INSIDE"
	// quiet is how long nothing may arrive, and patience how long something may take that must.
	quiet    = 50 * time.Millisecond
	patience = time.Minute
)

type lab struct {
	*Client
	t      *testing.T
	onPeer chan func()
	served chan error
	peer   Peer

	handler handler
}

// newLab returns nil after it has run the test in namespaces of its own.
func newLab(t *testing.T) *lab {
	if os.Getenv(insideVariable) == "" {
		t.Parallel()
		runInside(t)
		return nil
	}
	l := &lab{t: t, onPeer: make(chan func()), served: make(chan error, 1)}
	go func() {
		runtime.LockOSThread() // for good, so that the thread ends with its namespace
		for do := range l.onPeer {
			do()
		}
	}()
	var thread int
	l.atPeer(func() error {
		thread = unix.Gettid()
		return unix.Unshare(unix.CLONE_NEWNET)
	})
	l.must(netlink.LinkSetUp(&netlink.Device{LinkAttrs: netlink.LinkAttrs{Index: 1}}))
	l.must(os.WriteFile("/proc/sys/net/ipv4/conf/all/rp_filter", []byte("1"), 0))
	for i := range nearAddresses {
		veth := netlink.NewVeth(netlink.NewLinkAttrs())
		veth.Name, veth.PeerName = fmt.Sprint("eth", i), fmt.Sprint("peer", i)
		veth.PeerNamespace = netlink.NsPid(thread)
		l.must(netlink.LinkAdd(veth))
		l.must(setUp(veth.Name, nearAddresses[i]))
		l.atPeer(func() error { return setUp(veth.PeerName, farAddresses[i]) })
		l.peer.Addresses = append(l.peer.Addresses, netip.MustParsePrefix(farAddresses[i]).Addr())
	}
	ours, theirs := net.Pipe()
	go func() { l.served <- l.handler.serveSession(theirs, sessionConfig()) }()
	var err error
	l.Client, err = NewClient(ours)
	l.must(err)
	l.shape(false, 0)
	return l
}

func runInside(t *testing.T) {
	tun, err := os.OpenFile("/dev/net/tun", os.O_RDWR, 0)
	if err != nil {
		t.Skip(err)
	}
	tun.Close()
	cmd := exec.CommandContext(t.Context(), "/proc/self/exe", "-test.run=^"+t.Name()+"$", "-test.v")
	cmd.Env = append(os.Environ(), insideVariable+"=1")
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWNET,
		UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}},
	}
	out, err := cmd.CombinedOutput()
	switch {
	case cmd.ProcessState == nil, err == nil && bytes.Contains(out, []byte("--- SKIP")):
		t.Skipf("no namespaces with IPv6: %v %s", err, out)
	case err != nil:
		t.Fatalf("%v: %s", err, out)
	}
}

func setUp(name, prefix string) error {
	link, err := netlink.LinkByName(name)
	if err != nil {
		return err
	}
	address, _ := netlink.ParseAddr(prefix)
	address.Flags = unix.IFA_F_NODAD
	return errors.Join(netlink.LinkSetUp(link), netlink.AddrAdd(link, address))
}

func (l *lab) must(err error) {
	l.t.Helper()
	if errors.Is(err, os.ErrPermission) || errors.Is(err, unix.EOPNOTSUPP) {
		l.t.Skip(err)
	}
	if err != nil {
		l.t.Fatal(err)
	}
}

func (l *lab) atPeer(do func() error) {
	l.t.Helper()
	done := make(chan error)
	l.onPeer <- func() { done <- do() }
	l.must(<-done)
}

func (l *lab) shape(cut bool, delay time.Duration) {
	l.t.Helper()
	l.peer.Cut, l.peer.Delay = cut, delay
	l.must(l.Shape(l.t.Context(), map[string]Peer{"peer": l.peer}))
}

func (l *lab) counts() Counts {
	l.t.Helper()
	all, err := l.Count(l.t.Context())
	l.must(err)
	return all["peer"]
}

// connection has the ends at the container and at its peer.
type connection struct{ near, far net.Conn }

// connect opens a connection on each network in each direction.
func (l *lab) connect() (all []connection) {
	l.t.Helper()
	for i := range nearAddresses {
		var (
			listener net.Listener
			out, in  connection
			err      error
		)
		at := func(prefix string) string {
			return netip.AddrPortFrom(netip.MustParsePrefix(prefix).Addr(), 0).String()
		}
		l.atPeer(func() (err error) {
			listener, err = net.Listen("tcp", at(farAddresses[i]))
			return err
		})
		out.near, err = net.DialTimeout("tcp", listener.Addr().String(), patience)
		l.must(err)
		out.far, err = listener.Accept()
		l.must(err)

		listener, err = net.Listen("tcp", at(nearAddresses[i]))
		l.must(err)
		l.atPeer(func() (err error) {
			in.far, err = net.DialTimeout("tcp", listener.Addr().String(), patience)
			return err
		})
		in.near, err = listener.Accept()
		l.must(err)
		all = append(all, out, in)
	}
	return all
}

func (l *lab) send(from io.Writer, text string) {
	l.t.Helper()
	_, err := io.WriteString(from, text)
	l.must(err)
}

func (l *lab) hear(at net.Conn, want string) {
	l.t.Helper()
	l.must(at.SetReadDeadline(time.Now().Add(patience)))
	got := make([]byte, len(want))
	if _, err := io.ReadFull(at, got); err != nil || string(got) != want {
		l.t.Fatalf("%v heard %.20q (%v), want %.20q", at.LocalAddr(), got, err, want)
	}
}

// expect reads until an error, which has to be the given one.
func (l *lab) expect(at net.Conn, within time.Duration, want error) {
	l.t.Helper()
	l.must(at.SetReadDeadline(time.Now().Add(within)))
	if n, err := at.Read(make([]byte, 1)); n > 0 || !errors.Is(err, want) {
		l.t.Fatalf("%v read %d bytes (%v), want %v", at.LocalAddr(), n, err, want)
	}
}

func TestACutHoldsOneDirectionOnAllNetworks(t *testing.T) {
	l := newLab(t)
	if l == nil {
		return
	}
	all := l.connect()
	l.shape(true, 0)
	if got := l.counts().Held; got != 0 {
		t.Errorf("%d packets were held before any was sent", got)
	}
	for _, c := range all {
		l.send(c.near, "held")
		l.send(c.far, "passes the strict filter")
		l.hear(c.near, "passes the strict filter")
		l.expect(c.far, quiet, os.ErrDeadlineExceeded)
	}
	if got := l.counts().Held; got < int64(len(all)) {
		t.Errorf("%d packets were held, want at least %d", got, len(all))
	}
	l.shape(false, 0)
	for _, c := range all {
		l.hear(c.far, "held")
	}
}

func TestADelayAppliesToOpenConnections(t *testing.T) {
	l := newLab(t)
	if l == nil {
		return
	}
	all := l.connect()
	l.shape(false, quiet)
	for _, c := range all {
		sent := time.Now()
		l.send(c.near, "slow")
		l.hear(c.far, "slow")
		if took := time.Since(sent); took < quiet {
			t.Errorf("arrived after %v, want at least %v", took, quiet)
		}
	}
}

func TestIdleConnectionsAreResetAtBothEnds(t *testing.T) {
	l := newLab(t)
	if l == nil {
		return
	}
	for range 2 { // the first were open before their packets took the detour
		all := l.connect()
		for _, c := range all[:2] {
			l.send(c.far, "used")
			l.hear(c.near, "used")
		}
		if n, err := l.Reset(t.Context(), "peer"); n != len(all) || err != nil {
			t.Fatalf("reset %d connections (%v), want %d", n, err, len(all))
		}
		for _, c := range all {
			l.expect(c.near, patience, syscall.ECONNRESET)
			l.expect(c.far, patience, syscall.ECONNRESET)
		}
	}
}

func TestWhatIsHeldArrivesAfterWhatIsSentLater(t *testing.T) {
	l := newLab(t)
	if l == nil {
		return
	}
	old := l.connect()
	l.must(l.Hold(t.Context(), "peer", nil))
	for _, c := range old {
		l.send(c.near, "first")
		l.expect(c.near, patience, syscall.ECONNRESET)
	}
	for _, c := range l.connect() {
		l.send(c.near, "second")
		l.hear(c.far, "second")
	}
	for _, c := range old {
		l.send(c.far, "its end stays open")
		l.expect(c.far, quiet, os.ErrDeadlineExceeded)
	}
	if got := l.counts().Caught; got != len(old) {
		t.Errorf("caught %d connections, want %d", got, len(old))
	}
	l.must(l.Release(t.Context(), "peer"))
	for _, c := range old {
		l.hear(c.far, "first")
	}
}

func TestOnlyAMessageWithThePatternIsHeld(t *testing.T) {
	l := newLab(t)
	if l == nil {
		return
	}
	const delay = 4 * quiet
	l.must(l.Hold(t.Context(), "peer", &Message{Pattern: systems.Pattern{Offset: 2, Bytes: []byte("push")}, Delay: delay}))
	all := l.connect() // the helper sees only one side of their handshakes
	for _, text := range []string{"x", "push", "1 pull"} {
		l.send(all[0].near, text)
		l.hear(all[0].far, text)
	}
	sent := time.Now()
	l.send(all[0].near, "2 push")
	l.expect(all[0].near, patience, syscall.ECONNRESET)
	l.must(l.Release(t.Context(), "peer")) // which does not deliver it sooner
	l.send(all[1].near, "3 push")
	l.hear(all[1].far, "3 push")
	l.hear(all[0].far, "2 push")
	if took := time.Since(sent); took < delay {
		t.Errorf("arrived after %v, want at least %v", took, delay)
	}
}

func TestBytesSurviveRandomCutsAndDelays(t *testing.T) {
	l := newLab(t)
	if l == nil {
		return
	}
	random := rand.NewChaCha8([32]byte{1})
	text := make([]byte, 1<<20)
	_, _ = random.Read(text)
	all := l.connect()
	received := make(chan error)
	for _, c := range all {
		go func() { _, _ = c.near.Write(text) }()
		go func() {
			got := make([]byte, len(text))
			_ = c.far.SetReadDeadline(time.Now().Add(patience))
			_, err := io.ReadFull(c.far, got)
			if err == nil && !bytes.Equal(got, text) {
				err = errors.New("other bytes arrived")
			}
			received <- err
		}()
	}
	for rng, i := rand.New(random), 0; i < 30; i++ {
		l.shape(rng.IntN(2) == 0, time.Duration(rng.IntN(3))*time.Millisecond)
		time.Sleep(time.Millisecond)
	}
	l.shape(false, 0)
	for range all {
		l.must(<-received)
	}
}

func TestClientsReachAContainerThatIsCutOff(t *testing.T) {
	l := newLab(t)
	if l == nil {
		return
	}
	listener, err := net.Listen("tcp", "10.1.0.1:2379")
	l.must(err)
	dialled := l.connect()[0].far.LocalAddr().(*net.TCPAddr).AddrPort()
	l.shape(true, 0)
	view, err := l.Look(t.Context(), true)
	l.must(err)
	if !slices.Contains(view.Listening, netip.MustParseAddrPort("10.1.0.1:2379")) || len(view.Dialled) != 2 || view.Dialled[0].Port() != dialled.Port() {
		t.Errorf("the helper sees %+v", view)
	}
	client, err := l.Dial(t.Context(), "10.1.0.1:2379")
	l.must(err)
	server, err := listener.Accept()
	l.must(err)
	l.send(client, "request")
	l.must(client.CloseWrite())
	l.hear(server, "request")
	l.expect(server, patience, io.EOF)
	l.send(server, "answer")
	l.must(server.Close())
	if got, err := io.ReadAll(client); string(got) != "answer" || err != nil {
		t.Errorf("the client read %q (%v)", got, err)
	}
	if _, err := l.Dial(t.Context(), "10.1.0.1:1"); err == nil || !strings.Contains(err.Error(), "refused") {
		t.Errorf("a closed port gave %v", err)
	}
}

func TestNothingIsLeftWhenTheClientIsGone(t *testing.T) {
	l := newLab(t)
	if l == nil {
		return
	}
	c := l.connect()[0]
	l.shape(true, 0)
	l.send(c.near, "sent again")
	l.must(l.Close())
	select {
	case err := <-l.served:
		l.must(err)
	case <-time.After(patience):
		t.Fatal("timed out waiting for the helper to end")
	}
	l.hear(c.far, "sent again")
	if interfaces, _ := net.Interfaces(); len(interfaces) != 1+len(nearAddresses) {
		t.Errorf("the interfaces are %v", interfaces)
	}
	if before, now := filterMode("default"), filterMode("eth0"); now != before {
		t.Errorf("rp_filter is %d, and was %d", now, before)
	}
	if _, err := l.Count(t.Context()); !errors.Is(err, errEnded) || !l.Ended() {
		t.Errorf("a request gave %v", err)
	}
}
