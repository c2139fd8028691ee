package inprocess_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate"
	"github.com/stalemate-io/stalemate/experiment/inprocess"
	"github.com/stalemate-io/stalemate/internal/machine/testreports"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// A mistake changes a correct test, which must then fail with some words.
type mistake struct {
	change func(*testing.T, *inprocess.Cluster[*primary])
	want   []string
	slow   bool
	// unseeded is set if it is a mistake only without the seeded runtime.
	unseeded bool
	// skipsSeeding is set if it is a mistake under both runtimes, but is tested without the seeded one.
	skipsSeeding bool
}

// atStart returns a change that does something more when a node starts.
func atStart(more func(context.Context, *inprocess.Node)) func(*testing.T, *inprocess.Cluster[*primary]) {
	return func(_ *testing.T, c *inprocess.Cluster[*primary]) {
		start := c.Start
		c.Start = func(ctx context.Context, n *inprocess.Node) (*primary, error) {
			more(ctx, n)
			return start(ctx, n)
		}
	}
}

func sleepWithLock(ctx context.Context, mu *sync.Mutex) {
	for ctx.Err() == nil {
		mu.Lock()
		time.Sleep(time.Second)
		mu.Unlock()
	}
}

var madeOutside = make(chan struct{})

var mistakes = map[string]mistake{
	"a real socket": {unseeded: true, want: []string{"without the seeded runtime", "waits for a real socket", "Node.Listener", "mistakes_test.go"}, change: atStart(func(context.Context, *inprocess.Node) {
		l, _ := net.Listen("tcp", "127.0.0.1:0")
		go func() { _, _ = l.Accept() }()
	})},
	"a mutex across a sleep": {unseeded: true, want: []string{"waits for a mutex", "The holder may be", "sleepWithLock"}, change: atStart(func(ctx context.Context, _ *inprocess.Node) {
		mu := new(sync.Mutex)
		go sleepWithLock(ctx, mu)
		go sleepWithLock(ctx, mu)
	})},
	"a channel from outside": {unseeded: true, want: []string{"made outside of Start"}, change: atStart(func(context.Context, *inprocess.Node) {
		go func() { <-madeOutside }()
	})},
	"a loop that never waits": {slow: true, want: []string{"has not waited"}, change: atStart(func(context.Context, *inprocess.Node) {
		go func() {
			for i := 0; i >= 0; i++ {
			}
		}()
	})},
	"a node that does not stop": {unseeded: true, want: []string{"did not stop", "mistakes_test.go"}, change: atStart(func(context.Context, *inprocess.Node) {
		go func() {
			for range time.Tick(time.Second) {
			}
		}()
	})},
	"an outage in one play of many": {want: []string{"no recovery", "last error at n2: the node is down", "Start has not returned"}, change: func(t *testing.T, c *inprocess.Cluster[*primary]) {
		once := filepath.Join(os.Getenv("MISTAKE_DIR"), "once")
		atStart(func(_ context.Context, n *inprocess.Node) {
			if _, err := n.Files.Stat("log"); err == nil && os.Mkdir(once, 0o700) == nil {
				time.Sleep(45 * time.Second)
			}
		})(t, c)
		c.Replay(t, "testdata/kill-n2.txt")
		t.SkipNow() // in place of the hunt
	}},
	"a start that does not return": {want: []string{"Start has not returned", "mistakes_test.go"}, change: atStart(func(ctx context.Context, _ *inprocess.Node) { <-ctx.Done() })},
	"an exit at the stop": {unseeded: true, want: []string{"after it was told to stop"}, change: atStart(func(_ context.Context, n *inprocess.Node) {
		go func() { log.Fatal(http.Serve(stopping{n}, nil)) }()
	})},
	"a start that fails": {want: []string{"node n1 ended by itself", "no licence"}, change: func(_ *testing.T, c *inprocess.Cluster[*primary]) {
		c.Start = func(context.Context, *inprocess.Node) (*primary, error) { return nil, errors.New("no licence") }
	}},
	"a node that fails the test": {want: []string{"found: an invariant is broken: mistakes_test.go", "no licence", "schedule.txt"}, change: func(t *testing.T, c *inprocess.Cluster[*primary]) {
		atStart(func(context.Context, *inprocess.Node) { t.Error("no licence") })(t, c)
	}},
	"a read that returns nothing": {want: []string{"preflight: after the write of 7, no read by get returns 7", "skip-preflight", "started with 0 bytes"}, change: func(_ *testing.T, c *inprocess.Cluster[*primary]) {
		c.Do = func(context.Context, *primary, inprocess.Op) (string, error) { return "", nil }
	}},
	"a follower that does not answer": {want: []string{"should return ErrRefused"}, change: func(_ *testing.T, c *inprocess.Cluster[*primary]) {
		c.Do = func(ctx context.Context, p *primary, op inprocess.Op) (string, error) {
			if p.node.Name != "n1" {
				<-ctx.Done()
				return "", ctx.Err()
			}
			return p.do("register", op)
		}
	}},
	"an invariant that hangs": {want: []string{"Invariant has not returned"}, change: func(_ *testing.T, c *inprocess.Cluster[*primary]) {
		c.Invariant = func() func(map[string]*primary) error { return func(map[string]*primary) error { select {} } }
	}},
	"an invariant that panics": {want: []string{"its function has panicked", "mistakes_test.go"}, change: func(_ *testing.T, c *inprocess.Cluster[*primary]) {
		c.Invariant = func() func(map[string]*primary) error { return func(map[string]*primary) error { panic("boom") } }
	}},
	"faults without an effect": {want: []string{"the hunt is undecided"}, change: func(t *testing.T, c *inprocess.Cluster[*primary]) {
		c.Faults = "fill-disk-follower"
		c.Leads = func(p *primary) (uint64, bool) { return 1, p.node.Name == "n1" }
		c.Hunt(t, time.Second)
	}},
	"an ignored number":  {want: []string{"expected some of its words"}, change: func(_ *testing.T, c *inprocess.Cluster[*primary]) { c.Ignore = []string{"7"} }},
	"a fault of members": {want: []string{"Cluster.AddMember"}, change: func(_ *testing.T, c *inprocess.Cluster[*primary]) { c.Faults = "+remove" }},
	"two leaders in one term": {want: []string{"found: an invariant is broken: n1 and n2 both lead in term 4"}, change: func(_ *testing.T, c *inprocess.Cluster[*primary]) {
		c.Leads = func(p *primary) (uint64, bool) { return 4, p.node.Name != "n3" }
	}},
	"a fault of the clock": {unseeded: true, want: []string{"all nodes share one clock"}, change: func(t *testing.T, c *inprocess.Cluster[*primary]) { c.Run(t, "clock-ahead-node") }},
	"a hunt of the clock":  {unseeded: true, want: []string{"all nodes share one clock"}, change: func(_ *testing.T, c *inprocess.Cluster[*primary]) { c.Faults = "kill,clock-ahead" }},
	"an unknown setting": {want: []string{`no setting "key"`, "keys"}, change: func(_ *testing.T, c *inprocess.Cluster[*primary]) {
		c.Settings = map[string]string{"key": "3"}
	}},
	"an unknown level": {want: []string{`the read path "get"`, "linearizable"}, change: func(_ *testing.T, c *inprocess.Cluster[*primary]) {
		c.Reads = map[string]stalemate.Level{"get": "linearisable"}
	}},
	"a test that differs in its workers": {want: []string{"must do the same each time"}, change: func(t *testing.T, _ *inprocess.Cluster[*primary]) {
		if os.Getenv("STALEMATE_WORKER") != "" {
			t.Skip()
		}
	}},
	"a bug": {want: []string{"FAIL: TestWithAMistake", "power-loss", "report.html", "-run '^TestWithAMistake$' -stalemate.schedule="}, change: func(_ *testing.T, c *inprocess.Cluster[*primary]) {
		*c = unsynced()
	}},
}

