package experiment

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

const ownFile = "processes: {n1: x, n2: 'x ${n1.port}'}\nclient: x\nreads: {get: linearizable}\n"

func readText(t *testing.T, text string) (Experiment, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "mine.yaml")
	must(t, os.WriteFile(path, []byte(text), 0o666))
	return ReadFile(path)
}

func TestAFileSetsWhatFlagsSet(t *testing.T) {
	x, err := readText(t, ownFile+"time: 7s\nfaults: [kill, isolate-node]\nrate: 12.5\nfault-for: 1s\n")
	must(t, err)
	if x.Load != 7*time.Second || x.Faults != "kill,isolate-node" || x.Rate != 12.5 || x.name() != "mine" {
		t.Errorf("%+v", x)
	}
	p, _, err := x.plan()
	must(t, err)
	all, err := p.AskedFaults()
	must(t, err)
	// Nobody tells who leads: kill stands for what is left.
	if len(all) != 2 || all[0].Name() != "kill-node" || all[1].Name() != "isolate-node" {
		t.Errorf("faults %v", all)
	}
}

func TestSettingsThatAreNone(t *testing.T) {
	for _, test := range []struct{ text, want string }{
		{"name: kraft", "there is a system kraft already"},
		{"cilent: x", `mine.yaml:4: no setting "cilent"; did you mean client?`},
		{"duration: 3s", `mine.yaml:4: no setting "duration"; did you mean time?`},
		{"vus: 3", `mine.yaml:4: no setting "vus"; did you mean clients?`},
		{"nemesis: x", `mine.yaml:4: no setting "nemesis"; did you mean faults?`},
		{"fault-evry: x", `mine.yaml:4: no setting "fault-evry"; did you mean fault-every?`},
		{"weather: x", `mine.yaml:4: no setting "weather"; see "stalemate help settings"`},
		{"time: long", `mine.yaml:4: time: expected a duration, such as 30s, found "long"`},
		{"keys: many", `mine.yaml:4: keys: expected a whole number, found "many"`},
		{"on: moon", `mine.yaml:4: on: expected local, found "moon"`},
	} {
		if _, err := readText(t, ownFile+test.text+"\n"); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("got  %v\nwant %s", err, test.want)
		}
	}
	for text, want := range map[string]string{
		"faults: isolate-leader": "the leader is not known",
		"faults: flood":          `no fault "flood"`,
	} {
		x, err := readText(t, ownFile+text+"\n")
		must(t, err)
		if err := x.Check(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", text, err, want)
		}
	}
}

// Every setting has its place in the schema for editors, and nothing else has.
// A promise that the workload cannot be held to is refused before anything starts.
func TestPromisesFitTheWorkload(t *testing.T) {
	for _, test := range []struct{ workload, promise, want string }{
		{"register", "serializable", "the promise of the read path get: serializable is about transactions"},
		{"list-append", "monotonic-reads", "the promise of the read path get: monotonic-reads is about single objects"},
		{"list-append", "serializable", ""},
		{"list-append", "ordered-lag", ""},
	} {
		x, err := readText(t, strings.Replace(ownFile, "linearizable", test.promise, 1)+"workload: "+test.workload+"\n")
		must(t, err)
		if err := x.Check(); (err == nil) != (test.want == "") || err != nil && !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s of %s: %v", test.promise, test.workload, err)
		}
	}
}

func TestTheSchemaHasEverySetting(t *testing.T) {
	text, err := os.ReadFile("../../docs/reference/experiment.schema.json")
	must(t, err)
	var schema struct{ Properties map[string]any }
	must(t, json.Unmarshal(text, &schema))
	x, err := readText(t, ownFile)
	must(t, err)
	for _, s := range x.Settings() {
		if schema.Properties[s.Name] == nil {
			t.Errorf("the schema does not have %s", s.Name)
		}
	}
	for name := range schema.Properties {
		unknownIn := func(file string) bool {
			_, err := readText(t, file+name+": 0\n")
			return err != nil && strings.Contains(err.Error(), "no setting")
		}
		const election = "instances: 2\ncommand: x ${store}\nleads: a\nresigns: b\nstore: "
		if unknownIn(ownFile) && unknownIn(election+"etcd\n") && unknownIn(election+"zookeeper\n") {
			t.Errorf("the schema has %s, which is no setting", name)
		}
	}
}
