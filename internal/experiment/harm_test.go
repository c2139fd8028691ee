package experiment

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/own"
)

func TestEachFaultOnNodesOfOthersNeedsAConfirmation(t *testing.T) {
	t.Setenv("DOCKER_HOST", "unix://"+filepath.Join(t.TempDir(), "absent.sock"))
	const (
		client    = "client: x\nreads: {get: linearizable}\n"
		command   = "faults: [{name: stop, break: 'true', heal: 'true'}]\n"
		addresses = "addresses: {n1: '127.0.0.1:1'}\n" + client
	)
	fromFile := func(text string) Experiment {
		x, err := readText(t, text)
		must(t, err)
		return x
	}
	scheduled := func(line string) string {
		path := filepath.Join(t.TempDir(), "schedule.txt")
		must(t, os.WriteFile(path, []byte(line), 0o600))
		return "schedule=" + path
	}
	kafka := builtInWith(t, "kafka", "containers=a,b,c")
	kafka.UseContainerDefaults(func(string) bool { return false })
	connected := fromFile("processes: {n1: x}\n" + client + command)
	must(t, connected.System.(*own.System).Connect([]string{"127.0.0.1:1"}))
	connected.Place = systems.Connected
	repeated, err := Repeat(runs.Info{
		System: "etcd", Deployment: string(systems.Connected), Command: []string{"stalemate", "run", "etcd", "--yes"},
		Settings: map[string]string{"containers": "a,b,c", "faults": "pause-leader", "yes": "true"},
	})
	must(t, err)

	for name, x := range map[string]Experiment{
		"a kill":                    builtInWith(t, "etcd", "containers=a,b,c", "faults=kill-leader"),
		"a pause":                   builtInWith(t, "etcd", "containers=a,b,c", "faults=pause-node"),
		"a partition":               builtInWith(t, "etcd", "containers=a,b,c", "faults=isolate-leader"),
		"a slow link":               builtInWith(t, "etcd", "containers=a,b,c", "faults=slow-link"),
		"a schedule":                builtInWith(t, "etcd", "containers=a,b,c", scheduled("at 1s for 1s pause-node\n")),
		"the usual fault of Kafka":  kafka,
		"a file with containers":    fromFile("containers: [a, b]\nports: 80\nfaults: pause-node\n" + client),
		"a file with a command":     fromFile(addresses + command),
		"a file that was connected": connected,
		"a stored run":              repeated,
	} {
		x.Store = filepath.Join(t.TempDir(), "store")
		_, err := Run(t.Context(), x, Watch{})
		if !errors.As(err, new(*RefusedError)) || !strings.Contains(err.Error(), "did not start. --yes") {
			t.Errorf("%s: %v", name, err)
		}
		if _, err := os.Stat(x.Store); err == nil {
			t.Errorf("%s: a run has begun", name)
		}
		x.Confirmed = true
		if err := x.refuseUnconfirmedHarm(t.Context()); err != nil {
			t.Errorf("%s, confirmed: %v", name, err)
		}
	}

	for name, x := range map[string]Experiment{
		"processes of the run":       builtInWith(t, "etcd", "faults=kill-all"),
		"containers of the run":      builtInWith(t, "etcd", "on=docker", "faults=kill-all"),
		"the simulator":              builtInWith(t, "kraft"),
		"a command for a process":    fromFile("processes: {n1: x}\n" + client + command),
		"no faults":                  builtInWith(t, "etcd", "containers=a,b,c", "faults=none"),
		"the default in containers":  builtInWith(t, "etcd", "containers=a,b,c"),
		"the default at an address":  fromFile(addresses),
		"a schedule that only waits": builtInWith(t, "etcd", "containers=a,b,c", scheduled("at 0s for 1s await write\n")),
	} {
		must(t, x.Check())
		if harm, err := x.Harm(t.Context()); harm != "" || err != nil {
			t.Errorf("%s: %q, %v", name, harm, err)
		}
	}
}

func TestAFileCannotConfirmItself(t *testing.T) {
	for _, key := range []string{"yes", "confirmed"} {
		if x, err := readText(t, ownFile+key+": true\n"); err == nil || x.Confirmed {
			t.Errorf("%s is accepted", key)
		}
	}
}
