package own

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/patience"
)

// led is three nodes that answer only the requests that a test lets them.
type led struct {
	*cluster
	keys    *registers
	serving atomic.Pointer[string] // such as "PUT n1, GET n1"
	next    atomic.Pointer[string] // replaces serving after one answer
}

func startLed(t *testing.T, serving, more string) *led {
	t.Helper()
	l, text := new(led), "addresses:\n"
	l.serving.Store(&serving)
	for _, node := range []string{"n1", "n2", "n3"} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if !strings.Contains(*l.serving.Load(), r.Method+" "+node) {
				http.Error(w, "not the leader", http.StatusMisdirectedRequest)
				return
			}
			if next := l.next.Swap(nil); next != nil {
				l.serving.Store(next)
			}
			w.Header().Set("Node", node[1:])
			_, _ = io.WriteString(w, "7") // the client reports a lost answer
		}))
		t.Cleanup(server.Close)
		text += fmt.Sprintf("  %s: %s\n", node, server.Listener.Addr())
	}
	s, err := read(t, text+"client: {read: GET /, write: PUT /, version: header Node}\n"+aRead+more)
	must(t, err)
	r, err := s.Start(t.Context(), systems.Connected, t.TempDir(), systems.Needs{})
	must(t, err)
	l.cluster = r.(*cluster)
	l.keys = l.Registers("x", "register").(*registers)
	t.Cleanup(func() { must(t, l.keys.Close()); must(t, r.Close()) })
	return l
}

// clients opens a client for each node, and returns a function that says which nodes answer them.
func (l *led) clients(t *testing.T, op systems.Op, homes ...string) func() string {
	t.Helper()
	var all []systems.Client
	for _, home := range homes {
		c, err := l.keys.Open(t.Context(), home, op.Path)
		must(t, err)
		t.Cleanup(func() { must(t, c.Close()) })
		all = append(all, c)
	}
	return func() (nodes string) {
		for _, c := range all {
			o := c.Invoke(t.Context(), op)
			n, ok := o.Version.Get()
			if ok && o.Node != "" && o.Node != fmt.Sprint("n", n) {
				t.Errorf("n%d answered, and the outcome names %s", n, o.Node)
			}
			nodes += map[bool]string{true: fmt.Sprint(n), false: "-"}[ok]
		}
		return nodes
	}
}

// change changes who serves, and waits until state returns want.
func (l *led) change(t *testing.T, serving string, state func() string, want string) {
	t.Helper()
	l.serving.Store(&serving)
	must(t, systems.Await(patience.Context(t), l, want, func() error {
		if got := state(); got != want {
			return fmt.Errorf("found %s", got)
		}
		return nil
	}))
}

var aWrite = systems.Op{F: "write", Value: histories.Int(7)}

func TestClientsFollowTheLeaderAndSomeStayWithTheOldOne(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	l := startLed(t, "PUT n2, GET n2", "leader: echo n1\n") // a command that is wrong
	writers := l.clients(t, aWrite, l.Nodes()...)
	readers := l.clients(t, systems.Op{F: "read", Path: "get"}, l.Nodes()...)
	state := func() string {
		leader, _ := l.Leader(t.Context())
		return fmt.Sprintf("leader %s, writers %s, readers %s", leader, writers(), readers())
	}
	if got := state(); got != "leader n2, writers 222, readers 222" {
		t.Fatal(got)
	}
	l.change(t, "PUT n2, GET n2, PUT n3, GET n3", state, "leader n3, writers 323, readers 323")
	l.change(t, "GET n2, PUT n3, GET n3", state, "leader n3, writers 333, readers 323")
	l.change(t, "", state, "leader , writers ---, readers ---")
	l.change(t, "PUT n1, GET n1, GET n2, GET n3", state, "leader n1, writers 111, readers 123")
}

func TestTheOnlyWriterGoesToTheSuccessor(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	l := startLed(t, "PUT n1", "writes: leader\n")
	l.change(t, "PUT n1, PUT n2", l.clients(t, aWrite, "n1"), "2")
}

func TestAnElectionDuringTheFirstLookIsNoSecondLeader(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	l := startLed(t, "PUT n1", "writes: leader\n")
	l.next.Store(new("PUT n2"))
	if got := l.clients(t, aWrite, l.Nodes()...)(); got != "222" {
		t.Errorf("writers %s", got)
	}
}

func TestWritersStayIfEveryNodeAcceptsWrites(t *testing.T) {
	t.Parallel()
	l := startLed(t, "PUT n1, PUT n2, PUT n3", "")
	l.change(t, "PUT n2", l.clients(t, aWrite, l.Nodes()...), "-2-")
	if l.writeScout.Load() != nil {
		t.Error("there is a scout")
	}
}

func TestNodesThatRefuseAreNotAlwaysFollowers(t *testing.T) {
	needs.Declare(t, needs.Servers)
	for _, test := range []struct{ rule, serving, more, path, want string }{
		{"no node accepts writes", "", "", "", "no node serves"},
		{"all do, and the file expects one", "PUT n1, PUT n2, PUT n3", "writes: leader\n", "", "expected that one node accepts writes"},
		{"one follower refuses reads", "PUT n1, GET n1, GET n2", "", "get", "the first read through n3 does not succeed"},
	} {
		t.Run(test.rule, func(t *testing.T) {
			t.Parallel()
			_, err := startLed(t, test.serving, test.more).keys.Open(t.Context(), "n3", test.path)
			if err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("got  %v\nwant %s", err, test.want)
			}
		})
	}
}
