package main

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/places/docker/dockertest"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/hosttest"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
)

// The commands in a guide's sh blocks need what a reader has: files, servers or containers. Each has
// a scene that provides these. Some further scenes cover variants that the guides describe in words.
// Those with servers run in make test-long.

var guides = []string{"check-a-history", "ci", "go-test", "own-system", "production", "reference/faults", "test-a-cluster", "tutorial", "zookeeper-and-kraft"}

// guideScene is what a command of a guide needs, and what it then has to say.
type guideScene struct {
	// set prepares the folder, and returns pairs of the guide's words and ours, such as addresses.
	set  func(t *testing.T, dir string) []string
	more string // flags that shorten it
	// says is a pattern for what it prints. Which verdict a real cluster gets may be a matter of luck.
	says string
}

const (
	anyVerdict = `(?m)^(PASS|FAIL)[:,] `
	passes     = `(?m)^PASS[:,] `
	fails      = `(?m)^FAIL: `
	shortHunt  = "--time 15s --shrink-for 0 --repeat 0"
)

var (
	fileScenes = map[string]guideScene{
		"stalemate check store/my-test/latest":                                              {guideFiles("jepsen"), "", fails},
		"stalemate check store/my-test/latest/history.txt --model cas-register --initial 0": {guideFiles("jepsen"), "", fails},
		"stalemate check store/my-test/latest/history.edn --require snapshot-isolation":     {guideFiles("elle"), "", passes},
		"stalemate check store/g-counter":                                                   {guideFiles("maelstrom"), "", passes},
		"stalemate check client-*.jsonl --merge --clock-error 5ms":                          {guideFiles("clients"), "", passes},
		"stalemate check broker-*/*.log controller.log":                                     {guideFiles("kafka"), "", `(?m)^FAIL: .* two leaders`},
	}
	serverScenes = map[string]guideScene{
		"stalemate doctor --get etcd": {says: `Ready to use: etcd`},
		"stalemate run etcd --read all --faults isolate-leader,pause-leader,kill-leader": {says: anyVerdict},
		"stalemate run etcd --server-version 3.5.8":                                      {more: "--time 2s --faults none", says: passes},
		"stalemate run etcd --on connect --addr etcd1:2379,etcd2:2379,etcd3:2379":        {guideCluster("etcd", "etcd%d:2379"), "--time 2s", passes},
		"stalemate run kafka --addr broker1:9093 --command-config client.properties":     {realBrokers, "--time 5s", passes},
		"stalemate clean nats canarydno2peiv1xxe --addr nats1:4222":                      {killedWatch, "", `removed`},

		"stalemate watch etcd --addr etcd1:2379,etcd2:2379,etcd3:2379":                                             {guideCluster("etcd", "etcd%d:2379"), "--time 3s", passes},
		"stalemate watch zookeeper --addr zk1:2181,zk2:2181,zk3:2181 --compare / --once":                           {guideCluster("zookeeper", "zk%d:2181"), "", passes},
		"stalemate watch experiment.yaml --addr redis1:6379,redis2:6379":                                           {guideCluster("redis", "redis%d:6379"), "--time 3s", passes},
		"stalemate watch kafka --addr broker1:9092 --notify 'curl -fsS --json @- https://hooks.example.com/kafka'": {brokers, "--time 3s", passes},

		"stalemate run etcd --faults kill-majority,isolate-leader": {says: anyVerdict},
		"stalemate run etcd --schedule schedule.txt":               {guideSchedule, "", `took effect: .*kill-leader`},
		"stalemate logs store/latest --from 1s --to 5s":            {after("stalemate run etcd --faults kill-leader --fault-for 1s --time 6s"), "", `elected leader`},

		"stalemate hunt zookeeper --time 10m":                                   {more: shortHunt + " --faults kill-node", says: anyVerdict}, // two trials may miss an old leader
		"stalemate hunt etcd --server-version 3.5.8 --set unsafe-no-fsync=true": {more: "--stop-on-violation --shrink-for 0 --repeat 0", says: fails},
		"stalemate hunt experiment.yaml --report junit=junit.xml":               {after("stalemate init python"), shortHunt, anyVerdict},
		"stalemate hunt etcd --shard 0/2":                                       {more: shortHunt, says: anyVerdict},
		"stalemate hunt etcd --shard 1/2":                                       {more: shortHunt, says: anyVerdict},
		"stalemate hunt merge hunts/etcd-0-of-2 hunts/etcd-1-of-2 --out hunts/merged": {
			after("for n in 0 1; do stalemate hunt etcd --shard $n/2 --size 1 --faults kill --time 1s || test $? = 1; done"), "", `in 2 trials`,
		},
	}
	podScenes = map[string]guideScene{
		"stalemate doctor --pods statefulset/zk":                                          {zooKeeperPods, "", `ok +helper image`},
		"stalemate run zookeeper --pods statefulset/zk --faults isolate-leader --dry-run": {zooKeeperPods, "", `isolate-leader: partitions`},
		"stalemate run zookeeper --pods statefulset/zk --faults isolate-leader":           {zooKeeperPods, "--yes", anyVerdict},
	}
	hostScenes = map[string]guideScene{
		"stalemate doctor --ssh zk1,zk2,zk3":                                {zooKeeperHosts, "", `ok +h3`},
		"stalemate run zookeeper --ssh zk1,zk2,zk3 --faults isolate-leader": {zooKeeperHosts, "--yes", `FAIL: the deposed leader h\d served stale reads`},
	}
	containerScenes = map[string]guideScene{
		"stalemate run zookeeper --compose docker-compose.yml --faults isolate-leader": {composed("../../examples/zookeeper/docker-compose.yml"), "", anyVerdict},
		"stalemate run kafka --compose docker-compose.yml":                             {composed("testdata/guides/kafka-compose.yml"), "", anyVerdict},
		"stalemate run kafka --compose docker-compose.yml --trouble reordered-push":    {composed("testdata/guides/kafka-compose.yml"), "", `took effect: reorder-updates`},
		"stalemate run etcd --containers e1,e2,e3 --faults pause-leader --yes":         {etcdContainers, "--time 10s", anyVerdict},
		"stalemate run zookeeper --on docker --faults kill,pause,isolate-leader":       {says: anyVerdict},
	}
)

