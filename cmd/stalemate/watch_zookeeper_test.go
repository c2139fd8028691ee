package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/go-zookeeper/zk"
	"golang.org/x/sync/errgroup"

	"github.com/stalemate-io/stalemate/internal/systems/zookeeper"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func launchZooKeeper(t *testing.T, servers int) *zookeeper.Ensemble {
	t.Helper()
	e, err := zookeeper.Launch(t.Context(), zookeeper.Options{Servers: servers, Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = e.Close() })
	return e
}

// dataWith returns the data directory of a standalone server that has created one znode, and nothing else.
func dataWith(t *testing.T, znode string) string {
	t.Helper()
	e := launchZooKeeper(t, 1)
	node := e.Nodes()[0]
	s, err := zookeeper.OpenSession([]string{e.ClientAddr(node)}, nil, zookeeper.DefaultSession, nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Create(znode, nil, 0, zk.WorldACL(zk.PermAll)); err != nil {
		t.Fatal(err)
	}
	_ = s.Close()
	if err := e.Kill(t.Context(), node); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(e.Members[node].Dir, "data", "version-2")
}

// The servers have applied as many transactions, but not the same ones. ZooKeeper lets them form an ensemble.
func TestWatchingAnEnsembleWithDifferentData(t *testing.T) {
	needs.Declare(t, needs.Long)
	t.Parallel()
	e := launchZooKeeper(t, 3)
	var addresses []string
	for _, node := range e.Nodes() {
		addresses = append(addresses, e.ClientAddr(node))
	}
	watch := func(wantCode int, want string, flags ...string) {
		t.Helper()
		out, code := stalemate(t, "", append([]string{"watch", "zookeeper", "--once", "--addr", strings.Join(addresses, ",")}, flags...)...)
		if code != wantCode || !strings.Contains(out, want) {
			t.Errorf("%v: exit code %d, want %d and %q:\n%s", flags, code, wantCode, want, out)
		}
	}
	watch(exitHolds, "the servers agree on the znodes", "--compare=/")

	common, odd := dataWith(t, "/common"), dataWith(t, "/odd")
	for _, node := range e.Nodes() {
		if err := e.Kill(t.Context(), node); err != nil {
			t.Fatal(err)
		}
	}
	for i, from := range []string{odd, common, common} {
		to := filepath.Join(e.Members[e.Nodes()[i]].Dir, "data", "version-2")
		if err := os.RemoveAll(to); err != nil {
			t.Fatal(err)
		}
		if err := os.CopyFS(to, os.DirFS(from)); err != nil {
			t.Fatal(err)
		}
	}
	var starting errgroup.Group // each waits for a leader
	for _, node := range e.Nodes() {
		starting.Go(func() error { return e.Start(t.Context(), node) })
	}
	if err := starting.Wait(); err != nil {
		t.Fatal(err)
	}
	watch(exitViolated, "/odd is present on "+addresses[0]+", but missing on", "--compare=/")
	watch(exitViolated, "the servers hold different data", "--rate=100")
}

func TestWrongFlagsOfAComparison(t *testing.T) {
	t.Parallel()
	for flags, want := range map[string]string{
		"--addr=a:1,b:1 --compare=brokers":            "expected the path of a znode",
		"--addr=a:1,b:1 --compare=":                   "expected the path of a znode",
		"--addr=a:1 --compare=/":                      "the address of each server",
		"--addr=a:1,b:1 --compare=/ --compare-rate=0": "at least 1",
		"--addr=a:1,b:1 --compare-rate=5":             "needs --compare",
		"--addr=a:1,b:1 --compare=/ --store=s":        "store",
	} {
		flags = strings.NewReplacer("a:1", "127.0.0.1:1", "b:1", "127.0.0.1:2").Replace(flags)
		out, code := stalemate(t, "", append([]string{"watch", "zookeeper"}, strings.Fields(flags)...)...)
		if code != exitUsage || !strings.Contains(out, want) {
			t.Errorf("%s: exit code %d, want %q in: %s", flags, code, want, out)
		}
	}
}
