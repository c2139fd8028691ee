package experiment

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/systems"
)

func TestKafkaHasOtherDefaultsInContainers(t *testing.T) {
	for given, want := range map[string]string{
		"":         "mixed isolate-leader",
		"time":     "mixed isolate-leader",
		"faults":   "mixed none",
		"schedule": "mixed none",
		"workload": "log none",
		"acks":     "log none",
	} {
		x := New(Named("kafka"))
		x.Containers = "a,b,c"
		x.UseContainerDefaults(func(setting string) bool { return setting == given })
		if got := x.Workload + " " + x.Faults; got != want {
			t.Errorf("with %q: got %s, want %s", given, got, want)
		}
	}
}

func TestTheUsualFaultsAreLeftOutWhereTheyAreImpossible(t *testing.T) {
	x := New(Named("kafka"))
	x.Containers, x.Load = "a,b,c", time.Second
	x.UseContainerDefaults(func(setting string) bool { return setting == "time" })
	if p, err := x.plan(); err != nil || p.hasFaults() || !strings.Contains(p.unbroken, "too short") {
		t.Errorf("planned %+v (%v)", p, err)
	}
	x.Clients = 0
	if err := x.Check(); err == nil {
		t.Error("another mistake is accepted too")
	}
}

func TestOnlyFaultsOfLinksAreRefusedOnASharedNetwork(t *testing.T) {
	for faults, refused := range map[string]bool{"isolate-leader": true, "slow-link": true, "pause-leader,halves": true, "kill,pause": false, "reset-connections-node": true} {
		x := New(Named("etcd"))
		x.Containers, x.Faults = "a,b,c", faults
		p, err := x.plan()
		if err != nil {
			t.Fatal(err)
		}
		err = p.checkEarly(3, "a has the host's network")
		if (err != nil) != refused || (refused && !strings.HasSuffix(err.Error(), "in these containers: links cannot be cut in this deployment: a has the host's network")) {
			t.Errorf("%s: %v", faults, err)
		}
	}
}

// The faults are drawn again for the containers that are found, so the first draw may lack a kind.
func TestContainersArePreparedForEveryFaultThatIsAskedFor(t *testing.T) {
	var got []bool
	for seed := range int64(8) {
		x := New(Named("etcd"))
		x.Containers, x.Faults, x.Seed = "a,b,c", "pause-follower,isolate-follower", seed
		x.FaultEvery = x.Load
		p, err := x.plan()
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, p.hardware()&systems.Dials != 0)
	}
	if slices.Contains(got, false) {
		t.Errorf("links are prepared for these seeds: %v", got)
	}
}

func TestEveryFaultOfTheNetworkGetsLinksInContainers(t *testing.T) {
	tried := 0
	for _, f := range nemesis.Catalog(nemesis.Settings{}) {
		x := New(Named("kafka"))
		x.Containers, x.Workload, x.Faults = "a,b,c", "mixed", f.Name()
		p, err := x.plan()
		if err != nil {
			continue
		}
		tried++
		if linked := p.hardware()&systems.Dials != 0; linked != (f.Family() == nemesis.Network) {
			t.Errorf("%s: links are prepared: %v", f.Name(), linked)
		}
	}
	if tried < 20 {
		t.Errorf("only %d faults are possible", tried)
	}
}
