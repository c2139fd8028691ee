package inprocess_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate"
	"github.com/stalemate-io/stalemate/experiment/inprocess"
	"github.com/stalemate-io/stalemate/internal/machine/testreports"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// serverWith returns one node that runs testdata/server, which is a module of its own.
func serverWith(keep, habit string) inprocess.Cluster[string] {
	return inprocess.Cluster[string]{
		Nodes: []string{"n1"},
		Programs: []inprocess.Program{{
			Main: "testdata/server",
			Args: func(*inprocess.Node) []string { return []string{"-keep", keep, "-habit", habit} },
			Env:  func(*inprocess.Node) []string { return []string{"ADDRESS=:80", "PIDS=" + os.Getenv("PIDS")} },
		}},
		Do: func(ctx context.Context, node string, op inprocess.Op) (string, error) {
			query := url.Values{"key": {op.Key}, "value": {op.Value}}
			response, err := http.DefaultClient.Do(must(http.NewRequestWithContext(ctx, http.MethodPost, "http://"+node+"?"+query.Encode(), nil)))
			if err != nil {
				return "", err
			}
			defer response.Body.Close()
			body, err := io.ReadAll(response.Body)
			return strings.TrimSpace(string(body)), err
		},
		Settings: map[string]string{"rate": "5", "time": "20s", "keys": "5"},
	}
}

func withC(t *testing.T, c inprocess.Cluster[string]) inprocess.Cluster[string] {
	if _, err := exec.LookPath("gcc"); err != nil {
		t.Skip("it needs gcc")
	}
	c.Programs[0].BuildEnv = []string{"CGO_ENABLED=1"}
	c.Programs[0].BuildFlags = []string{"-tags=netgo"}
	return c
}

func expectExactFinding(t *testing.T, c inprocess.Cluster[string], faults string, texts ...string) {
	t.Helper()
	keepReportsAside(t)
	c.Faults = faults
	o := c.Search(t, time.Minute)
	if len(o.Findings) == 0 || !o.Findings[0].Exact {
		t.Fatalf("expected a finding that repeats exactly, found %+v", o)
	}
	t.Log(o.Findings[0].Text)
	for _, text := range texts {
		if !strings.Contains(o.Findings[0].Text, text) {
			t.Errorf("expected %q", text)
		}
	}
}

func logOfPass(t *testing.T, c inprocess.Cluster[string], faults string) string {
	t.Helper()
	r := c.Run(t, faults)
	stalemate.Require(t, r, nil)
	return fileOfRun(r.Dir, "servers.tsv")
}

func TestTheBugsOfAProgramAreFoundAndRepeat(t *testing.T) {
	needs.Declare(t, needs.Slow)
	for _, bug := range []struct {
		keep, habit, faults string
		want                []string
	}{
		{"variable", "", "kill-node", []string{"acknowledged writes are lost"}},
		{"unsynced", "", "power-loss-node", []string{"acknowledged writes are lost"}},
		{"file", "exit", "kill-node", []string{"last words", "exit status 7"}},
		{"file", "panic", "kill-node", []string{"nil pointer dereference", "habits.go:"}},
		{"file", "fatal", "terminate-node", []string{"fatal error: sync: unlock of unlocked mutex"}},
		{"file", "deadlock", "kill-node", []string{"The holder has locked it at", "main.sendWithLock"}},
	} {
		t.Run(bug.keep+" "+bug.habit, func(t *testing.T) { expectExactFinding(t, serverWith(bug.keep, bug.habit), bug.faults, bug.want...) })
	}
}

func TestACorrectProgramSurvivesAllFaults(t *testing.T) {
	needs.Declare(t, needs.Slow)
	c := serverWith("file", "stop the only timer")
	c.Settings["time"] = "2m"
	expectLogged(t, c, "kill-node,terminate-node,pause-node,power-loss-node,fill-disk-node,fail-disk-node,stall-disk-node",
		"no space left on device", "input/output error")
}

func TestEachStartOfAProgramHasItsOwnVariables(t *testing.T) {
	needs.Declare(t, needs.Slow)
	c := serverWith("file", "introduce")
	c.Controllers = []string{"c1"}
	setSchedule(t, c, "5s", "at 1s for 1s kill-node n1")
	logged := logOfPass(t, c, "")
	var nodes []string
	numbers := map[string]bool{}
	for _, line := range regexp.MustCompile(`(\w+) is in \S+/(\w+) after 1 call, and drew (\d+)`).FindAllStringSubmatch(logged, -1) {
		nodes = append(nodes, line[1]+"/"+line[2])
		numbers[line[3]] = true
	}
	slices.Sort(nodes)
	if fmt.Sprint(nodes) != "[c1/c1 n1/n1 n1/n1]" || len(numbers) != 3 || strings.Count(logged, "the runtime prints module server") != 3 {
		t.Error(logged)
	}
}

