package main

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestAttemptsOnContainersNameTheCommandThatWorks(t *testing.T) {
	needs.Declare(t, needs.Slow)
	const file = "compose: compose.yml\nclient: etcd\n"
	for _, test := range []struct{ args, file, want string }{
		{"run zookeeper --on connect --addr a:1 --faults isolate-leader", "", "--compose or --containers"},
		{"run kafka --addr a:1 --faults isolate-leader", "", "--faults works only with --compose or --containers"},
		{"run compose.yml", "", "stalemate run SYSTEM --compose compose.yml"},
		{"run zookeeper compose.yml", "", "stalemate run zookeeper --compose compose.yml"},
		{"run kafka-kraft --compose compose.yml", "", "where SYSTEM is zookeeper, postgres, etcd, redis, nats or kafka"},
		{"run etcd --compose compose.yml --on local", "", "--compose and --on local cannot be used together"},
		{"run etcd --compose compose.yml --containers a", "", "--compose and --containers cannot be used together"},
		{"run etcd --compose compose.yml --addr a:1", "", "--addr cannot be used with --compose"},
		{"run etcd --containers a --tls-key k.pem", "", "--tls-key needs --tls-cert"},
		{"run kafka --containers a -X sasl.password=x", "", "put this setting into the file"},
		{"run etcd --compose missing.yml", "", "missing.yml"},
		{"run etcd --containers a,,b", "", "expected names that are separated by single commas"},
		{"run etcd --containers a --services a", "", "--services works only with --compose"},
		{"run etcd --containers a,b,c --size 5", "", "--size works only with --on local or --on docker"},
		{"run etcd --containers a,b,c --faults power-loss", "", "--faults power-loss"},
		{"run etcd --containers a,b,c --faults kill-leader", "", "--yes allows it"},
		{"run etcd --containers a,b,c --faults pause-leader", "", "--yes allows it"},
		{"run kafka --containers a,b,c", "", "--yes allows it"},
		{"run kafka --containers a,b,c --trouble last-replica", "", "--yes allows it"},
		{"hunt etcd --containers a,b,c", "", "--yes allows it"},
		{"hunt etcd --containers a,b,c --faults isolate-leader", "", "--yes allows it"},
		{"hunt kafka", "", "--compose, --containers, --pods or --ssh"},
		{"run x.yaml", file + "reads: {get: linearizable}", "x.yaml:3: expected read paths of etcd: "},
		{"run x.yaml", file + "leader: e1", "x.yaml:3: leader has no effect with the client etcd"},
		{"run x.yaml", "processes: {e1: etcd}\nclient: etcd", "x.yaml:2: the client etcd needs compose, containers, pods or ssh"},
		{"run x.yaml", "containers: [a, b]\nclient: etcd\nfaults: kill", "--yes allows it"},
	} {
		t.Run(test.args, func(t *testing.T) {
			t.Parallel()
			c := program(t, strings.Fields(test.args)...)
			write(t, c.Dir, "compose.yml", "x-base: {image: a}\nservices:\n  e1: {image: a}\n")
			write(t, c.Dir, "x.yaml", test.file)
			if _, said, code := outcome(t, c); code != exitUsage || !strings.Contains(strings.Join(strings.Fields(said), " "), test.want) {
				t.Errorf("exit code %d: %s\nwant %s", code, said, test.want)
			}
		})
	}
}

// etcdProject has three members whose ports change with each start, and a service that is no member.
func etcdProject() string {
	text := "services:\n  webapp:\n    image: ${IMAGE}\n    command: [lab, store, --host, 0.0.0.0, --port, '80']\n    ports: ['127.0.0.1::80']\n"
	for n := 1; n <= 3; n++ {
		text += fmt.Sprintf(`  e%[1]d:
    image: stalemate-etcd
    restart: always
    command: etcd --name=e%[1]d --data-dir=/data --heartbeat-interval=50 --election-timeout=500 --listen-client-urls=http://0.0.0.0:2379
      --advertise-client-urls=http://e%[1]d:2379 --listen-peer-urls=http://0.0.0.0:2380 --initial-advertise-peer-urls=http://e%[1]d:2380
      --initial-cluster=e1=http://e1:2380,e2=http://e2:2380,e3=http://e3:2380
    ports: ['127.0.0.1::2379']
    volumes: [e%[1]d:/data]
`, n)
	}
	return text + "volumes: {e1: , e2: , e3: }\n"
}