var (
	shellBlock    = regexp.MustCompile("(?ms)^```sh\n(.*?)^```")
	commandOfOurs = regexp.MustCompile(`(?m)^(stalemate .*?)(?: +# .*)?$`)
)

func TestEachCommandOfTheGuidesHasAScene(t *testing.T) {
	t.Parallel()
	var shown, staged []string
	for _, guide := range guides {
		text, err := os.ReadFile("../../docs/" + guide + ".md")
		if err != nil {
			t.Fatal(err)
		}
		for _, block := range shellBlock.FindAllStringSubmatch(string(text), -1) {
			for _, command := range commandOfOurs.FindAllStringSubmatch(block[1], -1) {
				shown = append(shown, command[1])
			}
		}
	}
	for _, scenes := range []map[string]guideScene{fileScenes, serverScenes, podScenes, hostScenes, containerScenes} {
		staged = slices.AppendSeq(staged, maps.Keys(scenes))
	}
	for _, command := range shown {
		if !slices.Contains(staged, command) {
			t.Errorf("%s: this file has no scene for it", command)
		}
	}
}

func TestGuidesOnFiles(t *testing.T) {
	needs.Declare(t, needs.Slow)
	playScenes(t, fileScenes)
}

func TestGuidesOnServers(t *testing.T) {
	needs.Declare(t, needs.Kafka)
	playScenes(t, serverScenes)
}

func TestGuidesOnDocker(t *testing.T) {
	needs.Declare(t, needs.Docker, needs.Long)
	dockertest.Need(t)
	playScenes(t, containerScenes)
}

func TestGuidesOnKubernetes(t *testing.T) {
	needs.Declare(t, needs.Kubernetes)
	playScenes(t, podScenes)
}

func TestGuidesOnHosts(t *testing.T) {
	needs.Declare(t, needs.Hosts)
	playScenes(t, hostScenes)
}

func zooKeeperHosts(t *testing.T, _ string) []string {
	hosttest.Install(t, "zookeeper")
	return []string{"zk1,zk2,zk3", hosttest.List}
}

// zooKeeperPods starts the StatefulSet of the examples, which ends with its cluster.
func zooKeeperPods(t *testing.T, _ string) []string {
	if said, code := typed(t, "../../examples/kubernetes", "kubectl apply -f zookeeper.yaml && kubectl rollout status statefulset/zk --timeout 2m"); code != 0 {
		t.Fatal(said)
	}
	return nil
}

