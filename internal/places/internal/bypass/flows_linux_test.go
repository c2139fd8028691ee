package bypass

import (
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/places/internal/sockets"
	"github.com/stalemate-io/stalemate/internal/systems"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// watchMyself returns a watch that nothing drives, of the link from this process to itself.
func watchMyself(t *testing.T) *cutWatch {
	m := New(func() map[int]string { return map[int]string{os.Getpid(): "me"} })
	m.ours = func() map[uint32]bool { return nil }
	w := m.newWatch([]systems.Link{{From: "me", To: "me"}})
	t.Cleanup(func() { m.Close(); w.closings.Close() })
	return w
}

func TestAConnectionThatEndsBetweenTwoLooksIsCounted(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer l.Close()
	dialled, err := net.Dial("tcp", l.Addr().String())
	must(t, err)
	accepted, err := l.Accept()
	must(t, err)
	defer accepted.Close()
	w := watchMyself(t)
	open, err := w.recordBaseline()
	must(t, err)
	must(t, w.lookAt(t.Context(), open))
	if w.closings == nil || w.hasLeaked() {
		t.Skip("this kernel does not count what sockets send, or does not report their end")
	}
	_, err = dialled.Write([]byte("x"))
	must(t, err)
	must(t, dialled.(*net.TCPConn).SetLinger(0))
	must(t, dialled.Close())
	_, _ = io.ReadAll(accepted)
	must(t, accepted.Close())
	for end := time.Now().Add(time.Minute); !w.hasLeaked() && time.Now().Before(end); time.Sleep(time.Millisecond) {
		w.takeClosed()
	}
	if got := w.describeLeak(); !strings.HasPrefix(got, "me sent data to me's own port") {
		t.Errorf("got %q", got)
	}
}

func TestAConnectionWithoutCountsIsTakenToBeInUse(t *testing.T) {
	w, s := watchMyself(t), sockets.Socket{Inode: 1}
	w.flows[keyOf(s)] = flow{Link: w.cut[0]}
	w.checkSocket(s)
	if !w.hasLeaked() {
		t.Error("the cut counts as proven")
	}
}

func TestACutThatCannotBeWatchedIsNotProven(t *testing.T) {
	w := watchMyself(t)
	w.recordFailure(os.ErrPermission)
	if w.describeLeak() == "" {
		t.Error("the cut counts as proven")
	}
}
