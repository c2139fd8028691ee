package main

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/owntest"
	"github.com/stalemate-io/stalemate/internal/testing/patience"
)

// storeFile is an experiment on a primary with two followers.
const storeFile = `name: store
processes:
  n1: ` + owntest.Program + ` node ${port} ${n2.port} ${n3.port}
  n2: ` + owntest.Program + ` node ${port}
  n3: ` + owntest.Program + ` node ${port}
writes: n1
leader: echo n1
client: ` + owntest.Program + ` client well ${address}
reads: {get: ordered-lag}
faults: [isolate-leader, pause-node]
fault-for: 1s
time: 12s
`

func TestAFileIsRunAndJudged(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	for i, test := range []struct {
		rule         string
		old, changed string
		flags        []string
		code         int
		says         string
	}{
		{"followers lag", "", "", []string{"--rate=200", "--faults=isolate-node,pause-node"}, exitHolds, "ordered-lag held ordered lag"},
		{"writes overtake each other", "n1: ", "n1: BUG=reorder ", []string{"--faults=none", "--time=1m", "--stop-on-violation", "--settle=3s"}, exitViolated, "verdict divergent"},
		{"a client that ends is started again", "client well", "client crashing", []string{"--faults=none", "--rate=300", "--time=3s", "--verbose"}, exitHolds, "of unknown outcome"},
		{"no client program is needed for HTTP", "client: " + owntest.Program + " client well ${address}",
			"client: {read: 'GET /${key}', write: 'PUT /${key}', version: header Version}", []string{"--faults=none", "--rate=200", "--time=2s"}, exitHolds, "ordered-lag held"},
		{"other text on the client's output is left alone", "client well", "client noisy", []string{"--faults=none", "--rate=200", "--time=2s"}, exitHolds, "ordered-lag held"},
	} {
		t.Run(test.rule, func(t *testing.T) {
			if i >= 2 { // after one pass and one violation
				needs.Declare(t, needs.Long)
			}
			t.Parallel()
			c := program(t, append([]string{"run", "store.yaml", "--seed=1", "--rate=1000"}, test.flags...)...)
			write(t, c.Dir, "store.yaml", strings.Replace(storeFile, test.old, test.changed, 1))
			out, said, code := outcome(t, c)
			if code != test.code || !strings.Contains(strings.Join(strings.Fields(out), " "), test.says) {
				t.Errorf("exit code %d\n%s\n%s", code, out, said)
			}
			run, err := runs.Open(filepath.Join(c.Dir, "store", "latest"))
			if err != nil {
				t.Fatal(err)
			}
			kept, err := os.ReadFile(run.Path(filepath.Join("nodes", "store.yaml")))
			if err != nil || !strings.Contains(string(kept), "get: ordered-lag") || strings.Contains(string(kept), owntest.Program) {
				t.Errorf("the run keeps the file %q, %v", kept, err)
			}
			if _, _, code := outcome(t, program(t, "check", run.Dir)); code != test.code {
				t.Errorf("judged again the exit code is %d", code)
			}
		})
	}
}

func TestAFileWithoutItsEndingIsSuggested(t *testing.T) {
	t.Parallel()
	c := program(t, "run", "store")
	write(t, c.Dir, "store.yaml", storeFile)
	if _, said, code := outcome(t, c); code != exitUsage || !strings.Contains(said, "did you mean the file store.yaml?") {
		t.Errorf("exit code %d: %s", code, said)
	}
}

// objectsFile has a client of a single server that holds sets, counters and queues, written
// in a few lines so that it can have bugs: it is one process for all clients.
const objectsFile = `name: objects
processes:
  n1: ` + owntest.Program + ` objects ${port}
client: ` + owntest.Program + ` objects-client ${address}
reads: {get: linearizable}
rate: 300
time: 3s
`

