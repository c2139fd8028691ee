package known

import (
	"encoding/json"
	"maps"
	"os"
	"slices"
	"testing"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

const killed = histories.Restarts | histories.Kills

// diskError has the traits of fail-disk and fill-disk.
const diskError histories.Traits = 0

// faults returns a fault that took effect for each of some sets of traits.
func faults(traits ...histories.Traits) (all []verdicts.TestedFault) {
	for _, t := range traits {
		all = append(all, verdicts.TestedFault{Traits: t, TookEffect: true})
	}
	return all
}

var oneFailover, noFailover = make([]verdicts.LeaderChange, 1), []verdicts.LeaderChange{}

func TestBugThatFits(t *testing.T) {
	type settings = map[string]string
	conflict := Symptom{Kind: verdicts.KindConflict, IsAboutWrites: true, HasCAS: true, LeaderChanges: noFailover}
	fork := Symptom{Kind: verdicts.KindFork, Path: "get", Faults: faults(killed), LeaderChanges: oneFailover}
	loss := Symptom{Kind: verdicts.KindLogLost, IsLoss: true, Faults: faults(killed | histories.CutsPower), Settings: settings{"size": "1"}}
	skip := Symptom{Kind: "poll-skip", Settings: settings{"compact": "true"}}
	for _, c := range []struct {
		name, system, version string
		symptom               Symptom
		change                func(*Symptom)
		id, fixedIn           string
	}{
		{"Debian's NATS", "nats", "2.9.10", conflict, nil, "NATS-4320", "2.9.21"},
		{"last affected version", "nats", "2.9.20", conflict, nil, "NATS-4320", "2.9.21"},
		{"under a partition", "nats", "2.9.20", conflict, func(s *Symptom) { s.Faults = faults(histories.Cuts) }, "NATS-4320", "2.9.21"},
		{"change of leader", "nats", "2.9.20", conflict, func(s *Symptom) { s.LeaderChanges = oneFailover }, "", ""},
		{"unknown leader under a fault", "nats", "2.9.20", conflict, func(s *Symptom) { s.Faults, s.LeaderChanges = faults(killed), nil }, "", ""},
		{"disk error", "nats", "2.9.20", conflict, func(s *Symptom) { s.Faults = faults(diskError) }, "", ""},
		{"no conditional write", "nats", "2.9.20", conflict, func(s *Symptom) { s.HasCAS = false }, "", ""},
		{"single server", "nats", "2.9.20", conflict, func(s *Symptom) { s.Settings = settings{"size": "1"} }, "", ""},
		{"fixed version", "nats", "2.9.21", conflict, nil, "", ""},
		{"later version that sorts first as text", "nats", "2.10.0", conflict, nil, "", ""},
		{"version that nobody tried", "nats", "2.9.9", conflict, nil, "", ""},
		{"no version", "nats", "", conflict, nil, "", ""},
		{"unknown version", "nats", "devel", conflict, nil, "", ""},
		{"other system", "redis", "2.9.10", conflict, nil, "", ""},
		{"conflict of reads", "nats", "2.9.10", conflict, func(s *Symptom) { s.IsAboutWrites = false }, "", ""},
		{"other kind", "nats", "2.9.10", conflict, func(s *Symptom) { s.Kind = verdicts.KindStale }, "", ""},
		{"lost write", "nats", "2.9.10", conflict, func(s *Symptom) { s.IsLoss = true }, "", ""},
		{"power loss", "nats", "2.9.10", conflict, func(s *Symptom) { s.Faults = faults(killed | histories.CutsPower) }, "", ""},
		{"crash", "nats", "2.9.10", conflict, func(s *Symptom) { s.Crashed = true }, "", ""},

		{"fork", "zookeeper", "3.9.3", fork, nil, "ZOOKEEPER-4925", "3.9.4"},
		{"before the regression", "zookeeper", "3.9.2", fork, nil, "", ""},
		{"fixed version", "zookeeper", "3.9.4", fork, nil, "", ""},
		{"fork of a cache", "zookeeper", "3.9.3", fork, func(s *Symptom) { s.Path = "watch" }, "", ""},
		{"unknown path", "zookeeper", "3.9.3", fork, func(s *Symptom) { s.Path = "" }, "", ""},
		{"stale leader", "zookeeper", "3.9.3", fork, func(s *Symptom) { s.Kind = verdicts.KindStale }, "", ""},
		{"nobody caught up", "zookeeper", "3.9.3", fork, func(s *Symptom) { s.Faults = nil }, "", ""},
		{"fault without effect", "zookeeper", "3.9.3", fork, func(s *Symptom) { s.Faults = []verdicts.TestedFault{{Traits: killed}} }, "", ""},
		{"same leader", "zookeeper", "3.9.3", fork, func(s *Symptom) { s.LeaderChanges = noFailover }, "", ""},
		{"disk error", "zookeeper", "3.9.3", fork, func(s *Symptom) { s.Faults = faults(killed, diskError) }, "", ""},
		{"wiped disk", "zookeeper", "3.9.3", fork, func(s *Symptom) { s.Faults = faults(killed, histories.Wipes) }, "", ""},
		{"upgrade", "zookeeper", "3.9.3", fork, func(s *Symptom) { s.Settings = settings{"upgrade-to": "3.9.4"} }, "", ""},

		{"single member", "etcd", "3.5.4", loss, nil, "etcd-14370", "3.5.5"},
		{"older branch", "etcd", "3.4.16", loss, nil, "etcd-14370", "3.4.21"},
		{"fixed on the older branch", "etcd", "3.4.23", loss, nil, "", ""},
		{"fixed version", "etcd", "3.5.5", loss, nil, "", ""},
		{"three members", "etcd", "3.5.4", loss, func(s *Symptom) { s.Settings = settings{"size": "3"} }, "", ""},
		{"no sync", "etcd", "3.5.4", loss, func(s *Symptom) { s.Settings = settings{"size": "1", "set": "unsafe-no-fsync=true"} }, "", ""},
		{"wiped disk", "etcd", "3.5.4", loss, func(s *Symptom) { s.Faults = faults(killed, histories.Wipes) }, "", ""},
		{"disk error", "etcd", "3.5.4", loss, func(s *Symptom) { s.Faults = faults(killed, diskError) }, "", ""},
		{"kill without effect", "etcd", "3.5.4", loss, func(s *Symptom) { s.Faults = []verdicts.TestedFault{{Traits: killed}} }, "", ""},

		{"compaction", "etcd", "3.5.15", skip, nil, "etcd-18089", "3.5.16"},
		{"fixed version", "etcd", "3.5.16", skip, nil, "", ""},
		{"fixed on the older branch", "etcd", "3.4.34", skip, nil, "", ""},
		{"no compaction", "etcd", "3.5.15", skip, func(s *Symptom) { s.Settings = nil }, "", ""},
		{"restart", "etcd", "3.5.15", skip, func(s *Symptom) { s.Faults = faults(killed) }, "", ""},
		{"fault without traits", "etcd", "3.5.15", skip, func(s *Symptom) { s.Faults = faults(diskError) }, "", ""},
	} {
		t.Run(c.system+"/"+c.name, func(t *testing.T) {
			if c.change != nil {
				c.change(&c.symptom)
			}
			bug, fits := BugThatFits(c.system, map[string]string{c.system: c.version}, c.symptom)
			if fits != (c.id != "") || bug.ID != c.id || bug.FixedIn != c.fixedIn || (fits && bug.Version != c.version) {
				t.Errorf("got %+v, %v; want %q, fixed in %q", bug, fits, c.id, c.fixedIn)
			}
		})
	}
}

// The files in testdata are extracts of run.json and verdict.json from real servers.
func TestBugsOfRealRuns(t *testing.T) {
	for _, c := range []struct {
		system  string
		faults  []verdicts.TestedFault
		changes []verdicts.LeaderChange
		want    map[verdicts.Kind]string
	}{
		{"nats", nil, noFailover, map[verdicts.Kind]string{"conflict": "NATS-4320"}},
		{"etcd", nil, noFailover, map[verdicts.Kind]string{"lost-write": "etcd-18089", "poll-skip": "etcd-18089"}},
		{"zookeeper", faults(killed), oneFailover, map[verdicts.Kind]string{"fork": "ZOOKEEPER-4925", "stuck": "ZOOKEEPER-4925"}},
	} {
		type operation struct{ F string }
		var run struct {
			Versions, Settings map[string]string
			Anomalies          []struct {
				Kind    verdicts.Kind
				Witness []operation
			}
		}
		text, err := os.ReadFile("testdata/" + c.system + ".json")
		if err != nil {
			t.Fatal(err)
		}
		if err := json.Unmarshal(text, &run); err != nil {
			t.Fatal(err)
		}
		got := map[verdicts.Kind]string{}
		for _, a := range run.Anomalies {
			hasRead := slices.ContainsFunc(a.Witness, func(o operation) bool { return o.F == "read" || o.F == "poll" })
			symptom := Symptom{Kind: a.Kind, IsAboutWrites: !hasRead, IsLoss: a.Kind == "lost-write", Faults: c.faults, Settings: run.Settings}
			symptom.HasCAS = slices.Contains(a.Witness, operation{"cas"})
			symptom.LeaderChanges = c.changes
			if bug, fits := BugThatFits(c.system, run.Versions, symptom); fits {
				got[a.Kind] = bug.ID
			}
		}
		if !maps.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", c.system, got, c.want)
		}
	}
}