// members is a folder with that project, and what runs commands of Compose in it.
func members(t *testing.T) (dir string, compose func(args ...string) string) {
	t.Helper()
	dir, compose = shop(t)
	write(t, dir, "docker-compose.yml", etcdProject())
	t.Cleanup(func() { compose("down", "--volumes", "--timeout", "0") })
	return dir, compose
}

func dockerSays(t *testing.T, args ...string) string {
	t.Helper()
	out, err := exec.Command("docker", args...).Output()
	if err != nil {
		t.Fatalf("docker %v: %v", args, err)
	}
	return strings.TrimSpace(string(out))
}

func latestVerdict(t *testing.T, dir string) (v verdicts.Verdict) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, "store", "latest", "verdict.json"))
	if err == nil {
		err = json.Unmarshal(text, &v)
	}
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// asFound returns what is wrong with a running project after a run, or "".
func asFound(t *testing.T, compose func(...string) string, before string) string {
	t.Helper()
	if now := compose("ps", "--status=running", "--quiet"); now != before {
		return fmt.Sprintf("the containers %s ran, and now %s do", before, now)
	}
	for _, id := range strings.Fields(dockerSays(t, "ps", "--all", "--quiet", "--filter", "label=io.stalemate.host")) {
		mode, _ := exec.Command("docker", "inspect", "--format", "{{.HostConfig.NetworkMode}}", id).Output()
		if _, of, _ := strings.Cut(strings.TrimSpace(string(mode)), ":"); of != "" && strings.Contains(before, of) {
			return "a helper is left"
		}
	}
	for _, member := range []string{"e1", "e2", "e3"} { // a linearizable read needs the links
		client := http.Client{Timeout: 5 * time.Second}
		r, err := client.Post("http://"+compose("port", member, "2379")+"/v3/kv/range", "", strings.NewReader(`{"key":"AA==","range_end":"AA=="}`))
		if err != nil {
			return err.Error()
		}
		body, _ := io.ReadAll(r.Body)
		r.Body.Close()
		if r.StatusCode != http.StatusOK || strings.Contains(string(body), "kvs") {
			return member + " answers " + string(body)
		}
	}
	return ""
}

func eventually(t *testing.T, wrong func() string) {
	t.Helper()
	for end := time.Now().Add(time.Minute); ; time.Sleep(200 * time.Millisecond) {
		if why := wrong(); why == "" {
			return
		} else if time.Now().After(end) {
			t.Fatal(why)
		}
	}
}

func TestAnAdoptedProjectThatDidNotRunIsStartedAndRemoved(t *testing.T) {
	needs.Declare(t, needs.Docker, needs.Long)
	dir, compose := members(t)
	// No port is published, and a job with the nodes' image ends at once.
	job := "  job: {image: stalemate-etcd, command: etcd --version, depends_on: [e1]}\n"
	unpublished := strings.ReplaceAll(etcdProject(), "    ports: ['127.0.0.1::2379']\n", "")
	write(t, dir, "docker-compose.yml", strings.Replace(unpublished, "services:\n", "services:\n"+job, 1))
	// Another file of the same project has a container, and there is a volume from earlier.
	write(t, dir, "more.yml", "services:\n  more: {image: '${IMAGE}', volumes: ['e1:/data']}\nvolumes: {e1: }\n")
	compose("-f", "more.yml", "create")
	t.Cleanup(func() { compose("-f", "more.yml", "down") })
	project := projectFilter(dir)
	has := func() string {
		return dockerSays(t, "ps", "--all", "--quiet", "--filter", project) + " " + dockerSays(t, "volume", "ls", "--quiet", "--filter", project)
	}
	before := has()
	write(t, dir, "my.yaml", "compose: docker-compose.yml\nclient: etcd\nreads: {serializable: linearizable}\nfaults: isolate-leader\ntime: 12s\n")
	out, said, code := outcome(t, in(t, dir, "run", "my.yaml"))
	if code != exitViolated || !strings.Contains(said, "found the nodes e1 at port 2379, e2 at port 2379, e3 at port 2379\n") || strings.Contains(said, "they work with") {
		t.Fatalf("exit code %d\n%s%s", code, out, said)
	}
	v := latestVerdict(t, dir)
	deposed := v.Tested.Faults[0].Targets[0]
	if !slices.Contains([]string{"e1", "e2", "e3"}, deposed) || !slices.ContainsFunc(v.Episodes, func(e verdicts.Episode) bool { return e.Node == deposed }) {
		t.Errorf("%s was cut off, and is not found stale:\n%s", deposed, out)
	}
	if after := has(); after != before || len(strings.Fields(before)) != 2 {
		t.Errorf("the project had %q, and now has %q", before, after)
	}
}

