package main

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/cmd/internal/runcmd"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/machine/inflight"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems/zookeeper"
	"github.com/stalemate-io/stalemate/internal/testing/browsertest"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/owntest"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// runAsCommand makes the test binary be stalemate, for tests that need a process
// to interrupt.
const runAsCommand = "STALEMATE_TEST_COMMAND"

func TestMain(m *testing.M) {
	// A toy starts its nodes by calling the program that it runs in.
	nodeOfToy := slices.Contains(os.Args, "--config") && os.Args[1] == "lab"
	if nodeOfToy || os.Getenv(runAsCommand) != "" {
		main()
	}
	owntest.Main()
	// Thousands of small commands run in this process. On its small heap, collecting their garbage would take half
	// of the time. Unlike GOGC, this untouched memory does not affect the programs that tests start.
	ballast := make([]byte, 48<<20)
	state, err := os.MkdirTemp("", "stalemate-state")
	if err == nil {
		err = os.Setenv(inflight.FolderVariable, state)
	}
	if err != nil {
		log.Fatal(err)
	}
	code := m.Run()
	_ = os.RemoveAll(state)
	runtime.KeepAlive(ballast)
	browsertest.Stop()
	if builtIn != "" {
		_ = os.RemoveAll(builtIn)
	}
	os.Exit(code)
}

func needZooKeeper(t *testing.T) {
	t.Helper()
	needs.Declare(t, needs.ZooKeeper)
	if _, err := zookeeper.Find(t.Context(), "", ""); err != nil {
		t.Skip("no ZooKeeper to run against: ", err)
	}
}

// command is a running stalemate.
type command struct {
	*exec.Cmd
	store  string
	lines  *bufio.Scanner
	output bytes.Buffer
}

func start(t *testing.T, args ...string) *command {
	t.Helper()
	c := &command{store: runtest.Store(t)}
	c.Cmd = exec.Command(os.Args[0], append(append([]string{"run", "zookeeper"}, args...), "--store", c.store)...)
	c.Env = append(os.Environ(), runAsCommand+"=1")
	c.Stdout = &c.output
	stderr, err := c.StderrPipe()
	if err != nil {
		t.Fatal(err)
	}
	c.lines = bufio.NewScanner(stderr)
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Process.Kill() })
	return c
}

// await reads what the command says until a line holds text.
func (c *command) await(t *testing.T, text string) {
	t.Helper()
	var said []string
	for c.lines.Scan() {
		said = append(said, c.lines.Text())
		if strings.Contains(c.lines.Text(), text) {
			return
		}
	}
	t.Fatalf("ended without saying %q but\n%s", text, strings.Join(said, "\n"))
}

// end reads the rest and waits; it fails the test if that takes long.
func (c *command) end(t *testing.T, within time.Duration) {
	t.Helper()
	limit := time.AfterFunc(within, func() { _ = c.Process.Kill() })
	begin := time.Now()
	var said strings.Builder
	for c.lines.Scan() {
		said.WriteString(c.lines.Text() + "\n")
	}
	_ = c.Wait()
	if !limit.Stop() {
		t.Errorf("did not end within %v; it said\n%s", within, said.String())
	}
	t.Logf("ended %v after the interrupt, exit code %d", time.Since(begin).Round(time.Millisecond), c.ProcessState.ExitCode())
}