func playScenes(t *testing.T, scenes map[string]guideScene) {
	for _, command := range slices.Sorted(maps.Keys(scenes)) {
		t.Run(strings.TrimPrefix(command, "stalemate "), func(t *testing.T) {
			scene, dir := scenes[command], runtest.Store(t)
			if scene.set != nil {
				command = strings.NewReplacer(scene.set(t, dir)...).Replace(command)
			}
			if said, code := typed(t, dir, command+" "+scene.more); code > exitViolated || !regexp.MustCompile(scene.says).MatchString(said) {
				t.Errorf("exit code %d, want %s in:\n%s", code, scene.says, said)
			}
		})
	}
}

// typed runs a line in a shell that finds the built program.
func typed(t *testing.T, dir, line string) (said string, code int) {
	t.Helper()
	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip("the commands in documents are for a shell: ", err)
	}
	c := exec.CommandContext(t.Context(), "sh", "-c", line)
	c.Dir, c.Env = dir, append(os.Environ(), "PATH="+filepath.Dir(program(t).Path)+string(os.PathListSeparator)+os.Getenv("PATH"))
	out, errs, code := outcome(t, c)
	return out + errs, code
}

// guideSchedule saves the schedule that the guide on faults shows.
func guideSchedule(t *testing.T, dir string) []string {
	_, rest, _ := strings.Cut(fileIn(t, root, "docs/reference/faults.md"), "```text\n")
	schedule, _, _ := strings.Cut(rest, "```")
	write(t, dir, "schedule.txt", schedule)
	return nil
}

// guideFiles provides the files of a folder in testdata/guides.
func guideFiles(folder string) func(*testing.T, string) []string {
	return func(t *testing.T, dir string) []string {
		if err := os.CopyFS(dir, os.DirFS("testdata/guides/"+folder)); err != nil {
			t.Fatal(err)
		}
		return nil
	}
}

// after runs an earlier step of the guide.
func after(line string) func(*testing.T, string) []string {
	return func(t *testing.T, dir string) []string {
		if said, code := typed(t, dir, line); code != 0 {
			t.Fatalf("%s: exit code %d: %s", line, code, said)
		}
		return nil
	}
}

// guideCluster starts a cluster, whose nodes the guide names by a format with their number.
func guideCluster(system, format string) func(*testing.T, string) []string {
	return func(t *testing.T, dir string) (pairs []string) {
		write(t, dir, "experiment.yaml", "processes: {r1: redis-server, r2: redis-server}\nwrites: r1\nclient: redis\nreads: {get: ordered-lag}\n")
		_, addresses := launch(t, system)
		for i, address := range addresses {
			pairs = append(pairs, fmt.Sprintf(format, i+1), address)
		}
		return pairs
	}
}

func realBrokers(t *testing.T, dir string) []string {
	write(t, dir, "client.properties", "security.protocol=PLAINTEXT\n")
	cluster, _ := launch(t, "kafka-kraft")
	return []string{"broker1:9093", cluster.(systems.Hosts).ClientAddr("b1")}
}

// brokers starts the toy that speaks Kafka's protocol. An alarm would be sent to this machine.
func brokers(t *testing.T, _ string) []string {
	return []string{"broker1:9092", launchKraft(t).ClientAddr("b1"), "https://hooks.example.com", "http://" + freeAddress(t)}
}

// killedWatch leaves the key of a watch in NATS.
func killedWatch(t *testing.T, dir string) []string {
	_, addresses := launch(t, "nats")
	after("stalemate watch nats --addr "+addresses[0]+" >said 2>&1 & until grep -q 'every path' said; do kill -0 $! || exit; sleep 0.1; done; kill -9 $!")(t, dir)
	said, err := os.ReadFile(filepath.Join(dir, "said"))
	if err != nil {
		t.Fatal(err)
	}
	return []string{"nats1:4222", addresses[0], "canarydno2peiv1xxe", string(regexp.MustCompile(`canary\w+`).Find(said))}
}

// composed provides a Compose file.
func composed(file string) func(*testing.T, string) []string {
	return func(t *testing.T, dir string) []string {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		write(t, dir, "docker-compose.yml", string(bytes.ReplaceAll(text, []byte("zookeeper:3.9"), []byte("stalemate-zookeeper"))))
		return nil
	}
}

func etcdContainers(t *testing.T, _ string) []string {
	_, compose := members(t)
	compose("up", "--detach")
	return []string{"e1,e2,e3", strings.Join(strings.Fields(compose("ps", "--quiet", "e1", "e2", "e3")), ",")}
}