func TestOtherGoroutinesMayOrMayNotOvertakeASystemCall(t *testing.T) {
	needs.Declare(t, needs.Slow)
	expectLogged(t, serverWith("file", "race"), "", "caller before other", "other before caller")
}

func TestAGracefulRestartSendsSIGTERM(t *testing.T) {
	needs.Declare(t, needs.Slow)
	stalemate.Require(t, serverWith("variable", "save at the end").Run(t, "terminate-node"), nil)
	stubborn := serverWith("file", "ignore signals")
	setSchedule(t, stubborn, "1m", "at 1s for 1s terminate-node n1")
	expectLogged(t, stubborn, "", "still runs 30s after SIGTERM")
}

func TestASupervisorRestartsAProgram(t *testing.T) {
	needs.Declare(t, needs.Slow)
	c := serverWith("file", "quit")
	c.Programs[0].RestartAfter = time.Second
	if logged := logOfPass(t, c, ""); strings.Count(logged, "the lease is lost") != 2 {
		t.Error(logged)
	}
}

func TestANodeThatKeepsExitingIsReportedWithItsLastLine(t *testing.T) {
	needs.Declare(t, needs.Slow)
	c := serverWith("file", "exit")
	c.Programs[0].RestartAfter = time.Second
	setSchedule(t, c, "10s", "at 2s for 1s kill-node n1")
	c.Settings["settle"] = "1s"
	if r := c.Run(t, ""); !regexp.MustCompile(`n1 has exited \d+ times by itself, last with status 7: last words`).MatchString(r.String()) {
		t.Error(r)
	}
}

func TestTheInputOfAProgramStaysOpenUnlessItNeedsTheEnd(t *testing.T) {
	needs.Declare(t, needs.Slow)
	for _, habit := range []string{"console", "read all input first"} {
		stalemate.Require(t, serverWith("file", habit).Run(t, "kill-node"), nil)
	}
}

func TestAPowerLossSparesWhatArgsHasWritten(t *testing.T) {
	needs.Declare(t, needs.Slow)
	c := serverWith("file", "")
	c.Programs[0].Args = func(n *inprocess.Node) []string {
		before, _ := os.ReadFile("conf/starts") // the first start has none
		n.Log.Printf("found %q", before)
		must(0, os.MkdirAll("conf", 0o700))
		must(0, os.WriteFile("conf/starts", append(before, 'x'), 0o600))
		return nil
	}
	c.Settings["first-start"] = "folder-power-loss n1 1"
	setSchedule(t, c, "6s", "at 1s for 1s kill-node n1\nat 3s for 1s power-loss-node n1")
	expectLogged(t, c, "", `found "xxx"`)
}

func TestTheTimersOfAProgramFollowItsClock(t *testing.T) {
	needs.Declare(t, needs.Slow)
	for fault, want := range map[string]int{"clock-fast-node 2x": 30, "clock-slow-node 2x": 15, "pause-node n1": 11} {
		t.Run(fault, func(t *testing.T) {
			c := serverWith("file", "tick")
			setSchedule(t, c, "19.3s", "at 2.3s for 10s "+fault) // settling takes another second
			if logged := logOfPass(t, c, ""); strings.Count(logged, "tick") != want {
				t.Errorf("expected %d ticks in\n%s", want, logged)
			}
		})
	}
}

// The program runs on a controller here, and the node that serves clients has none.
func TestBothKindsOfNodesShareACluster(t *testing.T) {
	needs.Declare(t, needs.Slow)
	c := serverWith("file", "")
	c.Controllers = []string{"store"}
	c.Programs[0].Nodes = c.Controllers
	tries := 0
	c.Start = func(_ context.Context, n *inprocess.Node) (string, error) {
		if n.Name == "store" {
			tries++
			n.Log.Print("try ", tries)
			return "", net.ErrClosed
		}
		return "store", nil
	}
	r := c.Run(t, "isolate-node")
	stalemate.Require(t, r, nil)
	if !strings.Contains(fileOfRun(r.Dir, "messages.txt"), "answer to POST") || !strings.Contains(fileOfRun(r.Dir, "servers.tsv"), "try 3") {
		t.Error("expected messages between the nodes, and further tries of Start")
	}
}

