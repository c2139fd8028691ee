package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/cmd/internal/commandline"
	"github.com/stalemate-io/stalemate/cmd/internal/rootcmd"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/testing/script"
)

// stalemate runs the command line in this process and gives what a user would
// see: both outputs, the error, and the exit code.
func stalemate(t *testing.T, stdin string, args ...string) (out string, code int) {
	t.Helper()
	var b bytes.Buffer
	root := rootcmd.New(args)
	root.SetIn(strings.NewReader(stdin))
	cli.EscapeOutput(root, &b, &b)
	err := commandline.Execute(t.Context(), root, args)
	if err == nil {
		return b.String(), exitHolds
	}
	code = exitUsage
	var exit *cli.ExitError
	if errors.As(err, &exit) {
		code, err = exit.Code, exit.Err
	}
	if err != nil {
		fmt.Fprintln(root.ErrOrStderr(), "stalemate:", err)
	}
	return b.String(), code
}

// TestWhatTheCommandSays runs the files of testdata/check: "history NAME" writes
// a history, "stalemate" runs the command lines of its input, "stdin" one command
// line with the lines after it as the standard input. In those of
// testdata/stories, "check FLAGS" checks its input, a story in the notation of
// package script. Without an input, it checks the story before it again.
func TestWhatTheCommandSays(t *testing.T) {
	runDirectives(t, "testdata/check")
	t.Run("stories", func(t *testing.T) { runDirectives(t, "testdata/stories") })
}

func runDirectives(t *testing.T, folder string) {
	datadriven.Walk(t, folder, func(t *testing.T, path string) {
		path, err := filepath.Abs(path)
		if err != nil {
			t.Fatal(err)
		}
		t.Chdir(t.TempDir())
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			switch d.Cmd {
			case "history":
				if err := os.WriteFile(d.CmdArgs[0].Key, []byte(d.Input), 0o666); err != nil {
					t.Fatal(err)
				}
				return ""
			case "file":
				name := d.CmdArgs[0].Key
				if err := os.MkdirAll(filepath.Dir(name), 0o777); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(name, []byte(d.Input+"\n"), 0o666); err != nil {
					t.Fatal(err)
				}
				return ""
			case "show":
				var b strings.Builder
				for line := range strings.Lines(d.Input) {
					text, err := os.ReadFile(strings.TrimSpace(line))
					if err != nil {
						t.Fatal(err)
					}
					b.Write(text)
				}
				return b.String()
			case "check":
				return checkStory(t, d)
			case "stdin":
				line, input, _ := strings.Cut(d.Input, "\n")
				return told(stalemate(t, input, strings.Fields(line)...))
			case "stalemate":
				var b strings.Builder
				for line := range strings.Lines(d.Input) {
					b.WriteString(told(stalemate(t, "", strings.Fields(line)...)))
				}
				return b.String()
			}
			t.Fatalf("no directive is called %q", d.Cmd)
			return ""
		})
	})
}

