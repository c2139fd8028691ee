package experiment

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// newWith returns an experiment with flags such as "size=5", which are separated by spaces.
func newWith(t *testing.T, system, flags string) Experiment {
	t.Helper()
	x, err := New(system)
	if err != nil {
		t.Fatal(err)
	}
	x.Store = filepath.Join(t.TempDir(), "store")
	for word := range strings.FieldsSeq(flags) {
		name, value, _ := strings.Cut(word, "=")
		if err := x.Set(name, value); err != nil {
			t.Fatal(err)
		}
	}
	return x
}

func expectError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got the error %v, want one with %q", err, want)
	}
}

func sizeOf(x Experiment) int { return x.described.System.Shape(systems.Processes).Nodes }

func TestAnUnknownSystemOrFileIsAnError(t *testing.T) {
	_, err := New("etdc")
	expectError(t, err, "etcd")
	if _, err := ReadFile(filepath.Join(t.TempDir(), "missing.yaml")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a missing file gives the error %v", err)
	}
}

func TestTheZeroExperimentIsRefused(t *testing.T) {
	var x Experiment
	expectError(t, x.Set("seed", "1"), "New or ReadFile")
	_, err := stalemate.Run(t.Context(), x, stalemate.Options{})
	expectError(t, err, "New or ReadFile")
}

func TestSizeCountsAllServers(t *testing.T) {
	if got := sizeOf(newWith(t, "postgres", "size=3")); got != 3 {
		t.Errorf("got %d servers, want the primary and two standbys", got)
	}
}

func TestAWrongFlagChangesNothing(t *testing.T) {
	for _, test := range []struct{ flag, value, want string }{
		{"sise", "3", "did you mean size?"},
		{"members", "3", `no setting "members"`},
		{"size", "many", "--size: "},
		{"on", "moon", "--on: "},
	} {
		x := newWith(t, "etcd", "size=5")
		expectError(t, x.Set(test.flag, test.value), test.want)
		if err := x.Set("seed", "1"); err != nil || sizeOf(x) != 5 {
			t.Errorf("after --%s %s, there are %d servers and the error %v", test.flag, test.value, sizeOf(x), err)
		}
	}
}

func TestCopiesAreIndependent(t *testing.T) {
	original := newWith(t, "etcd", "size=3")
	larger := original
	if err := larger.Set("size", "5"); err != nil {
		t.Fatal(err)
	}
	if sizeOf(original) != 3 || sizeOf(larger) != 5 {
		t.Errorf("got %d and %d servers, want 3 and 5", sizeOf(original), sizeOf(larger))
	}
}

func TestFlagsThatDoNotFitAreRefusedBeforeTheRun(t *testing.T) {
	for flags, want := range map[string]string{
		"schedule=faults.txt faults=kill": "--faults and --schedule cannot be used together",
		"faults=none fault-for=1s":        "--fault-for works only with --faults",
		"addr=localhost:1":                "--addr has no effect with --on local",
		"on=local compose=compose.yml":    "--compose and --on local cannot be used together",
		"containers=":                     "--containers: expected a name",
	} {
		x := newWith(t, "etcd", flags)
		_, err := stalemate.Run(t.Context(), x, stalemate.Options{})
		expectError(t, err, want)
		if _, err := os.Stat(x.Store); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s: the store was created", flags)
		}
	}
}

func TestComposeImpliesConnectAndAllowsFaults(t *testing.T) {
	described, err := newWith(t, "etcd", "faults=kill compose=compose.yml").complete()
	if err != nil || described.Place != systems.Connected {
		t.Errorf("got the place %s and the error %v", described.Place, err)
	}
}

func TestAFlagOverridesTheFile(t *testing.T) {
	x, err := ReadFile("../examples/cache/cache.yaml")
	if err != nil {
		t.Fatal(err)
	}
	if err := x.Set("time", "7s"); err != nil || x.described.Load != 7*time.Second {
		t.Errorf("got the time %v and the error %v", x.described.Load, err)
	}
}

// The simulator ignores faults unless they are given, so this also shows that defaults follow the flags.
func TestARunKeepsItsFlagsAndRequirements(t *testing.T) {
	x := newWith(t, "kraft", "faults=kill-leader seed=3")
	if _, err := stalemate.Run(t.Context(), x, stalemate.Options{MaxOutage: time.Hour}); err != nil {
		t.Fatal(err)
	}
	run, err := runs.Open(filepath.Join(x.Store, "latest"))
	if err != nil {
		t.Fatal(err)
	}
	if run.Info.Name != "kraft-faults" || run.Info.Seed != 3 {
		t.Errorf("got the run %s with the seed %d", run.Info.Name, run.Info.Seed)
	}
	if required := run.Info.Required; required == nil || required.MaxOutage != time.Hour {
		t.Errorf("the run requires %+v", required)
	}
}