func TestAProgramPrintsTheSameAsOnLinux(t *testing.T) {
	needs.Declare(t, needs.Slow)
	r := serverWith("file", "use the machine").Run(t, "")
	dir := t.TempDir()
	must(exec.CommandContext(t.Context(), "go", "build", "-C", "testdata/server", "-buildvcs=false", "-o", dir).Output())
	server := exec.CommandContext(t.Context(), filepath.Join(dir, "server"), "-habit", "use the machine")
	server.Dir = dir
	server.Env = append(server.Environ(), "ADDRESS=127.0.0.1:0")
	lines := bufio.NewScanner(must(server.StdoutPipe()))
	must(0, server.Start())
	t.Cleanup(func() { _ = server.Wait() }) // its context has killed it
	want := ""
	for !strings.HasSuffix(want, "the end\n") && lines.Scan() {
		want += lines.Text() + "\n"
	}
	if got := fileOfRun(r.Dir, "nodes/n1/server.log"); got != want {
		t.Errorf("in a node:\n%s\non Linux:\n%s", got, want)
	}
}

func TestCCodeEndsWithItsNodeAndKeepsItsFiles(t *testing.T) {
	needs.Declare(t, needs.Slow)
	c := withC(t, serverWith("c", ""))
	setSchedule(t, c, "15s", "at 3s for 1s folder-power-loss-node n1\nat 8s for 1s kill-node n1")
	r := c.Run(t, "")
	stalemate.Require(t, r, nil)
	if logged := fileOfRun(r.Dir, "servers.tsv"); strings.Count(logged, "the first save in C") != 3 || !strings.Contains(r.String(), "C code has the real clock") {
		t.Errorf("%v\n%s", r, logged)
	}
}

func TestACrashInCIsAFinding(t *testing.T) {
	needs.Declare(t, needs.Slow)
	expectExactFinding(t, withC(t, serverWith("file", "crash in C")), "kill-node", "SIGSEGV", "c.go:")
}

func init() {
	for name, m := range map[string]struct {
		program inprocess.Program
		want    string
	}{
		"a missing program":      {inprocess.Program{Main: "./absent"}, "expected the directory of a main package at"},
		"a library as a program": {inprocess.Program{Main: "."}, "expected package main, found package inprocess"},
		"a program on no node":   {inprocess.Program{Main: ".", Nodes: []string{"n7"}}, `no node "n7"`},
		"a wrong flag": {
			inprocess.Program{Main: "testdata/server", Args: func(*inprocess.Node) []string { return []string{"-kep"} }},
			"flag provided but not defined: -kep",
		},
	} {
		mistakes[name] = mistake{want: []string{m.want}, change: func(_ *testing.T, c *inprocess.Cluster[*primary]) {
			c.Programs = []inprocess.Program{m.program}
		}}
	}
	mistakes["a program that spins"] = mistake{slow: true, want: []string{"has not waited for ten seconds", "main.spin"}, change: func(_ *testing.T, c *inprocess.Cluster[*primary]) {
		c.Programs = serverWith("file", "spin").Programs
	}}
}

func TestToKill(t *testing.T) {
	if os.Getenv("PIDS") == "" {
		needs.Declare(t, needs.Caller) // TestNoProcessOutlivesItsTest runs it
	}
	serverWith("file", os.Getenv("HABIT")).Run(t, "")
}

// stateOf returns the state of a process and its parent, or nothing.
func stateOf(pid int) (state string, parent int) {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	_, fields, _ := strings.Cut(string(text), ") ")
	_, _ = fmt.Sscan(fields, &state, &parent)
	return state, parent
}

func await(t *testing.T, what string, holds func() bool) {
	for began := time.Now(); !holds(); time.Sleep(10 * time.Millisecond) {
		if time.Since(began) > 5*time.Minute {
			t.Fatal("expected " + what)
		}
	}
}

func TestNoProcessOutlivesItsTest(t *testing.T) {
	needs.Declare(t, needs.Slow)
	for _, c := range [][2]string{{"test", "child"}, {"worker", "child"}, {"worker", "daemon"}} {
		victim := c[0]
		dir := t.TempDir()
		test := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestToKill$")
		test.Env = append(test.Environ(), "HABIT=spin with a "+c[1], "PIDS="+dir+"/pids", "TMPDIR="+dir, testreports.Variable+"="+dir)
		must(0, test.Start())
		var program, child int
		await(t, "a program and its child", func() bool {
			text, _ := os.ReadFile(dir + "/pids")
			_, err := fmt.Sscan(string(text), &program, &child)
			return err == nil
		})
		_, worker := stateOf(program)
		if worker > 1 { // on a very busy machine, its watchdog may have been first
			_ = must(os.FindProcess(map[string]int{"test": test.Process.Pid, "worker": worker}[victim])).Kill()
		}
		_ = test.Wait() // it fails
		for _, pid := range []int{worker, program, child} {
			await(t, "no process after a kill of the "+victim, func() bool {
				state, _ := stateOf(pid)
				return state == "" || state == "Z"
			})
		}
	}
}
