package main

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/runcmd"
	"github.com/stalemate-io/stalemate/cmd/internal/watchcmd"
	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/runs"
)

// removedFrom returns what a line of testdata/commands has and the program lacks. A line is a
// command with its flags, such as "stalemate convert --keyed -o,--output=". Flags that take a
// value end in "=".
func removedFrom(root *cobra.Command, line string) (removed []string) {
	c := root
	for _, word := range strings.Fields(line)[1:] {
		short, long, isFlag := strings.Cut(word, "--")
		if !isFlag {
			i := slices.IndexFunc(c.Commands(), func(sub *cobra.Command) bool { return sub.Name() == word || sub.HasAlias(word) })
			if i < 0 {
				return []string{c.CommandPath() + " " + word}
			}
			c = c.Commands()[i]
			continue
		}
		name, valued := strings.CutSuffix(long, "=")
		if f := c.Flag(name); f == nil || valued != (f.NoOptDefVal == "") || (short != "" && short != "-"+f.Shorthand+",") {
			removed = append(removed, c.CommandPath()+" "+word)
		}
	}
	return removed
}

// rootWithFileCommands returns the program's commands, including those that exist only for an experiment file.
func rootWithFileCommands(t *testing.T) *cobra.Command {
	t.Helper()
	root := newRoot()
	root.InitDefaultVersionFlag()
	x, err := experiment.ReadFile(stored(t, "experiments/etcd.yaml")[0])
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range root.Commands() {
		switch c.Name() {
		case "run":
			c.AddCommand(runcmd.NewRunOfFile(x))
		case "hunt":
			c.AddCommand(runcmd.NewHuntOf(x, "etcd.yaml"))
		case "watch":
			c.AddCommand(watchcmd.NewWatchOfFile(x))
		}
	}
	return root
}

func TestReleasedCommandsAndFlagsExist(t *testing.T) {
	t.Parallel()
	root := rootWithFileCommands(t)
	lists, err := filepath.Glob("testdata/commands/*.txt")
	if err != nil || len(lists) == 0 {
		t.Fatalf("expected lists of commands, found %q, %v", lists, err)
	}
	for _, list := range lists {
		release := strings.TrimSuffix(filepath.Base(list), ".txt")
		for line := range strings.Lines(fileIn(t, "", list)) {
			for _, what := range removedFrom(root, line) {
				t.Errorf("%s has %s, which is gone or has changed; see docs/reference/compatibility.md", release, what)
			}
		}
	}
	for _, line := range []string{"gone", "run gone", "check --gone", "check --json=", "check --model", "check -j,--json"} {
		if removedFrom(root, "stalemate "+line) == nil {
			t.Errorf("the lack of %q goes unnoticed", line)
		}
	}
}

func TestReleasedFlagsOfRunsAreIgnoredWithAWarning(t *testing.T) {
	t.Parallel()
	run := copyOfRun(t, stored(t, "kraft")[0])
	want, _ := stalemate(t, "", "check", run, "--json")
	for _, flag := range []string{"--keyed", "--format=jsonl", "--format=edn"} {
		name, _, _ := strings.Cut(flag, "=")
		out, said, code := outcome(t, program(t, "check", run, "--json", flag))
		if code != exitHolds || out != want || !strings.Contains(said, "warning: "+name+" has no effect") {
			t.Errorf("%s: exit code %d: %s%s", flag, code, said, out)
		}
	}
}

func TestReleasedFlagsOfTheSimulatorAreIgnoredWithAWarning(t *testing.T) {
	t.Parallel()
	for _, system := range []string{"push", "kraft"} {
		var want string
		for _, flags := range [][]string{nil, {"--fault-for", "1s"}, {"--fault-every", "1s"}} {
			store := t.TempDir()
			out, code := stalemate(t, "", append([]string{"run", system, "--time", "2s", "--store", store}, flags...)...)
			if code != exitHolds {
				t.Fatalf("%s %s: exit code %d: %s", system, flags, code, out)
			}
			got := fileIn(t, filepath.Join(store, "latest"), runs.HistoryFile)
			if flags == nil {
				want = got
			} else if got != want || !strings.Contains(out, "warning: "+flags[0]+" has no effect") {
				t.Errorf("%s %s: expected the same history and a warning: %s", system, flags, out)
			}
		}
	}
}

func TestReleasedCommandLinesAreAccepted(t *testing.T) {
	t.Parallel()
	for _, line := range []string{
		"run push --on local --trouble storm",
		"run push --on local --faults none --fault-for 1s",
		"run push --on connect --nodes b1=x:1 --brokers 9",
		"run push --on connect --nodes b1=x:1 --faults none",
		"run zookeeper --on connect --addr a:1 --servers 3",
		"run zookeeper --fault-for 3s",
		"run zookeeper --delay 3s",
		"run kafka-zk --faults none --fault-every 3s",
		"compare --faults kill",
		"compare --store x",
		"compare --on local --load 9s",
	} {
		words := strings.Fields(line)
		c, flags, err := newRoot().Find(words)
		if err != nil {
			t.Fatal(err)
		}
		if err := c.ParseFlags(flags); err != nil {
			t.Fatal(err)
		}
		var said strings.Builder
		c.SetErr(&said)
		if err := c.Root().PersistentPreRunE(c, nil); err != nil || !strings.Contains(said.String(), words[len(words)-2]+" has no effect") {
			t.Errorf("%s: %v, %q", line, err, &said)
		}
	}
}
