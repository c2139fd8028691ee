package main

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/owntest"
)

// The node prints a secret at its start, and the time a second later.
const printingFile = `processes:
  n1: echo "token is ${LOG_TOKEN}"; (sleep 1; echo "it is $$(date +%s)") & exec ` + owntest.Program + ` node ${port}
client: {read: 'GET /${key}', write: 'PUT /${key}'}
reads: {get: linearizable}
rate: 50
time: 2s
`

func TestLogsAreOnTheClockOfTheHistory(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	c := program(t, "run", "printing.yaml")
	c.Env = append(c.Environ(), "LOG_TOKEN=hunter2")
	write(t, c.Dir, "printing.yaml", printingFile)
	if out, said, code := outcome(t, c); code != exitHolds {
		t.Fatalf("exit code %d\n%s\n%s", code, out, said)
	}
	run, err := runs.Open(filepath.Join(c.Dir, "store", "latest"))
	if err != nil {
		t.Fatal(err)
	}
	logs := func(flags ...string) (string, string, int) {
		return outcome(t, program(t, append([]string{"logs", run.Dir}, flags...)...))
	}
	if all, _, _ := logs(); !strings.Contains(all, "n1  token is ${LOG_TOKEN}\n") || strings.Contains(all, "hunter2") {
		t.Errorf("the secret is not masked:\n%s", all)
	}

	out, said, _ := logs("--grep", "^it is", "--node", "n1")
	words := strings.Fields(out)
	if len(words) != 5 {
		t.Fatalf("expected one line:\n%s%s", out, said)
	}
	at, _ := time.ParseDuration(words[0] + "s")
	printed, _ := strconv.ParseInt(words[4], 10, 64)
	if arrived := run.Info.HistoryBegan.Add(at + time.Millisecond); arrived.Unix() < printed || arrived.After(run.Info.Ended) {
		t.Errorf("the line of %v arrived at %v", time.Unix(printed, 0), arrived)
	}
	if between, _, _ := logs("--from", words[0], "--to", words[0]+" s", "--grep", "it is"); between != out {
		t.Errorf("at %s s: %q, expected %q", words[0], between, out)
	}
	if after, said, code := logs("--from", "1h"); after != "" || code != exitHolds || !strings.Contains(said, "no line matches") {
		t.Errorf("after the end: %q, %q, exit code %d", after, said, code)
	}

	refuses := func(says string, flags ...string) {
		t.Helper()
		if _, said, code := logs(flags...); code != exitUsage || !strings.Contains(said, says) {
			t.Errorf("%v: exit code %d: %s", flags, code, said)
		}
	}
	refuses("--from soon: expected a time", "--from", "soon")
	refuses("is after --to", "--from", "2", "--to", "1")
	refuses("--node n2: it logged nothing; expected n1", "--node", "n2")
	if err := os.Remove(run.Path(runs.ServersFile)); err != nil {
		t.Fatal(err)
	}
	refuses("in their own logs, 0 s is ")
}

func TestLogsFoldRepeatsUnlessAllAreWanted(t *testing.T) {
	t.Parallel()
	run, err := runs.Create(t.TempDir(), runs.Info{Name: "polled"})
	if err != nil {
		t.Fatal(err)
	}
	write(t, run.Dir, runs.ServersFile, "0.1\tn1\tprobe\tasked from 1\n0.2\tn1\tprobe\tasked from 2\n0.3\tn1\tprobe\tasked from 3\n0.4\tn1\t\telected\n")
	for _, test := range []struct {
		flags string
		lines int
		said  string
	}{
		{"", 2, "folded 2 lines of repeated probes and stack traces; --all prints them\n"},
		{"--from 0.3 --to 0.3", 0, "folded 1 line of a repeated probe or stack trace; --all prints it\n"},
		{"--all", 4, ""},
		{"--grep asked", 3, ""},
	} {
		out, said, code := outcome(t, program(t, append([]string{"logs", run.Dir}, strings.Fields(test.flags)...)...))
		if strings.Count(out, "\n") != test.lines || said != test.said || code != exitHolds {
			t.Errorf("%q: exit code %d\n%s%s", test.flags, code, out, said)
		}
	}
}
