package main

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// A correct store is never accused because of how it was described.
func TestTheFirstTry(t *testing.T) {
	needs.Declare(t, needs.Servers)
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip(err)
	}
	type command struct {
		line string
		code int
		says string
	}
	for _, test := range []struct {
		name, file string
		edit       []string
		quick      bool
		commands   []command
	}{
		{name: "the key in value", file: "value-path", commands: []command{{"run x.yaml --try", exitHolds, `"7"`}, {"run x.yaml", exitHolds, "PASS"}}},
		{name: "a slip in value", file: "value-path", edit: []string{".${key}", ".value"}, commands: []command{
			{"run x.yaml --try", exitFailed, `x.yaml:5: client.value: what was written is at ".${key}"`},
			{"run x.yaml", exitFailed, "--skip-preflight"},
			{"hunt x.yaml", exitFailed, "client.value"},
			{"run x.yaml --skip-preflight", exitViolated, "FAIL"},
		}},
		{name: "errors in 200", file: "error-in-200", quick: true, commands: []command{
			{"run x.yaml --time 1s", exitUndecided, "not leader"},
			{"check store/latest", exitUndecided, "client.answers"},
			{"check store/latest --require none", exitUndecided, "client.answers"},
		}},
		{name: "described errors in 200", file: "error-in-200", edit: []string{".value}", ".value, answers: [{has: .error, means: failed}]}"},
			commands: []command{{"run x.yaml", exitHolds, "PASS"}}},
		{name: "a write by GET", file: "write-by-get", commands: []command{{"run x.yaml", exitHolds, "PASS"}}},
		{name: "the client of init", file: "init-client-503", commands: []command{{"init python", exitHolds, ""}, {"run x.yaml", exitHolds, "PASS"}}},
		{name: "a panic", file: "dies-at-first-write", quick: true, commands: []command{
			{"run x.yaml", exitFailed, "panic: Invalid nodeID 0"},
			{"hunt x.yaml --repeat 0 --parallel 1", exitUndecided, "UNDECIDED: 1 finding in 3 trials"},
		}},
		{name: "two claim to lead", file: "two-claim-to-lead", edit: []string{" | head -1", "", "depose-within: 5s", "depose-within: 20s", "time: 11s", "time: 30s"},
			commands: []command{{"run x.yaml", exitHolds, ", isolate-leader n2"}}},
		{name: "an empty folder", file: "dir-not-empty", quick: true, commands: []command{{"run x.yaml --try", exitHolds, "200 OK 7"}}},
	} {
		t.Run(test.name, func(t *testing.T) {
			if !test.quick {
				needs.Declare(t, needs.Long)
			}
			t.Parallel()
			dir := copyOfSample(t, "own-clusters/first-try")
			text, err := os.ReadFile(dir + "/" + test.file + ".yaml")
			if err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(dir+"/x.yaml", []byte(strings.NewReplacer(test.edit...).Replace(string(text))), 0o644); err != nil {
				t.Fatal(err)
			}
			x, err := experiment.ReadFile(dir + "/x.yaml")
			if err != nil {
				t.Fatal(err)
			}
			if err := x.System.Find(t.Context(), x.Place, systems.NoHardware); err != nil {
				t.Skip(err)
			}
			for _, want := range test.commands {
				c := program(t, strings.Fields(want.line)...)
				c.Dir = dir
				if want.code == exitFailed { // a try that fails keeps its folder
					c.Env = append(c.Environ(), "TMPDIR="+t.TempDir())
				}
				out, said, code := outcome(t, c)
				if code != want.code || !strings.Contains(strings.Join(strings.Fields(out+said), " "), want.says) {
					t.Errorf("%s: exit code %d\n%s%s", want.line, code, out, said)
				}
			}
		})
	}
}