func TestAdoptedContainersAreLeftAsTheyWereFound(t *testing.T) {
	dir, compose := members(t)
	compose("up", "--detach")
	before := compose("ps", "--status=running", "--quiet")
	names := strings.Join(strings.Fields(compose("ps", "--format", "{{.Name}}", "e1", "e2", "e3")), ",")

	write(t, dir, "overlap.txt", "at 0.2s for 0.6s slow-link\nat 0.2s for 0.6s reset-connections-leader\n"+
		"at 1s for 3s kill-leader\nat 2s for 3s isolate-node leader\nat 2s for 1s pause-follower\n")
	out, said, code := outcome(t, in(t, dir, "run", "etcd", "--containers", names, "--read", "linearizable", "--schedule", "overlap.txt", "--yes"))
	faults := latestVerdict(t, dir).Tested.Faults
	if code != exitHolds || len(faults) != 5 || slices.ContainsFunc(faults, func(f verdicts.TestedFault) bool { return !f.TookEffect }) {
		t.Fatalf("exit code %d\n%s%s", code, out, said)
	}
	eventually(t, func() string { return asFound(t, compose, before) })

	write(t, dir, "long.txt", "at 1s for 5m isolate-node e1\nat 1s for 5m kill-node e2\nat 2s for 5m pause-node e3\n")
	run := in(t, dir, "run", "etcd", "--compose", "docker-compose.yml", "--schedule", "long.txt", "--yes")
	if err := run.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { // both fail if the run has ended
		_ = run.Process.Kill()
		_ = run.Wait()
	}()
	eventually(t, func() string {
		if compose("ps", "--status=paused", "--quiet") == "" || compose("ps", "--all", "--status=exited", "--quiet") == "" {
			return "no container was paused, or its restart policy has undone a kill"
		}
		return ""
	})
	_ = run.Process.Kill()
	eventually(t, func() string {
		if left, _ := filepath.Glob(filepath.Join(dir, "store", "latest", "nodes", "to-restore*")); left != nil {
			return left[0] + " is left"
		}
		return asFound(t, compose, before)
	})
}

func TestAnAdoptedNodeThatExitsIsNamedWithItsLog(t *testing.T) {
	dir, compose := members(t)
	// It exits because its ports for clients and for peers are the same.
	write(t, dir, "docker-compose.yml", `services:
  e1:
    image: stalemate-etcd
    command: etcd --listen-client-urls=http://0.0.0.0:2380 --advertise-client-urls=http://e1:2380
    ports: ['127.0.0.1::2379']
`)
	_, said, code := outcome(t, in(t, dir, "run", "etcd", "--compose", "docker-compose.yml"))
	if code != exitFailed || !strings.Contains(said, "node e1 ended by itself") || !strings.Contains(said, "address already in use") {
		t.Errorf("exit code %d: %s", code, said)
	}
	if left := compose("ps", "--all", "--quiet"); left != "" {
		t.Errorf("%s is left", left)
	}
}
