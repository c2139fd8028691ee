package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/stored/migrate"
	"github.com/stalemate-io/stalemate/internal/systems/etcd"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
)

func TestAScheduleForNodesElsewhereNeedsConsent(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	dir := elsewhere(t, "time: 5s", "time: 5s\nschedule: s.txt")
	write(t, dir, "s.txt", "at 0s for 100ms flood\n")
	if _, said, code := outcome(t, in(t, dir, "run", "staging.yaml")); code != exitUsage || !strings.Contains(said, "--yes") {
		t.Errorf("exit code %d, %s", code, said)
	}
	if out, _, _ := outcome(t, program(t, "run", filepath.Join(dir, "staging.yaml"), "--dry-run")); !strings.Contains(out, "flood\n  the command break (") {
		t.Errorf("--dry-run from another folder: %s", out)
	}
	if _, said, code := outcome(t, in(t, dir, "run", "staging.yaml", "--faults=none", "--time=1s")); code != exitHolds || exists(dir, "healed") {
		t.Errorf("with --faults none: exit code %d, %s", code, said)
	}
}

// withSchedule returns a folder with an experiment whose one node is started by node.sh.
func withSchedule(t *testing.T, schedule string) string {
	c := program(t)
	write(t, c.Dir, "node.sh", fmt.Sprintf("exec %q lab store --port $1\n", c.Path))
	write(t, c.Dir, "x.yaml", `processes: {db: "sh node.sh ${port}"}
client: {read: "GET /${key}", write: "PUT /${key}"}
reads: {get: linearizable}
rate: 20
schedule: s.txt
`)
	write(t, c.Dir, "s.txt", schedule)
	return c.Dir
}

func TestANodeThatDoesNotRestartIsAFinding(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	// Without a read before the kill, the history would hold nothing to check.
	dir := withSchedule(t, "at 0s for 10ms kill-all on db log was-read\n")
	write(t, dir, "node.sh", fmt.Sprintf(`if [ -e started ]; then echo the journal is torn; exit 7; fi
touch started
while sleep 0.1; do grep -qs '"ok","f":"read"' store/latest/history.jsonl && echo was-read; done &
exec %q lab store --port $1
`, program(t).Path))
	for _, args := range [][]string{{"run", "x.yaml", "--time", "1m"}, {"check", "store/latest"}} {
		out, said, code := outcome(t, in(t, dir, args...))
		const want = "db did not restart after kill-all: it ended by itself (exit status 7). The end of its log:"
		if code != exitUndecided || !strings.Contains(strings.Join(strings.Fields(out), " "), want) || !strings.Contains(out, "  the journal is torn\n") ||
			!strings.HasPrefix(out, "UNDECIDED: ") || !strings.Contains(out, "\n  db: the journal is torn\n") {
			t.Errorf("%v: exit code %d\n%s%s", args, code, out, said)
		}
	}
	if page, err := os.ReadFile(filepath.Join(dir, "store/latest/report.html")); err != nil || !strings.Contains(string(page), "the journal is torn</pre>") {
		t.Errorf("the page lacks the log: %v", err)
	}
}

func TestACrashIsNamedIfItLeavesNothingToCheck(t *testing.T) {
	t.Parallel()
	dir := withSchedule(t, "at 0s for 10ms kill-all\n")
	write(t, dir, "node.sh", fmt.Sprintf(`if [ -e started ]; then echo the journal is torn; exit 7; fi
touch started
exec %q lab store --port $1
`, program(t).Path))
	for _, args := range []string{"run x.yaml --time 1m --rate 0.001 --spare-clients 0", "check store/latest"} {
		out, said, code := outcome(t, in(t, dir, strings.Fields(args)...))
		if text := strings.Join(strings.Fields(out+said), " "); code != exitFailed || !strings.Contains(text, "CRASHED: db did not restart after kill-all (exit status 7): the journal is torn") {
			t.Errorf("%s: exit code %d\n%s%s", args, code, out, said)
		}
	}
}

