package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/cmd/internal/commandline"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/testing/runtest"
	"github.com/stalemate-io/stalemate/internal/troubles"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/nemesis"
)

// newcomersFolder returns a folder with two histories, two Compose files and one run.
func newcomersFolder(t *testing.T) string {
	t.Helper()
	dir := runtest.Store(t)
	const header = "client,op,key,value,start_ms,end_ms,node\n0,write,k,1,0,5,a\n0,write,k,2,6,9,a\n"
	for name, text := range map[string]string{
		"good.csv":  header + "1,read,k,2,20,25,b\n",
		"stale.csv": header + "1,read,k,1,20,25,b\n",
		"odd.csv":   "a,b\n1,2\n",
		"kafka.yml": "services: {z: {image: confluentinc/cp-zookeeper}, k: {image: 'confluentinc/cp-kafka:7'}}",
		"other.yml": "services: {c: {image: consul}}",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if out, code := runLineIn(t, dir, "run push --time 2s --settle 2s"); code != exitHolds {
		t.Fatalf("exit code %d: %s", code, out)
	}
	return dir
}

// runLineIn runs the built program in a folder, and returns both of its outputs.
func runLineIn(t *testing.T, dir, line string) (string, int) {
	t.Helper()
	c := program(t, strings.Fields(line)...)
	c.Dir = dir
	out, said, code := outcome(t, c)
	return out + said, code
}

func TestCertainGuessesAreRun(t *testing.T) {
	t.Parallel()
	dir := newcomersFolder(t)
	for _, test := range []struct{ typed, meant string }{
		{"verify good.csv", "check good.csv"},
		{"test good.csv", "check good.csv"},
		{"show", "check store/latest"},
		{"report", "report store/latest"},
		{"report latest --markdown", "report store/latest --format markdown"},
		{"report good.csv --html a.html", "report good.csv --output a.html"},
		{"report good.csv --report=junit=b", "report good.csv --format junit --output b"},
		{"check -f good.csv --max-lag 1s -verbose", "check good.csv --max-staleness 1s --verbose"},
		{"check --junit good.csv", "check --report junit=junit.xml good.csv"},
		{"check good.csv -o a.md --fail_on=Divergent,lost_writes", "check good.csv --report markdown=a.md --fail-on divergence,lost-writes"},
		{"check good.csv -o json", "check good.csv --json"},
		{"test push --duration 2 --nodes 3 --nemesis none", "run push --time 2s --size 3 --faults none"},
		{"run --system zk --help", "run zookeeper --help"},
		{"view --port 9000 --help", "serve --listen 127.0.0.1:9000 --help"},
		{"help nemesis", "help faults"},
	} {
		out, code := runLineIn(t, dir, test.typed)
		if code != exitHolds || !strings.Contains(out, "taken as: stalemate "+test.meant+"\n") {
			t.Errorf("%s: exit code %d, want %q in\n%s", test.typed, code, test.meant, out)
		}
	}
}

func TestUncertainGuessesGetTheCorrectedLine(t *testing.T) {
	t.Parallel()
	dir := newcomersFolder(t)
	for _, test := range []struct {
		typed, offered string
		code           int
	}{
		{"list", "serve", exitUsage},
		{"check", "check store/latest", exitUsage},
		{"good.csv", "check good.csv", exitUsage},
		{"check good.csv --key k", "check good.csv --report html=report.html", exitUsage},
		{"check good.csv --key k", "check good.csv --field key=k", exitUsage},
		{"check good.csv --max-lag 200 --level linearizability", "check good.csv --max-staleness 200ms --require linearizable", exitUsage},
		{"check good.csv --format markdown", "check good.csv --report markdown=report.md", exitUsage},
		{"check --report a.json good.csv", "check --report json=a.json good.csv", exitUsage},
		{"run --compose kafka.yml --duration 20", "run kafka --compose kafka.yml --time 20s", exitUsage},
		{"run kafka.yml", "run kafka --compose kafka.yml", exitUsage},
		{"run etcd other.yml", "run etcd --compose other.yml", exitUsage},
		{"check good.csv --store store", "check good.csv store/latest", exitUsage},
		{"watch zookeeper --port 2181 --help", "watch zookeeper --listen 127.0.0.1:2181 --help", exitUsage},
		{"diff odd.csv good.csv", "check odd.csv --report json=verdict.json", exitUsage},
		{"check good.csv -o a.png", "check good.csv --report svg=a.svg", exitUsage},
		{"check good.csv --report a.pdf", "check good.csv --report svg=a.svg", exitUsage},
		{"check store/latest --format json", "check store/latest --json", exitUsage},
	} {
		out, code := runLineIn(t, dir, test.typed)
		if code != test.code || !strings.Contains(out, "\n    stalemate "+test.offered+"\n") {
			t.Errorf("%s: exit code %d, want %d and %q in\n%s", test.typed, code, test.code, test.offered, out)
		}
	}
	for _, secret := range []string{
		"-X ssl.key.password=hunter2", "--password hunter2", "--password=hunter2", "--token hunter2",
		"--addr admin:hunter2@localhost:1", "--addr nats://admin:hunter2@localhost:1",
	} {
		out, _ := runLineIn(t, dir, "run --compose kafka.yml "+secret)
		if strings.Contains(out, "hunter2") || !strings.Contains(out, "stalemate run kafka") {
			t.Errorf("%s: want the corrected line without the secret, got: %s", secret, out)
		}
	}
	for _, line := range []string{"policy check", "report --help", "check good.csv --log --duration", "check -- --duration"} {
		if out, _ := runLineIn(t, dir, line); strings.Contains(out, "taken as") || strings.Contains(out, "To check") {
			t.Errorf("%s is no guess: %s", line, out)
		}
	}
}

func TestGuessesAtRepeatingARunLeadToItsSchedule(t *testing.T) {
	t.Parallel()
	dir := newcomersFolder(t)
	for _, line := range []string{
		"replay", "replay store/latest", "replay store/latest/faults.txt", "rerun", "rerun store/latest",
		"shrink", "shrink store/latest", "run zookeeper --replay store/latest",
	} {
		if out, code := runLineIn(t, dir, line); code != exitUsage || !strings.HasSuffix(out, " --schedule RUN/schedule.txt\n") {
			t.Errorf("%s: exit code %d: %s", line, code, out)
		}
	}
}

func TestReportTakesItsFormatFromTheFileName(t *testing.T) {
	t.Parallel()
	dir := newcomersFolder(t)
	for arguments, begins := range map[string]string{
		"a.md": "## FAIL", "a.json": "{", "a.xml": "<?xml", "a.txt": "<!doctype html>", "b.md --format html": "<!doctype html>",
	} {
		out, code := runLineIn(t, dir, "report stale.csv -o "+arguments)
		text, err := os.ReadFile(filepath.Join(dir, strings.Fields(arguments)[0]))
		if code != exitHolds || err != nil || !strings.HasPrefix(string(text), begins) {
			t.Errorf("-o %s: exit code %d, %v, %s%.100s", arguments, code, err, out, text)
		}
	}
}

func TestAReportWithAMisleadingNameIsWrittenWithAWarning(t *testing.T) {
	t.Parallel()
	dir := newcomersFolder(t)
	for _, test := range []struct {
		line, file, begins string
		code               int
		warns              bool
	}{
		{"report stale.csv -o a.png", "a.png", "<!doctype html>", exitHolds, true},
		{"report stale.csv --format svg -o a.JPG", "a.JPG", "<svg", exitHolds, true},
		{"check stale.csv --report html=a.pdf", "a.pdf", "<!doctype html>", exitViolated, true},
		{"check stale.csv --report html=a.svg", "a.svg", "<!doctype html>", exitViolated, true},
		{"compare --seeds 1 --trouble lost-push --time 2s --report html=a.gif", "a.gif", "<!doctype html>", exitHolds, true},
		{"report stale.csv -o a.svg", "a.svg", "<svg", exitHolds, false},
		{"check stale.csv --report sarif=a.json", "a.json", "{", exitViolated, false},
	} {
		c := program(t, strings.Fields(test.line)...)
		c.Dir = dir
		_, said, code := outcome(t, c)
		if text := fileIn(t, dir, test.file); code != test.code || !strings.HasPrefix(text, test.begins) {
			t.Errorf("%s: exit code %d: %.100s", test.line, code, text)
		}
		if strings.Contains(said, " -o a.svg\n") != test.warns {
			t.Errorf("%s: on stderr: %s", test.line, said)
		}
	}
}

func TestDiffOfHistoriesIgnoresTheDefaultPolicyWithLevelsOnly(t *testing.T) {
	t.Parallel()
	dir := newcomersFolder(t)
	if err := os.WriteFile(filepath.Join(dir, "stalemate.yaml"), []byte("no policy: ["), 0o600); err != nil {
		t.Fatal(err)
	}
	for line, want := range map[string]int{
		"diff good.csv good.csv": exitHolds, "diff good.csv good.csv --levels-only=false": exitUsage,
	} {
		if out, code := runLineIn(t, dir, line); code != want {
			t.Errorf("%s: exit code %d, want %d: %s", line, code, want, out)
		}
	}
}

func TestDiffComparesHistories(t *testing.T) {
	t.Parallel()
	dir := newcomersFolder(t)
	runLineIn(t, dir, "check good.csv --report json=good.json")
	runLineIn(t, dir, "convert stale.csv --to json -o stale.json")
	for line, want := range map[string]int{
		"diff good.csv stale.csv": exitViolated, "diff stale.csv good.csv": exitHolds, "diff good.json stale.json": exitViolated,
	} {
		if out, code := runLineIn(t, dir, line); code != want {
			t.Errorf("%s: exit code %d, want %d: %s", line, code, want, out)
		}
	}
}

// A guess must never take over something that is valid, also not after a new command or name was added.
func TestGuessesShadowNothing(t *testing.T) {
	t.Parallel()
	walk(newRoot(), func(c *cobra.Command) {
		for _, sub := range c.Commands() {
			if commandline.IsGuessedCommand(c, sub.Name()) {
				t.Errorf("%s is a command and a guess", sub.CommandPath())
			}
		}
	})
	var allFaults nemesis.Settings
	for _, s := range experiment.Systems() {
		allFaults.Own = append(allFaults.Own, nemesis.OwnFaultsOf(s)...)
	}
	for flag, parse := range map[string]func(string) error{
		"faults":  func(name string) error { _, err := nemesis.Parse(name, allFaults); return err },
		"require": func(name string) error { _, err := verdicts.ParseLevel(name); return err },
		"model":   func(name string) error { _, err := checker.ParseModel(name); return err },
		"fail-on": func(name string) error { _, err := policy.ParseCondition(name); return err },
	} {
		for typed, meant := range commandline.Synonyms[flag] {
			if parse(typed) == nil || parse(meant) != nil {
				t.Errorf("--%s: expected %s to be unknown, and %s to be known", flag, typed, meant)
			}
		}
	}
}

func TestHelpListsEveryTrouble(t *testing.T) {
	t.Parallel()
	page, _ := stalemate(t, "", "help", "troubles")
	for _, name := range append(troubles.NamesOfMetadata(), "storm") {
		if !strings.Contains(page, "\n  "+name+" ") {
			t.Errorf("no %s in\n%s", name, page)
		}
	}
}
