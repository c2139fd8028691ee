package kafka

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/places/packages"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/clock"
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

func TestTheNewestKafkaWithTheModeIsFound(t *testing.T) {
	cache := t.TempDir()
	t.Setenv("XDG_CACHE_HOME", cache)
	t.Setenv("HOME", cache) // where there is no XDG
	t.Setenv("KAFKA_HOME", "")
	root, err := os.UserCacheDir()
	if err != nil {
		t.Skip(err)
	}
	add := func(version string, complete bool) {
		dir := filepath.Join(root, "stalemate", "kafka-"+version)
		must(t, os.MkdirAll(filepath.Join(dir, "libs"), 0o755))
		must(t, os.WriteFile(filepath.Join(dir, "libs", "kafka_2.13-"+version+".jar"), nil, 0o644))
		if complete {
			must(t, os.WriteFile(filepath.Join(dir, "complete"), nil, 0o644))
		}
	}
	find := func(mode Mode) string {
		in, err := Find(t.Context(), mode, "", "")
		var missing *packages.MissingError
		if errors.As(err, &missing) && strings.Contains(missing.What, "Kafka") {
			return "missing"
		}
		if err != nil {
			t.Skip(err) // no Java
		}
		return in.Version
	}
	if got := find(KRaft); got != "missing" {
		t.Errorf("found %s in an empty cache", got)
	}
	add("3.9.2", true)
	add("3.10.0", true)
	add("4.1.0", true)
	add("4.2.0", true)
	add("4.4.0", false) // half brought
	if zk, kraft := find(ZooKeeper), find(KRaft); zk != "3.10.0" || kraft != "4.2.0" {
		t.Errorf("found %s with ZooKeeper and %s with the log", zk, kraft)
	}
	add(defaultReleases[KRaft].version, true)
	if got := find(KRaft); got != "missing" {
		t.Errorf("found %s, although its jars are not the pinned ones", got)
	}
	t.Setenv("KAFKA_HOME", filepath.Join(root, "stalemate", "kafka-4.1.0"))
	if zk, kraft := find(ZooKeeper), find(KRaft); zk != "missing" || kraft != "4.1.0" {
		t.Errorf("KAFKA_HOME gives %s with ZooKeeper and %s with the log", zk, kraft)
	}
}

func TestNobodyIsAdvertisedPastItsProxy(t *testing.T) {
	p := place{number: 1, internal: "127.0.0.1:1001", inside: "127.0.0.1:2001", listen: "127.0.0.1:3001", client: "127.0.0.1:3001"}
	for _, mode := range []Mode{ZooKeeper, KRaft} {
		o, err := Options{Mode: mode, Dir: "x"}.withDefaults()
		must(t, err)
		for name, text := range map[string]string{"broker": brokerProperties(o, p, nil), "controller": controllerProperties(o, "4.3.1", p, nil)} {
			told := ""
			for line := range strings.Lines(text) {
				if addresses, is := strings.CutPrefix(line, "advertised.listeners="); is {
					told = addresses
				}
			}
			if !strings.Contains(told, "://"+p.inside) || strings.Contains(told, p.internal) {
				t.Errorf("a %s's %s tells %q", mode, name, told)
			}
		}
	}
}

func TestReplicas(t *testing.T) {
	o, err := Options{Mode: KRaft, Dir: "x", Brokers: 4, Partitions: 5}.withDefaults()
	must(t, err)
	for p, got := range assignments(o) {
		first := int32(p%4) + 1
		if len(got) != 3 || got[0] != first || !slices.Equal(got, o.replicasFrom(first)) {
			t.Errorf("partition %d has replicas %v", p, got)
		}
	}
}

