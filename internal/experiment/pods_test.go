package experiment

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/places/kubernetes"
	"github.com/stalemate-io/stalemate/nemesis"
)

func inPods(system, faults string) Experiment {
	x := New(Named(system))
	x.Pods = "statefulset/s"
	x.Faults = faults
	return x
}

func TestARunAsksOnlyForWhatItsFaultsNeed(t *testing.T) {
	for faults, want := range map[string]kubernetes.Needs{
		"none":                   {},
		"halves,slow-link":       {Breaks: true},
		"reset-connections-node": {Breaks: true},
		"pause-leader":           {Pauses: true},
		"kill,delete-leader":     {Kills: true, Deletes: true},
	} {
		want.Port = 2379
		if got, err := inPods("etcd", faults).PodNeeds(); got != want || err != nil {
			t.Errorf("%s: got %+v, %v", faults, got, err)
		}
	}
}

func TestEachFaultOfPodsHasANeedAndAPlan(t *testing.T) {
	shapes := Shapes(Named("kafka"))
	seen := map[string]bool{}
	for _, f := range nemesis.Catalog(nemesis.Settings{}) {
		if f.Available(shapes[len(shapes)-1]) != nil || seen[f.Action()] {
			continue
		}
		seen[f.Action()] = f.Action() != ""
		x := inPods("kafka", f.Name())
		var plan strings.Builder
		must(t, x.Rehearse(t.Context(), []string{"a", "b"}, &plan))
		touchesPods := f.Family() != nemesis.Topics // faults of topics only send requests to Kafka
		if needs, _ := x.PodNeeds(); needs.HasFaults() != touchesPods || !strings.Contains(plan.String(), f.Name()) {
			t.Errorf("%s needs %+v, and has the plan:\n%s", f.Name(), needs, &plan)
		}
	}
	if !seen[nemesis.DeletePod] {
		t.Error("pods cannot be deleted")
	}
}

func TestMistakesAboutPodsInAFileHaveTheirLine(t *testing.T) {
	for text, want := range map[string]string{
		"pods: []":                 ":2: pods: expected a name",
		"pods: Not a name":         ":2: pods: expected statefulset/NAME",
		"pods: a\ncontainers: [b]": ":3: containers cannot be used with pods",
		"namespace: n":             ":2: namespace has no effect without pods",
	} {
		path := filepath.Join(t.TempDir(), "mine.yaml")
		must(t, os.WriteFile(path, []byte("client: etcd\n"+text), 0o644))
		if _, err := ReadFile(path); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}
