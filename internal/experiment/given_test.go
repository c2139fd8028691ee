package experiment

import (
	"testing"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/hunt/lab"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/troubles"
)

// giveDefault sets a setting to the value that it has already.
func giveDefault(t *testing.T, x *Experiment, name string) {
	t.Helper()
	setting, ok := lab.Find(x.Settings(), name)
	if !ok {
		t.Fatalf("no setting %s", name)
	}
	if err := setting.Set(setting.String()); err != nil {
		t.Fatal(err)
	}
}

func TestEachSettingRecordsThatItWasGiven(t *testing.T) {
	for _, s := range Systems() {
		usual := New(s)
		all := usual.Settings()
		recordedAs := map[givenSettings]string{{}: "no setting"}
		for _, setting := range all[:len(all)-len(s.Settings())] {
			x := usual
			giveDefault(t, &x, setting.Name)
			if other, isTaken := recordedAs[x.given]; isTaken && other != setting.Name {
				t.Errorf("%s: %s is recorded like %s", s.Describe().Name, setting.Name, other)
			}
			recordedAs[x.given] = setting.Name
		}
	}
}

func TestAGivenRateIsChosenEvenIfItIsTheDefault(t *testing.T) {
	x := New(Named("etcd"))
	if x.planSettings().RateChosen {
		t.Error("the default counts as chosen")
	}
	giveDefault(t, &x, "rate")
	if !x.planSettings().RateChosen {
		t.Error("the given rate does not count as chosen")
	}
}

func TestAGivenTimeStaysEvenIfItIsTheDefault(t *testing.T) {
	open := New(Named("kraft"))
	open.Place = systems.Processes
	open.Trouble = troubles.CutOffLeader
	usual := open.Load
	given := open
	giveDefault(t, &given, "time")
	open.FitLoad()
	given.FitLoad()
	if open.Load == usual || given.Load != usual {
		t.Errorf("the default of %v became %v, and %v if it was given", usual, open.Load, given.Load)
	}
}

func TestGivenFaultsStayInContainers(t *testing.T) {
	x := New(Named("etcd"))
	x.Containers = "a,b,c"
	want := x.Faults
	giveDefault(t, &x, "faults")
	x.UseContainerDefaults(func(string) bool { return false })
	if x.Faults != want || x.optionalFaults {
		t.Errorf("the faults %s became %s; optional: %v", want, x.Faults, x.optionalFaults)
	}
}

func TestLastReplicaLeavesTheSettingsOfACopiedTopicAlone(t *testing.T) {
	x := New(Named("kafka"))
	x.Trouble = troubles.LastReplica
	x.Compose = "compose.yml"
	likeTopic := xslices.Find(x.System.Settings(), func(s systems.Setting) bool { return s.Name == "like-topic" })
	if err := likeTopic.Set("orders"); err != nil {
		t.Fatal(err)
	}
	x.AdjustToGiven(func(setting string) bool { return setting == "like-topic" })
	if got := x.effective(); got["replication-factor"] == "2" || got["min-insync-replicas"] == "1" {
		t.Errorf("got %v", got)
	}
}

func TestGivenSettingsWinOverThoseOfLastReplica(t *testing.T) {
	for _, system := range []string{"kafka", "kafka-kraft", "kafka-zk"} {
		for given, want := range map[string]string{"": "2", "replication-factor": "3"} {
			x := New(Named(system))
			x.Trouble = troubles.LastReplica
			if x.canAdopt() {
				x.Compose = "compose.yml"
			}
			x.AdjustToGiven(func(setting string) bool { return setting == given })
			x = x.forTrouble()
			got := x.effective()
			if got["replication-factor"] != want || got["min-insync-replicas"] != "1" || got["workload"] != "data" || x.SpareClients == 0 {
				t.Errorf("%s with %q given: got %v", system, given, got)
			}
		}
	}
}
