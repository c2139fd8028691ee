package experiment

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
)

func builtInWith(t *testing.T, system string, settings ...string) Experiment {
	t.Helper()
	x := New(Named(system))
	for _, given := range settings {
		name, value, _ := strings.Cut(given, "=")
		for _, s := range x.Settings() {
			if s.Name == name {
				must(t, s.Set(value))
			}
		}
	}
	return x
}

func skipWithoutLocalPartitions(t *testing.T) {
	if !local.TellsDiallers {
		t.Skip("local nodes cannot be partitioned on this platform")
	}
}

func TestOnlyAClusterThatARunStartsIsPartitionedByDefault(t *testing.T) {
	skipWithoutLocalPartitions(t)
	for _, system := range []string{"zookeeper", "etcd", "postgres", "redis", "nats"} {
		for settings, want := range map[string]bool{
			"":                            true,
			"on=docker":                   true,
			"compose=doc.go":              true, // any file that exists
			"faults=none":                 false,
			"on=connect addr=127.0.0.1:1": false,
			"containers=a,b,c":            false,
			"pods=statefulset/s":          false,
		} {
			x := builtInWith(t, system, strings.Fields(settings)...)
			p, _, err := x.plan()
			if err != nil {
				t.Errorf("%s %s: %v", system, settings, err)
				continue
			}
			recorded := x.runInfo(p).Settings["faults"]
			if p.HasFaults() != want || (recorded == "isolate-leader") != want || recorded == systems.DefaultFaults || p.LeftOut != nil {
				t.Errorf("%s %s: got the faults %q and %v", system, settings, recorded, p.LeftOut)
			}
		}
	}
}

func TestTheDefaultFaultOfAnExperimentFile(t *testing.T) {
	skipWithoutLocalPartitions(t)
	const (
		client = "client: x\nreads: {get: linearizable}\n"
		three  = "processes: {n1: 'x ${n2.port}', n2: 'x ${n3.port}', n3: 'x ${n1.port}'}\n" + client
	)
	for _, test := range []struct {
		name, text, faults     string
		remarks, awaitFailover bool
	}{
		{"an elected leader", three + "leader: ./who-leads\n", "isolate-leader", false, true},
		{"a fixed leader", three + "leader: n1\n", "isolate-leader", false, false},
		{"writes that follow no leader", three + "leader: ./who-leads\nwrites: n1\n", "isolate-leader", false, false},
		{"no majority without the leader", ownFile + "leader: ./who-leads\n", "isolate-leader", false, false},
		{"faults of its own", three + "leader: ./who-leads\nfaults: [kill-node]\n", "kill-node", false, true},
		{"no known leader", three, "none", true, false},
		{"no control of the network", "processes: {n1: x, n2: x, n3: x}\nleader: ./who-leads\n" + client, "none", true, false},
		{"a single node", "processes: {n1: x}\n" + client, "none", false, false},
		{"nodes that run already", "addresses: {n1: '127.0.0.1:1', n2: '127.0.0.1:2'}\nleader: ./who-leads\n" + client, "none", false, false},
	} {
		x, err := readText(t, test.text)
		must(t, err)
		p, _, err := x.plan()
		if err != nil {
			t.Errorf("%s: %v", test.name, err)
			continue
		}
		if p.Faults != test.faults || (p.LeftOut != nil) != test.remarks || (p.HasFaults() && p.ExpectsFailover()) != test.awaitFailover {
			t.Errorf("%s: got %q and %v, expects a failover: %v", test.name, p.Faults, p.LeftOut, p.ExpectsFailover())
		}
	}
}

func TestTheDefaultFaultYieldsToTheClusterThatWasFound(t *testing.T) {
	p, _, err := builtInWith(t, "postgres", "compose=doc.go").plan()
	must(t, err)
	if p.ExpectsFailover() {
		t.Error("nothing is known to promote a standby")
	}
	unbreakable := p.Site.Shape
	unbreakable.Links = systems.Unbreakable
	again, err := p.Again(unbreakable)
	if err != nil || again.HasFaults() || again.LeftOut == nil {
		t.Errorf("%+v, %v", again, err)
	}
}

func TestFaultsThatDoNotFitAreRefused(t *testing.T) {
	skipWithoutLocalPartitions(t)
	simulated := builtInWith(t, "kraft", "faults=isolate-leader", "time=2s")
	simulated.AdjustToGiven(func(setting string) bool { return setting == "faults" || setting == "time" })
	for advice, x := range map[string]Experiment{"--faults none": builtInWith(t, "etcd", "time=2s"), "raise --time": simulated} {
		if err := x.Check(); !errors.As(err, new(*RefusedError)) || !strings.Contains(err.Error(), advice) {
			t.Errorf("got %v, want a refusal with %q", err, advice)
		}
	}
}

func TestAStoredRunWithoutFaultsIsRepeatedWithout(t *testing.T) {
	x, err := Repeat(runs.Info{System: "etcd", Deployment: string(systems.Processes), Settings: map[string]string{"faults": "none"}})
	must(t, err)
	if p, _, err := x.plan(); err != nil || p.HasFaults() {
		t.Errorf("%+v, %v", p, err)
	}
}

func TestTheDefaultTimeHasRoomForEachNamedFault(t *testing.T) {
	x, err := readText(t, ownFile+"faults: [kill-node, pause-node, kill-all, pause-all]\n")
	must(t, err)
	x.FitLoad()
	if x.Load != 32*time.Second {
		t.Errorf("got %v", x.Load)
	}
}
