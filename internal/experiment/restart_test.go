package experiment

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/experiment/place/placetest"
	"github.com/stalemate-io/stalemate/internal/places/docker/dockertest"
	"github.com/stalemate-io/stalemate/internal/testing/hosttest"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// In these tests, all nodes are killed, and each exits at its first start while the others are starting too.

// imageWithBash has etcd and bash. scripts/with-images makes it.
const imageWithBash = "local.test/etcd:1"

// reluctantEtcd returns a command that exits at every second start, and otherwise runs etcd. It counts in a file.
func reluctantEtcd(file string) []string {
	script := `if [ -s FILE ]; then : >FILE; sleep 1; exit 1; fi; echo started >FILE; exec etcd "$@"`
	return []string{"bash", "-c", strings.ReplaceAll(script, "FILE", file), "etcd"}
}

func expectEachNodeToStartTwice(t *testing.T, x Experiment) {
	warnings := placetest.RestartAllNodes(t, deploymentOf(t, x))
	if strings.Count(strings.Join(warnings, "\n"), "refused to start after a fault") != 3 {
		t.Errorf("the warnings are %q", warnings)
	}
}

// A broker exits as long as its old session with ZooKeeper lasts.
func TestReluctantNodesRestartAsProcesses(t *testing.T) {
	needs.Declare(t, needs.Kafka)
	placetest.RestartAllNodes(t, deploymentOf(t, New(Named("kafka-zk"))))
}

func TestReluctantNodesRestartInContainers(t *testing.T) {
	dockertest.Need(t)
	expectEachNodeToStartTwice(t, etcdInContainers(t, imageWithBash, reluctantEtcd("/tmp/started")...))
}

func TestReluctantNodesRestartInPods(t *testing.T) {
	needs.Declare(t, needs.Kubernetes)
	words, err := json.Marshal(reluctantEtcd("/data/started"))
	must(t, err)
	expectEachNodeToStartTwice(t, etcdInPods(t, "reluctant",
		"quay.io/coreos/etcd:v3.5.21", imageWithBash,
		"command:\n            - etcd\n", "command: "+string(words)+"\n          args:\n"))
}

func TestReluctantNodesRestartOnHosts(t *testing.T) {
	needs.Declare(t, needs.Hosts)
	hosttest.Install(t, "zookeeper")
	must(t, hosttest.OnEach(hosttest.ExitOnce+"; sed -i /Restart=/d /run/units/zookeeper.service; systemctl daemon-reload"))
	x := New(Named("zookeeper"))
	x.SSH = hosttest.List
	expectEachNodeToStartTwice(t, x)
}