func TestANodeThatCrashesUnderLoadIsNamedInEveryReport(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	dir := withSchedule(t, "")
	write(t, dir, "node.sh", fmt.Sprintf(`%q lab store --port $1 &
until grep -qs '"ok","f":"read"' store/latest/history.jsonl; do sleep 0.1; done
echo '{"level":"fatal","msg":"entry 7 is missing"}'; echo bye; exit 5
`, program(t).Path))
	for _, test := range []struct {
		args string
		code int
		want string
	}{
		{"run x.yaml --time 3s --faults none", exitFailed, "UNDECIDED: "},
		{"check store/latest", exitUndecided, "UNDECIDED: "},
		{"report store/latest -o - --format json", exitHolds, `"crashes"`},
		{"report store/latest -o - --format markdown", exitHolds, "## UNDECIDED: "},
		{"report store/latest -o - --format html", exitHolds, "<title>UNDECIDED: "},
		{"report store/latest -o - --format junit", exitHolds, `type="crashed"`},
		{"report store/latest -o - --format sarif", exitHolds, "CRASHED: "},
	} {
		out, said, code := outcome(t, in(t, dir, strings.Fields(test.args)...))
		if code != test.code || !strings.Contains(out, test.want) || !strings.Contains(out, "entry 7 is missing") {
			t.Errorf("%s: exit code %d\n%.2000s%s", test.args, code, out, said)
		}
	}
}

func TestAScheduleThatWasNotCarriedOutIsNoPass(t *testing.T) {
	needs.Declare(t, needs.Servers)
	t.Parallel()
	dir := withSchedule(t, "at 0s for 10ms pause-node\nat 0s for 10ms pause-node on db log never\n")
	out, said, code := outcome(t, in(t, dir, "run", "x.yaml", "--time=2s"))
	if code != exitUndecided || !strings.Contains(strings.Join(strings.Fields(out), " "), "s.txt:2: pause-node: its event did not occur") {
		t.Errorf("exit code %d\n%s%s", code, out, said)
	}
}

func TestRealMembersChange(t *testing.T) {
	needs.Declare(t, needs.Servers, needs.Long)
	t.Parallel()
	for system, flags := range map[string]string{
		"etcd":      "--set=snapshot-count=10 --read=linearizable --election-timeout=500ms",
		"zookeeper": "--set=snapCount=10 --set=reconfigEnabled=true --read=get --tick-time=1s",
	} {
		t.Run(system, func(t *testing.T) {
			t.Parallel()
			dir, last := runtest.Store(t), "pause-node"
			if system == "zookeeper" {
				needZooKeeper(t)
			} else if found, _, err := etcd.Software.Find(t.Context(), ""); err != nil {
				t.Skip("needs etcd: ", err)
			} else {
				other := filepath.Join(dir, "other")
				if err := os.WriteFile(other, fmt.Appendf(nil, "#!/bin/sh\necho the other version\nexec %q \"$@\"\n", found.Path), 0o755); err != nil {
					t.Fatal(err)
				}
				flags, last = flags+" --upgrade-to="+other, "upgrade-all"
			}
			write(t, dir, "s.txt", "at 1s for 500ms replace-follower follower-2\nat 2s for 10ms "+last) // never the first node
			out, said, code := outcome(t, in(t, dir, strings.Fields("run "+system+" --rate=40 --json --schedule=s.txt "+flags)...))
			v, err := migrate.ParseVerdict([]byte(out), "output")
			if err != nil || code != exitHolds || v.WithLog == nil || len(v.Tested.Faults) != 2 || v.Tested.Activity["snapshot"] == 0 {
				t.Fatalf("exit code %d, %v\n%s%s", code, err, out, said)
			}
			want := map[string]string{"schedule.txt": `\nat \S+ for \S+ replace-follower follower-2 `}
			if system == "etcd" {
				want["nodes/e1/server.log"] = "(?s)removed member.*added member.*the other version"
			} else {
				want["nodes/zk1/conf/zoo.cfg"] = `dynamic\.[0-9a-f]*[1-9a-f][0-9a-f]{0,7}\n` // a later configuration than the first
			}
			for file, pattern := range want {
				if text, err := os.ReadFile(filepath.Join(dir, "store/latest", file)); err != nil || !regexp.MustCompile(pattern).Match(text) {
					t.Errorf("%s does not match %s: %v\n%s", file, pattern, err, text)
				}
			}
		})
	}
}
