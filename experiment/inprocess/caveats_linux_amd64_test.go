package inprocess_test

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/stalemate-io/stalemate/experiment/inprocess"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// escape does what no fault reaches, and what is not simulated.
func escape(earlyFile *os.File, earlySocket net.Conn) {
	_, _, errno := unix.Syscall(unix.SYS_IO_URING_SETUP, 0, 0, 0)
	check(errno == unix.ENOSYS, errno)
	err := unix.SetsockoptInt(must(unix.Socket(unix.AF_INET, unix.SOCK_STREAM, 0)), unix.SOL_SOCKET, unix.SO_ZEROCOPY, 1)
	check(errors.Is(err, unix.ENOPROTOOPT), err)
	_, err = earlySocket.Write([]byte("x"))
	check(errors.Is(err, unix.ENETDOWN), err)
	_, _, err = net.LookupSRV("peer", "tcp", "n1")
	check(err != nil, "a record")
	must(earlyFile.WriteString("x"))
	must(0, os.WriteFile(filepath.Join(os.TempDir(), "state"), must(exec.Command("echo").Output()), 0o600))
	must(os.ReadFile("doc.go"))
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic("in a handler") }))
	_, err = http.Get(server.URL)
	check(err != nil, "an answer")
}

func TestWhatEscapesTheFaultsIsSaidInAPassAndInAFinding(t *testing.T) {
	needs.Declare(t, needs.Slow)
	keepReportsAside(t)
	outside := must(net.ListenPacket("udp", "127.0.0.1:0"))
	defer outside.Close()
	earlySocket := must(net.Dial("udp", outside.LocalAddr().String()))
	defer earlySocket.Close()
	earlyFile := must(os.Create(filepath.Join(t.TempDir(), "early")))
	defer earlyFile.Close()
	c := onNode(t, "n2", func(n *inprocess.Node) {
		escape(earlyFile, earlySocket)
		if _, err := n.Files.Stat("log"); err == nil {
			must(0, syscall.Kill(os.Getpid(), syscall.SIGKILL))
		}
	})
	c.Faults = "pause-node"
	passed := c.Search(t, time.Second)
	c.Faults = "kill-all"
	found := c.Search(t, time.Minute).Findings
	if passed.Findings != nil || len(found) != 1 || !found[0].Exact || found[0].Symptom != "a node exits: signal: killed" {
		t.Fatalf("%+v\n%+v", passed, found)
	}
	for _, text := range []string{passed.Summary, found[0].Text} {
		for _, want := range []string{
			"io_uring_setup is not simulated", "SO_ZEROCOPY", "a real socket", "a descriptor that was opened before", "DNS", "a child process",
			`outside its Dir: "$TMPDIR/state"`, `"doc.go"`, `"in a handler"`, "inprocess_test.escape (caveats_linux_amd64_test.go:",
		} {
			if !strings.Contains(strings.Join(strings.Fields(text), " "), want) {
				t.Errorf("expected %q in\n%s", want, text)
			}
		}
	}
}

func TestWithoutTheSeededRuntimeAStoreIsToldWhatGotNoFaults(t *testing.T) {
	needs.Declare(t, needs.Slow)
	keepReportsAside(t)
	c := withHabit(t, func(_ context.Context, n *inprocess.Node) {
		must(0, os.WriteFile(n.Dir+"/data", nil, 0o600))
		socket := must(net.ListenPacket("udp", "127.0.0.1:0"))
		t.Cleanup(func() { must(0, socket.Close()) })
	})
	c.Faults = "pause-node"
	setFlag(t, "stalemate.seeded", "false")
	if o := c.Search(t, time.Second); !strings.Contains(o.Summary, "Node.Dir got no faults") || !strings.Contains(o.Summary, "net got no faults") {
		t.Error(o.Summary)
	}
}
