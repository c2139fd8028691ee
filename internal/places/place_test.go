package places

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/places/links"
	"github.com/stalemate-io/stalemate/internal/places/local"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// shell is a node that prints a file of its folder and stays.
func shell(t *testing.T) Command {
	t.Helper()
	if _, err := os.Stat("/bin/sh"); err != nil {
		t.Skip(err)
	}
	return Command{Path: "/bin/sh", Args: []string{"-c", "cat conf/greeting; exec sleep 100"}}
}

func TestANodeFindsItsFilesAndIsStartedAgain(t *testing.T) {
	dir, ctx := t.TempDir(), t.Context()
	must(t, os.MkdirAll(filepath.Join(dir, "a", "old"), 0o755))
	g, err := Here().Group(ctx, Layout{Dir: dir, Names: []string{"a", "b"}, Ports: []int{1, 2}, Log: "log"})
	must(t, err)
	for _, n := range g.Members {
		must(t, n.Install(ctx, map[string]string{"conf/greeting": "hello from " + n.Name + "\n"}, shell(t)))
	}
	must(t, g.StartAll())
	must(t, errors.Join(g.Kill(ctx, "a"), g.Start(ctx, "a"), g.Pause(ctx, "a")))
	if a, b := g.Members["a"].Asleep(), g.Members["b"].Asleep(); a != local.ErrPaused || b != nil {
		t.Errorf("asleep: %v and %v: want the first paused", a, b)
	}
	for begin := time.Now(); ; time.Sleep(time.Millisecond) {
		text, err := os.ReadFile(g.Log("b"))
		must(t, err)
		if string(text) == "hello from b\n" {
			break
		}
		if time.Since(begin) > 10*time.Second {
			t.Fatalf("b printed %q", text)
		}
	}
	if _, err := os.Stat(filepath.Join(dir, "a", "old")); err == nil {
		t.Error("what an earlier node left is still there")
	}
	must(t, errors.Join(g.Close(), g.Close()))
	if err := g.Members["a"].Asleep(); err != ErrStopped {
		t.Errorf("after the end a is %v", err)
	}
}

func TestNodesReachEachOtherOverLinks(t *testing.T) {
	g, err := Here().Group(t.Context(), Layout{Dir: t.TempDir(), Names: []string{"a", "b"}, Ports: []int{1, 2}, Others: []string{"store"}})
	must(t, err)
	defer func() { must(t, g.Close()) }()
	seen := map[string]bool{}
	for _, n := range g.Members {
		if n.Client() != n.Listen(0) || n.Listen(1) != n.Inside(1) {
			t.Errorf("%s listens at %s and %s, and is reached at %s and %s", n.Name, n.Listen(0), n.Listen(1), n.Client(), n.Inside(1))
		}
		seen[n.Listen(0)], seen[n.Listen(1)] = true, true
	}
	if len(seen) != 4 {
		t.Errorf("two nodes with two ports each have %d addresses", len(seen))
	}
	store, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer store.Close()
	at, err := g.Reach(links.Route{From: "a", To: "store", Target: store.Addr().String()})
	must(t, err)
	conn, err := net.Dial("tcp", at)
	must(t, err)
	defer conn.Close()
	if at == store.Addr().String() || !g.Proxied() {
		t.Error("no proxy lies on the way to the store")
	}
	accepted, err := store.Accept()
	must(t, errors.Join(err, accepted.Close()))
	must(t, errors.Join(g.Links().Cut("a", "store"), g.Links().Heal("a", "store")))
}

func TestACommandThatFailsSaysWhatItSaid(t *testing.T) {
	c, dir := shell(t), t.TempDir()
	c.Args = []string{"-c", "pwd"}
	out, err := Here().Run(t.Context(), c, dir)
	if err != nil || !strings.HasSuffix(strings.TrimSpace(string(out)), filepath.Base(dir)) {
		t.Errorf("it ran in %q, %v", out, err)
	}
	c.Args = []string{"-c", "echo no luck >&2; exit 3"}
	if _, err := Here().Run(t.Context(), c, dir); err == nil || !strings.Contains(err.Error(), "no luck") {
		t.Errorf("got %v", err)
	}
}
