package experiment

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/experiment/place"
	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/places/docker/dockertest"
	"github.com/stalemate-io/stalemate/nemesis"
)

// warningsOf connects to the cluster of an experiment, without faults.
func warningsOf(t *testing.T, x Experiment) string {
	c, err := deploymentOf(t, x).Start(t.Context(), place.Needs{Dir: t.TempDir()})
	must(t, err)
	defer func() { must(t, c.Close()) }()
	return strings.Join(c.Warnings(), "\n")
}

func TestContainersAreOutdatedOnlyOnceTheirEnvFileHasChanged(t *testing.T) {
	dockertest.Need(t)
	x := etcdInContainers(t, "stalemate-etcd", "etcd")
	if warnings := warningsOf(t, x); warnings != "" {
		t.Errorf("fresh containers have the warnings %s", warnings)
	}
	must(t, os.WriteFile(filepath.Join(filepath.Dir(x.Compose), "etcd.env"), []byte("ETCD_LOG_LEVEL=warn\n"), 0o600))
	if warnings := warningsOf(t, x); !strings.Contains(warnings, "e1, e2, e3 are older than their Compose file") {
		t.Errorf("the warnings are %q", warnings)
	}
}

func TestFaultsAreRefusedInAPartOfTheContainers(t *testing.T) {
	dockertest.Need(t)
	project := filepath.Base(filepath.Dir(etcdInContainers(t, "stalemate-etcd", "etcd").Compose))
	x := New(Named("etcd"))
	x.Containers = project + "-e1-1," + project + "-e2-1"
	const missing = "is in none of the given containers"
	if warnings := warningsOf(t, x); !strings.Contains(warnings, missing) {
		t.Errorf("without faults, the warnings are %q", warnings)
	}
	faults, err := nemesis.Parse("pause-leader", nemesis.Settings{})
	must(t, err)
	_, err = deploymentOf(t, x).Start(t.Context(), place.Needs{Dir: t.TempDir(), Faults: faults, Confirmed: true})
	if _, isRefused := errors.AsType[*plan.RefusedError](err); !isRefused || !strings.Contains(err.Error(), missing) {
		t.Errorf("a run got %v", err)
	}
	if _, err := x.Shape(t.Context()); !errors.As(err, new(*RefusedError)) {
		t.Errorf("a hunt got %v", err)
	}
}