func TestWhatCannotBeLaunched(t *testing.T) {
	for want, o := range map[string]Options{
		"no mode":         {Dir: "x"},
		"no folder":       {Mode: KRaft},
		"10 brokers":      {Mode: KRaft, Dir: "x", Brokers: 10},
		"2 controller":    {Mode: KRaft, Dir: "x", Controllers: 2},
		"partitions":      {Mode: KRaft, Dir: "x", Partitions: -1},
		"timeout":         {Mode: KRaft, Dir: "x", SessionTimeout: time.Millisecond},
		"need the mode":   {Mode: ZooKeeper, Dir: "x", DynamicQuorum: true},
		"expected 1 to 3": {Mode: KRaft, Dir: "x", BootstrapControllers: 4},
		"heap":            {Mode: KRaft, Dir: "x", HeapMB: 1},
	} {
		if _, err := Launch(t.Context(), o); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v, want something about %q", o, err, want)
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestRealKafka(t *testing.T) {
	needs.Declare(t, needs.Kafka)
	for _, mode := range []Mode{KRaft, ZooKeeper} {
		t.Run(string(mode), func(t *testing.T) {
			if _, err := Find(t.Context(), mode, "", ""); err != nil {
				t.Fatal(err)
			}
			breakAndRead(t, Options{Mode: mode})
		})
	}
}

// moveAndAsk moves a leader in a cluster that somebody else runs, and asks each broker for it.
func moveAndAsk(ctx context.Context, t *testing.T, e *existing) {
	topic, err := e.Topic(ctx, "moved", 1, true)
	must(t, err)
	client := e.Client("x1")
	p := topic.Partitions[0]
	for i, to := range topic.Brokers[:2] {
		must(t, systems.Await(ctx, e, string(to)+" to lead", func() error {
			for _, b := range topic.Controllers { // with ZooKeeper, only one of them can do it
				_, _ = client.Call(ctx, b, &protocol.ElectLeadersRequest{Partition: p, Target: to.Number()}, askTimeout)
			}
			for _, b := range topic.Brokers {
				for _, path := range topic.Paths {
					m, err := client.Call(ctx, b, &protocol.MetadataRequest{Partition: p, Path: path}, askTimeout)
					if err != nil {
						return err
					}
					inFirstEpoch := i == 0 && path == protocol.ReadRole // where there is no answer
					if a := m.(*protocol.MetadataResponse); a.Leader != to.Number() && !inFirstEpoch {
						return fmt.Errorf("%s says over %s that broker %d leads: %s", b, path, a.Leader, a.Error)
					}
				}
			}
			return nil
		}))
	}
	must(t, client.Close())
	must(t, e.Remove(ctx))
}

// breakAndRead launches a cluster, moves a leader, breaks a link and a broker, and
// reads what was committed.
func breakAndRead(t *testing.T, o Options) {
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	o.Dir, o.Partitions = t.TempDir(), 2
	c, err := Launch(ctx, o)
	must(t, err)
	defer func() { must(t, c.Close()) }()
	leader, err := c.Leader(ctx)
	if err != nil || !slices.Contains(c.Nodes(), leader) {
		t.Fatalf("the controller is %q, %v", leader, err)
	}
	if o.Mode == KRaft && !o.Containers {
		log, err := os.ReadFile(filepath.Join(o.Dir, leader, "server.log"))
		if err != nil || !strings.Contains(string(log), "setting feature transaction.version to 2") {
			t.Errorf("the cluster lacks the default features of its version (%v)", err)
		}
	}
	sendAndPoll(ctx, t, c)
	began := clock.Now()
	// A broker that is cut off by everybody loses its partitions.
	if c.Links() != nil {
		must(t, c.onLinks(systems.Links.Cut, "b1"))
	} else {
		must(t, c.Pause(ctx, "b1"))
	}
	p := protocol.Partition{Topic: Topic}
	moved := func() error {
		a, err := c.knows(ctx, "b2")
		if err != nil {
			return err
		}
		for _, b := range a.Topics[0].Partitions {
			if b.Partition == p.Index && b.Leader > 1 {
				return nil
			}
		}
		return errors.New("b1 still leads")
	}
	must(t, systems.Await(ctx, c, "another leader", moved))
	if c.Links() != nil {
		must(t, c.onLinks(systems.Links.Heal, "b1"))
	} else {
		must(t, c.Resume(ctx, "b1"))
	}
	must(t, c.Kill(ctx, "b3"))
	must(t, c.Start(ctx, "b3"))
	must(t, c.Died())
	must(t, c.Stop(ctx))
	truth, err := c.Truth(ctx)
	must(t, err)
	first, last := map[protocol.Partition]protocol.Change{}, map[protocol.Partition]protocol.Change{}
	for _, ch := range truth {
		if _, known := first[ch.Partition]; !known {
			first[ch.Partition] = ch
		}
		if before := last[ch.Partition]; before.Order >= ch.Order || before.Epoch > ch.Epoch {
			t.Errorf("%+v follows %+v", ch, before)
		}
		last[ch.Partition] = ch
	}
	if f, l := first[p], last[p]; f.Leader != 1 || f.Epoch != 0 || l.Epoch == 0 || l.At < began-time.Second {
		t.Errorf("partition 0 began as %+v and ended as %+v", f, l)
	}
}
