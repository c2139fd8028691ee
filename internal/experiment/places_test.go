package experiment

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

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
	_, err := x.FindPods(t.Context())
	must(t, err)
	in, err := x.chosenPlace()
	must(t, err)
	placetest.Run(t, in, x.planSettings())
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

func TestPlaceOfTheUsersContainers(t *testing.T) {
	dockertest.Need(t)
	project := "services:\n"
	for _, name := range []string{"e1", "e2", "e3"} {
		project += fmt.Sprintf(`  %s:
    image: stalemate-etcd
    command: etcd --name=%[1]s --data-dir=/data --listen-client-urls=http://0.0.0.0:2379 --advertise-client-urls=http://%[1]s:2379
      --listen-peer-urls=http://0.0.0.0:2380 --initial-advertise-peer-urls=http://%[1]s:2380
      --initial-cluster=e1=http://e1:2380,e2=http://e2:2380,e3=http://e3:2380
`, name)
	}
	x := New(Named("etcd"))
	x.Compose = filepath.Join(t.TempDir(), "compose.yaml")
	must(t, os.WriteFile(x.Compose, []byte(project), 0o600))
	// The containers run already, so that each part of the suite finds what the last one has left.
	command(t, "docker", "compose", "--file", x.Compose, "up", "--detach")
	defer command(t, "docker", "compose", "--file", x.Compose, "down", "--timeout", "0")
	passesTheSuite(t, x)
}

func TestPlaceOfTheUsersPods(t *testing.T) {
	needs.Declare(t, needs.Kubernetes)
	x := New(Named("etcd"))
	x.Pods = "statefulset/etcd"
	x.Namespace = "places"
	command(t, "kubectl", "create", "namespace", x.Namespace)
	defer command(t, "kubectl", "delete", "namespace", "--wait=false", x.Namespace)
	command(t, "kubectl", "apply", "--namespace", x.Namespace, "--filename", "../../examples/kubernetes/etcd.yaml")
	command(t, "kubectl", "rollout", "status", "--namespace", x.Namespace, "--timeout", "2m", x.Pods)
	passesTheSuite(t, x)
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
