package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/patience"
)

// launch starts the nodes of a system, and returns them with their addresses.
func launch(t *testing.T, name string) (systems.Running, []string) {
	t.Helper()
	needs.Declare(t, needs.Servers)
	s := experiment.Named(name)
	if err := s.Find(t.Context(), systems.Processes, systems.NoHardware); err != nil {
		t.Skip(err)
	}
	cluster, err := s.Start(t.Context(), systems.Processes, t.TempDir(), systems.Needs{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cluster.Close() })
	var addresses []string
	for _, node := range cluster.Nodes() {
		addresses = append(addresses, cluster.(systems.Hosts).ClientAddr(node))
	}
	return cluster, addresses
}

func TestWatchingAClusterByAKeyOfItsOwn(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	cluster, addresses := launch(t, "etcd")
	all := strings.Join(addresses, ",")
	out, code := stalemate(t, "", "watch", "etcd", "--addr", all, "--once", "--rate=200", "--op-timeout=10s")
	if code != exitHolds || !strings.Contains(out, "every path keeps its promise") {
		t.Errorf("exit code %d: %s", code, out)
	}

	x := experiment.New(experiment.Named("etcd"))
	x.Place, x.Rate, x.Timeout = systems.Connected, 200, time.Second
	for _, s := range x.System.Settings() {
		if s.Name == "addr" {
			if err := s.Set(all); err != nil {
				t.Fatal(err)
			}
		}
	}
	w, err := x.Canary(t.Context(), experiment.CanaryOptions{}, func(string) {})
	if err != nil {
		t.Fatal(err)
	}
	stop, ended := make(chan struct{}), make(chan struct{})
	go func() {
		w.Run(t.Context(), stop)
		close(ended)
	}()
	var said []string
	await := func(line string) {
		t.Helper()
		for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
			for _, c := range w.Changes() {
				said = append(said, c.Text)
			}
			if slices.ContainsFunc(said, func(text string) bool { return strings.HasPrefix(text, line) }) {
				return
			}
		}
		t.Fatalf("%q was not reported: %q", line, said)
	}
	await("every node answers")
	if err := cluster.Pause(t.Context(), cluster.Nodes()[2]); err != nil {
		t.Fatal(err)
	}
	await("no answer from " + addresses[2])
	if err := cluster.Resume(t.Context(), cluster.Nodes()[2]); err != nil {
		t.Fatal(err)
	}
	await(addresses[2] + " answers again")
	close(stop)
	patience.Receive(t, ended)
	if wrong, _ := w.Verdict(); len(wrong) > 0 {
		t.Errorf("etcd kept its promises, but: %q", wrong)
	}
	if err := w.Close(); err != nil { // it removes the key
		t.Error(err)
	}
}

// A node that is down when the watch starts is watched once it is up.
func TestWatchingBeforeAllNodesAreUp(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	for _, name := range []string{"zookeeper", "etcd", "postgres", "nats"} {
		t.Run(name, func(t *testing.T) {
			if name != "etcd" {
				needs.Declare(t, needs.Long)
			}
			t.Parallel()
			cluster, addresses := launch(t, name)
			last := len(addresses) - 1
			if err := cluster.Kill(t.Context(), cluster.Nodes()[last]); err != nil {
				t.Fatal(err)
			}
			w := startWatch(t, name, "--rate=50", "--addr", strings.Join(addresses, ","))
			w.await("unknown silent " + addresses[last])
			if err := cluster.Start(t.Context(), cluster.Nodes()[last]); err != nil {
				t.Fatal(err)
			}
			w.await("resolved silent " + addresses[last])
			// That event concerns only the paths that had failed twice. A pass needs the node's answer on each path.
			time.Sleep(3 * time.Second)
			w.stop()
		})
	}
}

// A replica is down when the watch starts. Later the master is cut off, and goes on to accept
// writes that are lost when it is demoted.
func TestTheEvidenceOfLostWrites(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	cluster, addresses := launch(t, "redis")
	if cluster.Links() == nil {
		t.Skip("links cannot be broken here")
	}
	nodes := cluster.Nodes()
	if err := cluster.Kill(t.Context(), nodes[2]); err != nil {
		t.Fatal(err)
	}
	w := startWatch(t, "redis", "--rate=50", "--addr", strings.Join(addresses, ","))
	w.await("unknown silent " + addresses[2])
	if err := cluster.Start(t.Context(), nodes[2]); err != nil {
		t.Fatal(err)
	}
	w.await("resolved silent " + addresses[2])

	all := slices.Concat(nodes, cluster.Abilities().Dependencies())
	separate(t, cluster.Links().Cut, nodes[0], all)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	err := systems.Await(ctx, cluster, "a new master", func() error {
		leader, err := cluster.Leader(ctx)
		if err == nil && leader == nodes[0] {
			err = errors.New("the old one still leads")
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	separate(t, cluster.Links().Heal, nodes[0], all)
	w.await("alarm lost " + w.store)
	w.code = exitViolated
	w.shows("two writes were acknowledged with one version")
}

func TestWatchesOfKeysThatAreRefused(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "own.yaml")
	const text = "processes: {r1: run, r2: run}\nclient: redis\nreads: {get: ordered-lag}\nfaults: [pause-node]\n"
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		rule string
		args []string
		code int
		want string
	}{
		{"no address", []string{"redis"}, exitUsage, "--addr"},
		{"a time that is over", []string{"redis", "--addr=127.0.0.1:1,127.0.0.1:2", "--time=-1s"}, exitUsage, "--time"},
		{"no such path", []string{"redis", "--addr=127.0.0.1:1,127.0.0.1:2", "--read=all,none"}, exitUsage, `no read path`},
		{"nobody there", []string{"postgres", "--addr=127.0.0.1:1", "--once"}, exitFailed, "127.0.0.1:1"},
		{"a system without registers", []string{"kraft"}, exitUsage, `no system "kraft"`},
		{"a file without addresses", []string{file}, exitUsage, "--addr with the host:port of r1, r2"},
		{"a file and a wrong address", []string{file, "--addr=a,b"}, exitUsage, "expected host:port"},
	} {
		out, code := stalemate(t, "", append([]string{"watch"}, test.args...)...)
		if code != test.code || !strings.Contains(out, test.want) {
			t.Errorf("%s: exit code %d: %s", test.rule, code, out)
		}
	}
}