// history reads what the command has recorded.
func (c *command) history(t *testing.T) *histories.History {
	t.Helper()
	run, err := runs.Open(filepath.Join(c.store, "latest"))
	if err != nil {
		t.Fatal(err)
	}
	h, err := run.History()
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// servers lists the processes whose command line names the command's store.
func (c *command) servers(t *testing.T) []string {
	t.Helper()
	if _, err := os.Stat("/proc/self/cmdline"); err != nil {
		t.Skip("no /proc to look for servers in")
	}
	files, err := filepath.Glob("/proc/[0-9]*/cmdline")
	if err != nil {
		t.Fatal(err)
	}
	var found []string
	for _, f := range files {
		line, err := os.ReadFile(f)
		if err != nil {
			continue // ended meanwhile
		}
		text := string(bytes.ReplaceAll(line, []byte{0}, []byte{' '}))
		if strings.Contains(text, c.store) && strings.Contains(text, "java") {
			found = append(found, text)
		}
	}
	return found
}

func TestAnInterruptLeavesNoServerBehind(t *testing.T) {
	needs.Declare(t, needs.Long)
	needZooKeeper(t)
	tests := []struct {
		moment, line string
		interrupts   int
		recorded     bool
	}{
		{"while the servers start", "starting", 1, false},
		{"while clients are opened", "connecting clients", 1, false},
		{"while the leader is paused", "is paused", 1, true},
		{"twice", "is paused", 2, false},
	}
	for _, test := range tests {
		t.Run(test.moment, func(t *testing.T) {
			if !test.recorded {
				needs.Declare(t, needs.Long)
			}
			c := start(t, "--tick-time=500ms", "--time=63s", "--faults=pause-leader", "--fault-for=60s", "--fault-every=63s", "--seed=4")
			c.await(t, test.line)
			for i := range test.interrupts {
				if err := c.Process.Signal(os.Interrupt); err != nil {
					t.Fatal(err)
				}
				if i == 0 {
					c.await(t, "interrupted: ")
				}
			}
			c.end(t, 20*time.Second)
			if code := c.ProcessState.ExitCode(); !test.recorded && code != exitFailed {
				t.Errorf("exit code %d, want %d", code, exitFailed)
			}
			if left := c.servers(t); len(left) > 0 {
				t.Errorf("left behind:\n%s", strings.Join(left, "\n"))
			}
			if !test.recorded {
				return
			}
			run, err := runs.Open(filepath.Join(c.store, "latest"))
			if err != nil {
				t.Fatal(err)
			}
			if run.Info.Outcome != runs.Interrupted {
				t.Errorf("run.json says %q", run.Info.Outcome)
			}
			h, err := run.History()
			if err != nil {
				t.Fatal(err)
			}
			if !h.Whole {
				t.Error("the history has no closing line")
			}
			var last string
			for _, f := range h.Faults {
				last = f.F
			}
			if last != "stop-pause-leader" {
				t.Errorf("the last fault event is %q: was the pause undone?", last)
			}
		})
	}
}

func TestAKilledRunLeavesNoServerAndAHistoryUpToItsLastLine(t *testing.T) {
	needs.Declare(t, needs.Long)
	t.Parallel()
	needZooKeeper(t)
	c := start(t, "--tick-time=500ms", "--time=60s")
	c.await(t, "ops/s")
	if err := c.Process.Signal(syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	c.end(t, 10*time.Second)
	for deadline := time.Now().Add(10 * time.Second); len(c.servers(t)) > 0; {
		if time.Now().After(deadline) {
			t.Fatalf("left behind:\n%s", strings.Join(c.servers(t), "\n"))
		}
		time.Sleep(20 * time.Millisecond) // there is nothing to wait on: they are nobody's children now
	}
	h := c.history(t)
	if h.Whole || len(h.Notes) == 0 || len(h.Operations) < 100 {
		t.Errorf("whole %v, %d operations, warnings %q", h.Whole, len(h.Operations), h.Notes)
	}
}

func TestARunThroughAllPathsKeepsThePromisesOfWriteAndCheck(t *testing.T) {
	needZooKeeper(t)
	store := runtest.Store(t)
	c := runcmd.NewRun(experiment.Systems())
	c.SilenceUsage, c.SilenceErrors = true, true
	// The run is undecided unless some old leader still answers after its successor's first write. One failover may miss that.
	c.SetArgs([]string{"zookeeper", "--store", store, "--tick-time=500ms", "--faults=pause-leader",
		"--time=15s", "--fault-every=5s", "--keys=2", "--seed=5"})
	c.SetOut(io.Discard)
	c.SetErr(io.Discard)
	err := c.ExecuteContext(t.Context())
	run, opened := runs.Open(filepath.Join(store, "latest"))
	if opened != nil {
		t.Fatal(opened)
	}
	v, failed := checkRun(t.Context(), run, checker.Options{})
	if failed != nil {
		t.Fatal(failed, err)
	}
	if code := exitCodeOf(err); (code == exitViolated) != (v.Answer() == verdicts.Violated) || code > exitViolated {
		t.Errorf("exit code %d (%v) for a verdict that says %s", code, err, v.Answer())
	}
	if run.Info.Outcome != runs.Finished || run.Info.Ended.IsZero() || run.Info.Seed != 5 || run.Info.Versions["zookeeper"] == "" {
		t.Errorf("run.json: %+v", run.Info)
	}
	for _, path := range zookeeper.Paths() {
		p := v.Paths[path.Name]
		switch {
		case p == nil || p.Reads == 0:
			t.Errorf("nothing was read by %s", path.Name)
		case p.Class == verdicts.ClassDivergent && path.Name != zookeeper.PathWatch: // two registers, two watches
			t.Errorf("%s is divergent: %+v", path.Name, p.Anomalies)
		case path.Name == zookeeper.PathWrite || path.Name == zookeeper.PathCheck:
			if p.StaleReads != 0 || p.Kept != verdicts.Holds {
				t.Errorf("%s: %d of %d reads stale, promise %s", path.Name, p.StaleReads, p.Reads, p.Kept)
			}
		}
		if p != nil {
			t.Logf("%-5s %v, %d of %d stale, worst %.0f ms", path.Name, p.Class, p.StaleReads, p.Reads, p.StalenessMS.Max)
		}
	}
	for _, node := range []string{"zk1", "zk2", "zk3"} {
		if log, err := os.ReadFile(run.Path(filepath.Join("nodes", node, "server.log"))); err != nil || len(log) == 0 {
			t.Errorf("log of %s: %d bytes, %v", node, len(log), err)
		}
	}
}

// exitCodeOf returns the code without printing the error.
func exitCodeOf(err error) int {
	if err == nil {
		return exitHolds
	}
	if e, ok := errors.AsType[*cli.ExitError](err); ok {
		return e.Code
	}
	return exitUsage
}

func TestSettingsThatAreRefusedBeforeAnythingStarts(t *testing.T) {
	t.Parallel()
	tests := []struct {
		rule string
		args []string
		want string
	}{
		{"a place that is none", []string{"--on=moon"}, "expected local, docker or connect"},
		{"connect needs addresses", []string{"--on=connect"}, "--addr"},
		{"addresses need connect", []string{"--addr=a:1"}, "--on connect"},
		{"an address has a port", []string{"--on=connect", "--addr=a"}, "host:port"},
		{"nobody else's ensemble is broken", []string{"--on=connect", "--addr=a:1", "--faults=halves"}, "--faults works only with --on local or --on docker"},
		{"an unknown read path", []string{"--read=quorum"}, `"quorum"`},
		{"an unknown fault", []string{"--faults=flood"}, `"flood"`},
		{"a fault that the place cannot have", []string{"--on=docker", "--faults=clock-ahead-node"}, "--faults clock-ahead-node --on docker: the clock of a server in a container cannot be changed"},
		{"a fault that ZooKeeper cannot have", []string{"--faults=lose-store"}, "--faults lose-store-leader --on local: the nodes depend on no other servers"},
		{"a fault that needs more servers", []string{"--size=1", "--faults=halves"}, "needs at least 2 nodes"},
		{"no room for a fault", []string{"--faults=halves", "--time=3s"}, "too short"},
		{"faults without healthy time", []string{"--faults=halves", "--fault-for=9s", "--fault-every=9s"}, "no time to recover"},
		{"no time", []string{"--time=0s"}, "--time"},
		{"no rate", []string{"--rate=0"}, "rate"},
		{"no keys", []string{"--keys=0"}, "keys"},
	}
	for _, test := range tests {
		t.Run(test.rule, func(t *testing.T) {
			store := filepath.Join(runtest.Store(t), "store")
			out, code := stalemate(t, "", append([]string{"run", "zookeeper", "--store", store}, test.args...)...)
			if code != exitUsage || !strings.Contains(out, test.want) {
				t.Errorf("exit code %d: %s", code, out)
			}
			if _, err := os.Stat(store); err == nil {
				t.Error("a run was begun all the same")
			}
		})
	}
}

func TestZooKeeperIsSequentialWhileSessionsMove(t *testing.T) {
	needs.Declare(t, needs.Long)
	needZooKeeper(t)
	c := start(t, "--require", "sequential", "--read", "get", "--clients", "3", "--faults", "kill-leader", "--time", "15s")
	c.end(t, 2*time.Minute)
	if code := c.ProcessState.ExitCode(); code != exitHolds {
		t.Fatalf("exit code %d:\n%s", code, &c.output)
	}
	h := c.history(t)
	servers := map[int32]int16{} // by client
	hasMoved := slices.ContainsFunc(h.Operations, func(op histories.Operation) bool {
		before, ok := servers[op.Process]
		if op.Outcome == histories.Happened {
			servers[op.Process] = op.Node
		}
		return ok && servers[op.Process] != before
	})
	if !hasMoved {
		t.Error("no session was answered by two servers")
	}
}