// Every workload is judged, with each bug that only it can find and without.
func TestEveryWorkloadFindsItsBug(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	for _, workload := range []string{"register", "cas", "set", "counter", "queue", "list-append", "log"} {
		bugs, promise := map[string]string{"": "", workload: ""}, "linearizable"
		if workload == "log" {
			bugs = map[string]string{"": "", "loses": "lost-write", "repeats": "duplicate", "reorders": "nonmonotonic-send"}
			promise = "exactly-once"
		}
		for bug, kind := range bugs {
			t.Run(workload+" with the bug "+bug, func(t *testing.T) {
				if workload != "cas" && bug != "list-append" && bug != "loses" {
					needs.Declare(t, needs.Long)
				}
				t.Parallel()
				c := program(t, "run", "objects.yaml", "--seed=1", "--workload", workload)
				c.Env = append(os.Environ(), "BUG="+bug, "WORKLOAD="+workload)
				write(t, c.Dir, "objects.yaml", strings.Replace(objectsFile, "linearizable", promise, 1))
				out, said, code := outcome(t, c)
				want := exitHolds
				if bug != "" {
					want = exitViolated
				}
				if code != want || !strings.Contains(out, kind) {
					t.Errorf("exit code %d, want %d and %s\n%s\n%s", code, want, kind, out, said)
				}
			})
		}
	}
}

func TestARunChecksTheLevelThatIsRequired(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	for _, test := range []struct {
		workload, bug, level string
		want                 int
	}{
		{"register", "", "sequential", exitHolds},
		{"queue", "queue", "at-least-once", exitHolds}, // it delivers some elements twice
		{"queue", "queue", "at-most-once", exitViolated},
		{"counter", "", "causal", exitUsage},
	} {
		t.Run(test.level, func(t *testing.T) {
			t.Parallel()
			c := program(t, "run", "objects.yaml", "--seed=1", "--workload", test.workload, "--require", test.level)
			c.Env = append(os.Environ(), "BUG="+test.bug, "WORKLOAD="+test.workload)
			write(t, c.Dir, "objects.yaml", objectsFile)
			out, said, code := outcome(t, c)
			if code != test.want || (code != exitHolds && !strings.Contains(out+said, test.level)) {
				t.Errorf("exit code %d, want %d\n%s\n%s", code, test.want, out, said)
			}
		})
	}
}

func write(t *testing.T, dir, name, text string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o666); err != nil {
		t.Fatal(err)
	}
}

// TestNothingOutlivesAKilledRunOfAFile has nodes and clients below shells, which outlive
// them unless somebody sees to it.
func TestNothingOutlivesAKilledRunOfAFile(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	c := program(t, "run", "store.yaml", "--time=60s", "--fault-for=50s", "--faults=pause-node")
	write(t, c.Dir, "store.yaml", strings.ReplaceAll(storeFile, owntest.Program, "true; "+owntest.Program))
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	history := filepath.Join(c.Dir, "store", "store")
	patience.Until(t, "a node to be paused", func() bool {
		found, _ := filepath.Glob(filepath.Join(history, "*", runs.HistoryFile))
		if len(found) == 0 {
			return false
		}
		text, _ := os.ReadFile(found[0])
		return strings.Contains(string(text), "start-pause-node")
	})
	if n := len(below(t, c.Dir)); n < 6 {
		t.Fatalf("%d processes run in the folder of the file", n)
	}
	if err := c.Process.Signal(syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	_ = c.Wait()
	// Each watchdog reads all of /proc several times, which takes long on a busy machine. Looking less often leaves it the CPU.
	for deadline := time.Now().Add(2 * time.Minute); len(below(t, c.Dir)) > 0; time.Sleep(200 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("left behind: %q", below(t, c.Dir))
		}
	}
}

// below lists the processes that work in a folder.
func below(t *testing.T, dir string) (found []string) {
	t.Helper()
	links, err := filepath.Glob("/proc/[0-9]*/cwd")
	if err != nil || len(links) == 0 {
		t.Skip("no /proc to look for processes in")
	}
	dir, err = filepath.EvalSymlinks(dir) // /proc has resolved paths
	if err != nil {
		t.Fatal(err)
	}
	for _, link := range links {
		if cwd, err := os.Readlink(link); err == nil && cwd == dir {
			text, _ := os.ReadFile(filepath.Join(filepath.Dir(link), "cmdline"))
			found = append(found, filepath.Dir(link)+" "+strings.ReplaceAll(string(text), "\x00", " "))
		}
	}
	return found
}
