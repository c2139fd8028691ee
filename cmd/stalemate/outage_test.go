package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// outageHistory returns a history in which no write succeeds for the ten seconds in which n1 is cut off.
func outageHistory(timed bool) string {
	var b strings.Builder
	event := func(ms int, fields string) {
		if timed {
			fields = fmt.Sprintf(`"time":%d,%s`, ms*1e6, fields)
		}
		b.WriteString("{" + fields + "}\n")
	}
	for n := range 15 {
		result := "ok"
		if n >= 2 && n <= 12 {
			result = "fail"
		}
		if n == 2 || n == 13 {
			event(n*1000-500, fmt.Sprintf(`"process":"nemesis","type":"info","f":%q,"value":["n1"]`, map[int]string{2: "start-isolate", 13: "stop-isolate"}[n]))
		}
		for took, kind := range []string{"invoke", result} {
			event(n*1000+took, fmt.Sprintf(`"process":0,"type":%q,"f":"write","value":%d,"node":"n%d"`, kind, n, 1+n%3))
		}
	}
	event(15000, `"process":0,"type":"invoke","f":"read","node":"n1"`)
	event(15001, `"process":0,"type":"ok","f":"read","value":14,"node":"n1"`)
	return b.String()
}

func inOneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

func TestAnOutageFailsOnlyUnderALimit(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, ".", "timed.jsonl", outageHistory(true))
	write(t, ".", "untimed.jsonl", outageHistory(false))
	for name, limit := range map[string]string{"strict": "5s", "lax": "1m", "others": `{etcd: 1s, "*": 1m}`, "zero": "0s", "writes": "{writes: 1s}"} {
		write(t, ".", name+".yaml", "version: 1\nmax-outage: "+limit+"\n")
	}
	const (
		outage      = "no write succeeded for 10.0 s, throughout the fault isolate n1, although it hit only a minority of the nodes."
		reservation = "No write succeeded for 10.0 s, throughout the fault isolate n1, although it hit only a minority of the nodes."
		passes      = "PASS: every read saw the newest acknowledged write. - " + reservation
		fails       = "FAIL: " + outage + " verdict linearizable; required and broken: outage at most 5s"
		open        = "required and undecided: outage at most 1m0s"
	)
	for _, test := range []struct {
		args string
		code int
		says string
	}{
		{"check timed.jsonl", exitHolds, passes},
		{"check timed.jsonl --policy lax.yaml", exitHolds, passes},
		{"check timed.jsonl --policy others.yaml", exitHolds, passes},
		{"check timed.jsonl --policy strict.yaml", exitViolated, fails},
		{"check timed.jsonl --policy strict.yaml --require none", exitViolated, fails},
		{"check timed.jsonl --max-outage 5s", exitViolated, fails},
		{"check timed.jsonl --max-outage 5s --policy lax.yaml", exitViolated, fails},
		{"check timed.jsonl --max-outage 5s --json", exitViolated, `"limit_ns": 5000000000, "holds": "violated"`},
		{"check untimed.jsonl", exitHolds, "PASS: "},
		{"check untimed.jsonl --policy lax.yaml", exitUndecided, open},
		{"check untimed.jsonl --max-outage 1m", exitUndecided, open},
		{"check timed.jsonl untimed.jsonl --max-outage 5s", exitViolated, "although it hit only a minority of the nodes [timed.jsonl]"},
		{"check timed.jsonl --max-outage -1s", exitUsage, "expected a duration"},
		{"check timed.jsonl --policy zero.yaml", exitUsage, "zero.yaml:2:13: expected a duration above zero"},
		{"check timed.jsonl --policy writes.yaml", exitUsage, "one limit applies to both"},
		{"policy check others.yaml", exitHolds, "An outage may last 1s (system etcd)."},
		{"report timed.jsonl -o - --format markdown", exitHolds, "## PASS: every read saw the newest acknowledged write. - " + reservation},
		{"report timed.jsonl -o - --format markdown --policy strict.yaml", exitHolds, "| outage at most 5s | strict.yaml:2 | **BROKEN** |"},
		{"report timed.jsonl -o - --format junit --policy strict.yaml", exitHolds, `<failure type="outage" message="no write succeeded for 10.0 s`},
		{"report untimed.jsonl -o - --format junit --policy lax.yaml", exitHolds, `<error type="undecided" message="outages were not measured`},
		{"report timed.jsonl -o - --format sarif --policy strict.yaml", exitHolds, "outage at most 5s, required by strict.yaml:2, is BROKEN"},
	} {
		if out, code := stalemate(t, "", strings.Fields(test.args)...); code != test.code || !strings.Contains(inOneLine(out), test.says) {
			t.Errorf("%s: exit code %d, want %d and %q\n%s", test.args, code, test.code, test.says, out)
		}
	}
}

// withFirstTry returns a command in a folder that has some files of the corpus.
func withFirstTry(t *testing.T, args string, files ...string) *exec.Cmd {
	t.Helper()
	needs.Declare(t, needs.Servers, needs.Corpus, needs.Long)
	if _, err := exec.LookPath("python3"); err != nil || runtime.GOOS != "linux" {
		t.Skip("the samples need Linux and python3")
	}
	c := program(t, strings.Fields(args)...)
	for _, name := range files {
		text, err := os.ReadFile(filepath.Join(corpus, "own-clusters", "first-try", name))
		if err != nil {
			t.Skipf("no corpus: %v", err)
		}
		write(t, c.Dir, name, string(text))
	}
	return c
}

func TestALeaderThatIsNeverReplacedIsAnOutage(t *testing.T) {
	out, said, code := outcome(t, withFirstTry(t, "run no-failover.yaml --seed 1", "no-failover.yaml", "mock.py"))
	headline, _, _ := strings.Cut(out, "\n\n")
	namesOutage := strings.Contains(inOneLine(headline), "throughout the fault isolate-leader n1, although it hit only a minority of the nodes")
	if code != exitUndecided || !namesOutage || !strings.Contains(inOneLine(headline), "so no failover was tested") {
		t.Errorf("exit code %d\n%s%s", code, out, said)
	}
}

func TestAHuntRepeatsThatAMappedFileWasSpared(t *testing.T) {
	c := withFirstTry(t, "hunt hunt-hides-mmap.yaml --faults power-loss-all --time 1s --parallel 1 --seed 1 --out h", "hunt-hides-mmap.yaml", "mmap_store.py")
	out, said, code := outcome(t, c)
	stored, _ := os.ReadFile(filepath.Join(c.Dir, "h", "hunt.json"))
	const want = "its loss was not tested: journal on n1 (written through mmap)"
	if code != exitHolds || !strings.Contains(out, "but not all was tested") || !strings.Contains(inOneLine(out), want) || !strings.Contains(string(stored), want) {
		t.Errorf("exit code %d\n%s%s\n%s", code, out, said, stored)
	}
}
