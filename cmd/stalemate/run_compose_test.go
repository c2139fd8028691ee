package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stalemate-io/stalemate/internal/places/docker"
	"github.com/stalemate-io/stalemate/internal/places/docker/dockertest"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

const shopProject = `services:
  db1: &db
    image: ${IMAGE}
    command: [lab, store, --host, 0.0.0.0, --port, "80", --followers, "db2:80,db3:80"]
    ports: ["127.0.0.1::80"]
  db2:
    <<: *db
    command: [lab, store, --host, 0.0.0.0, --port, "80"]
  db3:
    <<: *db
    command: [lab, store, --host, 0.0.0.0, --port, "80"]
`

const shopFile = `name: shop
compose: docker-compose.yml
services: [db1, db2, db3]
ports: 80
writes: db1
leader: db1
client: {read: "GET /${key}", write: "PUT /${key}"}
reads: {get: ordered-lag}
faults: [isolate-node, pause-node]
fault-for: 2s
time: 14s
rate: 200
`

// shop is a folder with a Compose project, and what runs commands in it.
func shop(t *testing.T) (dir string, compose func(args ...string) string) {
	t.Helper()
	dockertest.Need(t)
	if out, err := exec.Command("docker", "compose", "version").CombinedOutput(); err != nil {
		t.Fatalf("no docker compose: %s", out)
	}
	engine, err := docker.Connect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer engine.Close()
	image, err := engine.OwnImage(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("IMAGE", image)
	dir = program(t).Dir
	write(t, dir, "docker-compose.yml", shopProject)
	write(t, dir, "shop.yaml", shopFile)
	compose = func(args ...string) string {
		t.Helper()
		c := exec.Command("docker", append([]string{"compose"}, args...)...)
		c.Dir = dir
		var said strings.Builder
		c.Stderr = &said
		out, err := c.Output()
		if err != nil {
			t.Errorf("docker compose %v: %v\n%s", args, err, &said)
		}
		return strings.TrimSpace(string(out))
	}
	t.Cleanup(func() { compose("down") })
	return dir, compose
}

// projectFilter returns Docker's filter for what belongs to the Compose project in a folder.
func projectFilter(dir string) string {
	return "label=com.docker.compose.project=" + strings.ToLower(filepath.Base(dir))
}

func TestAComposeProjectInContainersIsLeftAsItWas(t *testing.T) {
	dir, compose := shop(t)
	out, said, code := outcome(t, in(t, dir, "run", "shop.yaml"))
	if code != exitHolds || !strings.Contains(out, "verdict ordered lag") || !strings.Contains(out, "isolate-node db") || !strings.Contains(out, "pause-node db") {
		t.Errorf("exit code %d\n%s%s", code, out, said)
	}
	if left := compose("ps", "--all", "--quiet"); left != "" {
		t.Errorf("what was not there is: %s", left)
	}
	compose("up", "--detach", "--wait")
	before := compose("ps", "--all", "--quiet")
	for _, args := range []string{"run shop.yaml", "run shop.yaml --faults=kill-leader", "hunt shop.yaml --faults=pause"} {
		if _, said, code := outcome(t, in(t, dir, strings.Fields(args)...)); code != exitUsage || !strings.Contains(said, "--yes") {
			t.Errorf("%s does not ask: exit code %d\n%s", args, code, said)
		}
	}
	// All is kept in memory: when the leader was killed it counts versions from the start.
	out, said, code = outcome(t, in(t, dir, "run", "shop.yaml", "--faults=kill-leader", "--time=10s", "--yes"))
	if code != exitViolated || !strings.Contains(out, "kill-leader db") {
		t.Errorf("exit code %d\n%s%s", code, out, said)
	}
	if after := compose("ps", "--status=running", "--quiet"); after != before {
		t.Errorf("what ran before is not there any more: %s, then %s", before, after)
	}
}

func TestCleanEndsWhatAKilledRunLeftInContainersOfCompose(t *testing.T) {
	needs.Declare(t, needs.Docker, needs.Long)
	dir, compose := shop(t)
	run := in(t, dir, "run", "shop.yaml", "--faults=pause-node", "--fault-for=60s", "--time=70s")
	if err := run.Start(); err != nil {
		t.Fatal(err)
	}
	defer run.Process.Kill()
	// "compose ps" inspects each container that the engine lists. That fails for one which the run is
	// still creating, so only the list is asked for.
	eventually(t, func() string {
		if dockerSays(t, "ps", "--quiet", "--filter", projectFilter(dir), "--filter", "status=paused") == "" {
			return "nothing was paused"
		}
		return ""
	})
	if err := run.Process.Signal(syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	_ = run.Wait()
	out, said, code := outcome(t, in(t, dir, "clean"))
	if left := compose("ps", "--all", "--quiet"); code != exitHolds || left != "" {
		t.Errorf("exit code %d, left %q\n%s%s", code, left, out, said)
	}
	if _, err := os.Stat(dir + "/docker-compose.yml"); err != nil {
		t.Error(err)
	}
}
