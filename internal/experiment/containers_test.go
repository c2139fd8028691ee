package experiment

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/experiment/place"
	"github.com/stalemate-io/stalemate/internal/experiment/place/containers"
	"github.com/stalemate-io/stalemate/internal/places/docker"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/nemesis"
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
		p, _, err := x.plan()
		must(t, err)
		if got := p.Workload + " " + p.Faults; got != want {
			t.Errorf("with %q: got %s, want %s", given, got, want)
		}
	}
}

func TestTheUsualFaultsAreLeftOutWhereTheyAreImpossible(t *testing.T) {
	x := New(Named("kafka"))
	x.Containers, x.Load = "a,b,c", time.Second
	x.UseContainerDefaults(func(setting string) bool { return setting == "time" })
	if p, _, err := x.plan(); err != nil || p.HasFaults() || !strings.Contains(p.LeftOut[0].Text, "too short") {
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
		p, _, err := x.plan()
		if err != nil {
			t.Fatal(err)
		}
		err = p.Accepts(containers.Narrow(p.Site.Shape, 3, "a has the host's network"))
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
		p, _, err := x.plan()
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, containers.BreaksLinks(place.NeedsOf(p)))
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
		p, _, err := x.plan()
		if err != nil {
			continue
		}
		tried++
		if linked := containers.BreaksLinks(place.NeedsOf(p)); linked != (f.Family() == nemesis.Network) {
			t.Errorf("%s: links are prepared: %v", f.Name(), linked)
		}
	}
	if tried < 20 {
		t.Errorf("only %d faults are possible", tried)
	}
}

func TestAFaultKillsByItsTraitsWhateverItsName(t *testing.T) {
	for faults, want := range map[string]bool{
		"kill-leader":                 true,
		"pause-leader,failover-kill":  true,
		"power-loss-node":             false,
		"pause-leader,isolate-leader": false,
	} {
		parsed, err := nemesis.Parse(faults, nemesis.Settings{Own: nemesis.OwnFaultsOf(Named("postgres"))})
		must(t, err)
		if got := containers.Kills(parsed); got != want {
			t.Errorf("%s: kills is %v, want %v", faults, got, want)
		}
	}
}

func TestComposeFlagsAreRepeatedAndReplaceThoseOfAFile(t *testing.T) {
	x, err := readText(t, "client: etcd\ncompose: [a.yml, b.yml]\nproject-name: mine\nprofile: [one, two]\nenv-file: test.env\n")
	must(t, err)
	choice := func() docker.Choice {
		in, err := x.namedContainers()
		must(t, err)
		return in.Choice()
	}
	c := choice()
	dir := filepath.Dir(c.Compose)
	if !slices.Equal(slices.Concat(c.Files(), c.EnvFiles), []string{filepath.Join(dir, "a.yml"), filepath.Join(dir, "b.yml"), filepath.Join(dir, "test.env")}) ||
		c.Project != "mine" || !slices.Equal(c.Profiles, []string{"one", "two"}) || !slices.Contains(c.Marks.Programs, "etcd") {
		t.Errorf("from the file: %+v", c)
	}
	for _, file := range []string{"c,1.yml", "d.yml", "d.yml"} {
		settings := x.Settings()
		must(t, settings[slices.IndexFunc(settings, func(s systems.Setting) bool { return s.Name == composeSetting })].Set(file))
	}
	if got := choice().Files(); !slices.Equal(got, []string{"c,1.yml", "d.yml"}) {
		t.Errorf("with flags: %q", got)
	}
}
