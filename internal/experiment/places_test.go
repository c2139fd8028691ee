package experiment

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/experiment/place"
	"github.com/stalemate-io/stalemate/internal/experiment/place/placetest"
	"github.com/stalemate-io/stalemate/internal/places/docker/dockertest"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/hosttest"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// passesTheSuite tests the place of an experiment.
func passesTheSuite(t *testing.T, x Experiment) {
	x.Faults = "none"
	x.Load = time.Second
	x.Rate = 100
	placetest.Run(t, deploymentOf(t, x), x.planSettings())
}

func deploymentOf(t *testing.T, x Experiment) place.Deployment {
	_, err := x.FindPods(t.Context())
	must(t, err)
	in, err := x.chosenPlace()
	must(t, err)
	return in
}

// reachable is the fake, as somebody else runs it.
type reachable struct{ fake }

func (r *reachable) Describe() systems.Description {
	d := r.fake.Describe()
	d.Places = []systems.Place{systems.Connected}
	return d
}

func (*reachable) Shape(systems.Place) systems.Shape { return systems.Shape{Nodes: 3, Foreign: true} }

func TestPlaceOfProcesses(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Run("fake", func(t *testing.T) { passesTheSuite(t, New(&fake{})) })
	t.Run("etcd", func(t *testing.T) {
		needs.Declare(t, needs.Servers, needs.Long)
		x := New(Named("etcd"))
		if err := x.System.Find(t.Context(), x.Place, systems.NoHardware); err != nil {
			t.Skip("nothing to run: ", err)
		}
		passesTheSuite(t, x)
	})
}

func TestPlaceOfARunningCluster(t *testing.T) {
	needs.Declare(t, needs.Servers)
	passesTheSuite(t, New(&reachable{}))
}

func TestPlaceOfTheSimulator(t *testing.T) {
	needs.Declare(t, needs.Slow)
	x := New(Named("kraft"))
	x.Place = systems.Simulator
	x.Trouble = "none"
	passesTheSuite(t, x)
}

// etcdInContainers returns an experiment on three running containers. start is the command before etcd's flags.
func etcdInContainers(t *testing.T, image string, start ...string) Experiment {
	words, err := json.Marshal(start)
	must(t, err)
	project := "services:\n"
	for _, name := range []string{"e1", "e2", "e3"} {
		project += fmt.Sprintf(`  %s:
    image: %s
    entrypoint: %s
    command: --name=%[1]s --data-dir=/data --listen-client-urls=http://0.0.0.0:2379 --advertise-client-urls=http://%[1]s:2379
      --listen-peer-urls=http://0.0.0.0:2380 --initial-advertise-peer-urls=http://%[1]s:2380
      --initial-cluster=e1=http://e1:2380,e2=http://e2:2380,e3=http://e3:2380
    env_file: etcd.env
`, name, image, strings.ReplaceAll(string(words), "$", "$$"))
	}
	x := New(Named("etcd"))
	dir := t.TempDir()
	x.Compose = filepath.Join(dir, "compose.yaml")
	must(t, os.WriteFile(x.Compose, []byte(project), 0o600))
	must(t, os.WriteFile(filepath.Join(dir, "etcd.env"), []byte("ETCD_LOG_LEVEL=info\nPRICE='$5'\n"), 0o600))
	command(t, "docker", "compose", "--file", x.Compose, "up", "--detach")
	t.Cleanup(func() { command(t, "docker", "compose", "--file", x.Compose, "down", "--timeout", "0") })
	return x
}

func TestPlaceOfTheUsersContainers(t *testing.T) {
	dockertest.Need(t)
	// The containers run already, so that each part of the suite finds what the last one has left.
	passesTheSuite(t, etcdInContainers(t, "stalemate-etcd", "etcd"))
}

// etcdInPods returns an experiment on the pods of the example, in which it first replaces some pairs of texts.
func etcdInPods(t *testing.T, namespace string, replacements ...string) Experiment {
	example, err := os.ReadFile("../../examples/kubernetes/etcd.yaml")
	must(t, err)
	manifest := filepath.Join(t.TempDir(), "etcd.yaml")
	must(t, os.WriteFile(manifest, []byte(strings.NewReplacer(replacements...).Replace(string(example))), 0o600))
	x := New(Named("etcd"))
	x.Pods = "statefulset/etcd"
	x.Namespace = namespace
	command(t, "kubectl", "create", "namespace", namespace)
	t.Cleanup(func() { command(t, "kubectl", "delete", "namespace", "--wait=false", namespace) })
	command(t, "kubectl", "apply", "--namespace", namespace, "--filename", manifest)
	command(t, "kubectl", "rollout", "status", "--namespace", namespace, "--timeout", "2m", x.Pods)
	return x
}

func TestPlaceOfTheUsersPods(t *testing.T) {
	needs.Declare(t, needs.Kubernetes)
	passesTheSuite(t, etcdInPods(t, "places"))
}

func TestPlaceOfTheUsersHosts(t *testing.T) {
	needs.Declare(t, needs.Hosts)
	hosttest.Install(t, "zookeeper")
	x := New(Named("zookeeper"))
	x.SSH = hosttest.List
	passesTheSuite(t, x)
}

func command(t *testing.T, program string, args ...string) {
	t.Helper()
	if out, err := exec.Command(program, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s %v: %v\n%s", program, args, err, out)
	}
}