// checkStory leaves the history in story.jsonl, where later directives find it.
func checkStory(t *testing.T, d *datadriven.TestData) string {
	const file = "story.jsonl"
	if d.Input != "" {
		if err := os.WriteFile(file, []byte(script.JSONL(t, d.Input)), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	args := []string{"check", file}
	for _, arg := range d.CmdArgs {
		args = append(args, arg.String())
	}
	return told(stalemate(t, "", args...))
}

func told(out string, code int) string { return fmt.Sprintf("%sexit code %d\n", out, code) }

// TestNoLineIsWiderThanATerminal holds for the texts of the golden files, tables
// included.
func TestNoLineIsWiderThanATerminal(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("testdata/check/verdict-*")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for n, line := range strings.Split(string(text), "\n") {
			if len([]rune(line)) > 80 && !strings.HasPrefix(line, "{") && !strings.HasPrefix(line, "next ") {
				t.Errorf("%s:%d: %d columns", file, n+1, len([]rune(line)))
			}
		}
	}
}

// lagging is a history of two paths: get is stale once, sync never.
const lagging = `{"index":0,"time":1000000,"process":0,"type":"invoke","f":"write","key":"r1","value":1}
{"index":1,"time":2000000,"process":0,"type":"ok","f":"write","key":"r1","value":1,"node":"zk1","version":1}
{"index":2,"time":3000000,"process":0,"type":"invoke","f":"write","key":"r1","value":2}
{"index":3,"time":4000000,"process":0,"type":"ok","f":"write","key":"r1","value":2,"node":"zk1","version":2}
{"index":4,"time":9000000,"process":1,"type":"invoke","f":"read","key":"r1","path":"get"}
{"index":5,"time":9500000,"process":1,"type":"ok","f":"read","key":"r1","value":1,"node":"zk2","path":"get","version":1}
{"index":6,"time":10000000,"process":2,"type":"invoke","f":"read","key":"r1","path":"sync"}
{"index":7,"time":10500000,"process":2,"type":"ok","f":"read","key":"r1","value":2,"node":"zk2","path":"sync","version":2}
{"end":true,"events":8}
`

// recorded makes the folder of a run with the history above.
func recorded(t *testing.T, promises map[string]string) *runs.Run {
	t.Helper()
	run, err := runs.Create(t.TempDir(), runs.Info{
		Name: "zookeeper", System: "zookeeper", Model: "versioned-register", Promises: promises,
		Started: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC),
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := run.WriteFile(runs.HistoryFile, []byte(lagging)); err != nil {
		t.Fatal(err)
	}
	return run
}

func TestARunIsHeldToItsOwnPromises(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		promises map[string]string
		args     []string
		code     int
	}{
		"a lagging path that promises order keeps its promise":       {map[string]string{"get": "ordered-lag", "sync": "linearizable"}, nil, exitHolds},
		"a lagging path that promises linearizability breaks it":     {map[string]string{"get": "linearizable", "sync": "linearizable"}, nil, exitViolated},
		"a path without a promise is held to linearizability":        {nil, nil, exitViolated},
		"what the command line requires wins over the run's promise": {map[string]string{"get": "ordered-lag", "sync": "linearizable"}, []string{"--require", "linearizable"}, exitViolated},
		"a bound on staleness adds to the promise":                   {map[string]string{"get": "ordered-lag", "sync": "linearizable"}, []string{"--max-staleness", "4ms"}, exitViolated},
		"a bound that is kept changes nothing":                       {map[string]string{"get": "ordered-lag", "sync": "linearizable"}, []string{"--max-staleness", "5ms"}, exitHolds},
	} {
		t.Run(name, func(t *testing.T) {
			run := recorded(t, test.promises)
			out, code := stalemate(t, "", append([]string{"check", run.Dir}, test.args...)...)
			if code != test.code {
				t.Errorf("exit code %d, expected %d:\n%s", code, test.code, out)
			}
		})
	}
}

func TestALimitOnStalenessThatIsKeptIsListed(t *testing.T) {
	t.Parallel()
	run := recorded(t, map[string]string{"get": "ordered-lag", "sync": "linearizable"})
	if out, _ := stalemate(t, "", "check", run.Dir, "--max-staleness", "5ms"); !strings.Contains(out, "--max-staleness  held") {
		t.Error(out)
	}
}

func TestARunCheckedAgainGivesTheSameBytes(t *testing.T) {
	t.Parallel()
	run := recorded(t, map[string]string{"get": "ordered-lag", "sync": "linearizable"})
	var first []byte
	for n := range 3 {
		printed, code := stalemate(t, "", "check", "--json", run.Dir)
		if code != exitHolds {
			t.Fatalf("exit code %d:\n%s", code, printed)
		}
		written, err := os.ReadFile(run.Path(runs.VerdictFile))
		if err != nil {
			t.Fatal(err)
		}
		if printed != string(written) {
			t.Errorf("--json prints something else than verdict.json holds:\n%s\n%s", printed, written)
		}
		if n == 0 {
			first = written
		} else if !bytes.Equal(first, written) {
			t.Errorf("check %d wrote another verdict:\n%s\n%s", n+1, first, written)
		}
	}
}

func TestOptionsThatAreNotTheRunsOwnLeaveItsVerdictAlone(t *testing.T) {
	t.Parallel()
	run := recorded(t, map[string]string{"get": "ordered-lag"})
	if out, code := stalemate(t, "", "check", run.Dir, "--require", "none"); code != exitHolds {
		t.Fatalf("exit code %d:\n%s", code, out)
	}
	if _, err := os.Stat(run.Path(runs.VerdictFile)); !os.IsNotExist(err) {
		t.Errorf("verdict.json was written for --require none: %v", err)
	}
}

func TestAVerdictThatCannotBeSavedKeepsItsExitCode(t *testing.T) {
	t.Parallel()
	for promise, want := range map[string]int{"ordered-lag": exitHolds, "linearizable": exitViolated} {
		run := recorded(t, map[string]string{"get": promise})
		// A folder in the way of the file fails for root too.
		if err := os.MkdirAll(filepath.Join(run.Path(runs.VerdictFile), "in the way"), 0o777); err != nil {
			t.Fatal(err)
		}
		for _, args := range [][]string{{"check", run.Dir}, {"check", run.Dir, run.Dir}} {
			out, code := stalemate(t, "", args...)
			if code != want || !strings.Contains(out, "served stale reads") {
				t.Errorf("%s, %d times: exit code %d, want %d and the verdict:\n%s", promise, len(args)-1, code, want, out)
			}
		}
	}
}

// Histories that would be judged otherwise if a value did not count, or counted for
// what it is not.
func TestWhatCountsInAHistory(t *testing.T) {
	t.Parallel()
	const wrote = `{:process 0 :type :invoke :f :write :value 1}{:process 0 :type :ok :f :write :value 1}
{:process 0 :type :invoke :f :write :value 2}{:process 0 :type :ok :f :write :value 2}
`
	for name, test := range map[string]struct {
		history, args string
		code          int
		want          string
	}{
		"two writes have one version, however it is written": {
			strings.NewReplacer(":ok :f :write :value 1", `:ok :f :write :value 1 :version "7"`, ":ok :f :write :value 2", ":ok :f :write :value 2 :version 7").Replace(wrote) +
				`{:process 1 :type :invoke :f :read}{:process 1 :type :ok :f :read :value 2 :version 7.0}`, "", exitViolated, "divergent"},
		"node 7 went back, however it is written": {
			wrote + `{:process 1 :type :invoke :f :read}{:process 1 :type :ok :f :read :value 2 :node 7}
{:process 2 :type :invoke :f :read}{:process 2 :type :ok :f :read :value 1 :node "7"}`, "--require ordered-lag", exitViolated, "went back to an older value"},
		"an answer to a write is not what was written": {
			`{:process 0 :type :invoke :f :write :value 1}{:process 0 :type :ok :f :write :value "OK"}
{:process 1 :type :invoke :f :read}{:process 1 :type :ok :f :read :value 1}`, "", exitHolds, "an ok has another value than what was invoked once"},
		"a compare-and-set that answers false changed nothing": {
			wrote + `{:process 0 :type :invoke :f :cas :value [2 3]}{:process 0 :type :ok :f :cas :value false}
{:process 1 :type :invoke :f :read}{:process 1 :type :ok :f :read :value 2}`, "", exitHolds, "linearizable"},
		"keys that were not asked for": {
			`{:process 0 :type :invoke :f :write :value [1 10]}{:process 0 :type :ok :f :write :value [1 10]}
{:process 0 :type :invoke :f :write :value [2 20]}{:process 0 :type :ok :f :write :value [2 20]}
{:process 1 :type :invoke :f :read :value [1 nil]}{:process 1 :type :ok :f :read :value [1 10]}`, "--keyed=false", exitViolated, "try --keyed"},
	} {
		out, code := stalemate(t, test.history, append([]string{"check", "-"}, strings.Fields(test.args)...)...)
		if code != test.code || !strings.Contains(strings.Join(strings.Fields(out), " "), test.want) {
			t.Errorf("%s: exit code %d, want %d and %q in\n%s", name, code, test.code, test.want, out)
		}
	}
}

// In runs of version 1 the answer to a request for another leader says who leads; the
// invocation holds what was asked for.
func TestARunOfVersion1IsReadAsItWasMeant(t *testing.T) {
	t.Parallel()
	run, err := runs.Create(t.TempDir(), runs.Info{Name: "kraft-local", System: "kraft", Model: "leadership"})
	if err != nil {
		t.Fatal(err)
	}
	replaceInFile(t, run.Dir, runs.InfoFile, fmt.Sprintf(`"version": %d`, runs.Version), `"version": 1`)
	if err := run.WriteFile(runs.HistoryFile, []byte(`{"index":0,"process":0,"type":"invoke","f":"write","key":"t-0","value":"elect b2","target":2}
{"index":1,"process":1,"type":"invoke","f":"read","key":"t-0","value":null}
{"index":2,"process":0,"type":"ok","f":"write","key":"t-0","value":"b2/1","version":1}
{"index":3,"process":1,"type":"ok","f":"read","key":"t-0","value":"b2/1","node":"b1","version":1}
{"end":true,"events":4}
`)); err != nil {
		t.Fatal(err)
	}
	if err := run.End(runs.Finished, nil); err != nil {
		t.Fatal(err)
	}
	if out, code := stalemate(t, "", "check", run.Dir); code != exitHolds || !strings.Contains(out, "linearizable") {
		t.Errorf("exit code %d:\n%s", code, out)
	}
}

// The exit codes, which nearly every test expects.
const (
	exitHolds     = cli.ExitHolds
	exitViolated  = cli.ExitViolated
	exitUndecided = cli.ExitUndecided
	exitFailed    = cli.ExitFailed
	exitUsage     = cli.ExitUsage
)