// stopping is a listener that accepts nothing, and fails when its node crashes.
type stopping struct{ *inprocess.Node }

func (s stopping) Addr() net.Addr { return s.Listener.Addr() }
func (s stopping) Close() error   { return nil }

func (s stopping) Accept() (net.Conn, error) {
	_, _, err := s.Packets.ReadFrom(nil)
	return nil, err
}

func TestWithAMistake(t *testing.T) {
	m, ok := mistakes[os.Getenv("MISTAKE")]
	if !ok {
		needs.Declare(t, needs.Caller) // TestMistakesGetAMessage runs it
	}
	c := primaries("register", true)
	m.change(t, &c)
	c.Hunt(t, 10*time.Second)
}

func TestMistakesGetAMessage(t *testing.T) {
	needs.Declare(t, needs.Slow)
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	for name, m := range mistakes {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if m.slow {
				needs.Declare(t, needs.Long)
			}
			cmd := exec.CommandContext(t.Context(), program, "-test.run=^TestWithAMistake$", "-stalemate.shrink=false")
			cmd.Args = append(cmd.Args, fmt.Sprint("-stalemate.seeded=", !m.unseeded && !m.skipsSeeding))
			cmd.Env = append(cmd.Environ(), "MISTAKE="+name, "MISTAKE_DIR="+t.TempDir(), testreports.Variable+"="+t.TempDir())
			out, _ := cmd.CombinedOutput()
			for _, want := range m.want {
				if cmd.ProcessState.ExitCode() != 1 || !strings.Contains(string(out), want) {
					t.Fatalf("expected a failure with %q, found %v:\n%s", want, cmd.ProcessState, out)
				}
			}
			t.Logf("%s", out)
		})
	}
}

func TestWithAFileInDir(t *testing.T) {
	if os.Getenv("PATH") != "" {
		needs.Declare(t, needs.Caller) // the test without a go command runs it
	}
	c := primaries("register", true)
	start := c.Start
	c.Start = func(ctx context.Context, n *inprocess.Node) (*primary, error) {
		p, err := start(ctx, n)
		return p, errors.Join(err, os.WriteFile(filepath.Join(n.Dir, "data"), nil, 0o600))
	}
	c.Faults = "pause-node"
	c.Hunt(t, time.Second)
}

func TestWithoutAGoCommandATestPassesUnlessItNeedsTheSeededRuntime(t *testing.T) {
	needs.Declare(t, needs.Slow)
	t.Parallel()
	for _, c := range []struct {
		tests, want string
		passes      bool
	}{
		{"TestEveryWorkload|TestANodeMayEnd|TestAPanicIs", "without the seeded runtime", true},
		{"TestWithAFileInDir", "accept this with -stalemate.seeded=false", false},
	} {
		cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run=^("+c.tests+")")
		cmd.Env = append(cmd.Environ(), "PATH=", "XDG_CACHE_HOME="+t.TempDir(), testreports.Variable+"="+t.TempDir())
		if out, err := cmd.CombinedOutput(); (err == nil) != c.passes || !strings.Contains(string(out), c.want) {
			t.Errorf("%v: %s", err, out)
		}
	}
}
