package main

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/places/local"
	"github.com/stalemate-io/stalemate/runs"
	"github.com/stalemate-io/stalemate/systems"
)

func TestNextNamesTheTimeoutThatLetsPushesOvertake(t *testing.T) {
	t.Parallel()
	v := &checker.Verdict{Tested: &checker.Tested{Faults: make([]checker.TestedFault, 1)}}
	v.Tested.Faults[0].Name = "late-push"
	v.Warn(checker.CodeSystemRemark, "a remark")
	for timeout, want := range map[string]string{"30s": "stalemate run kafka-zk --push-timeout 3s", "3s": "", "": ""} {
		info := &runs.Info{Settings: map[string]string{"fault-for": "6s", "push-timeout": timeout}}
		if got := reorderingCommand(&cobra.Command{Use: "kafka-zk"}, info, v); got != want {
			t.Errorf("with the timeout %q: got %q, want %q", timeout, got, want)
		}
	}
}

func TestNextRepeatsAFlagThatWasRepeated(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"run zookeeper --set a=1 --set b=2,3":      "stalemate run zookeeper --set a=1 --set b=2,3",
		"run etcd --compose a.yml --compose b.yml": "stalemate run etcd --compose a.yml --compose b.yml",
		"run kafka -X a=1 -X b=2":                  "stalemate run kafka --property a=1 --property b=2",

		"run kafka -X SASL.Password=x":             `stalemate run kafka --property 'SASL.Password=${SASL_PASSWORD}'`,
		"run kafka -X url=https://me:x@localhost/": `stalemate run kafka --property 'url=${URL_SECRET}'`,
		"run kafka -X ssl.ca.location=/secrets/ca": "stalemate run kafka --property ssl.ca.location=/secrets/ca",
		"run redis --set requirepass=x":            `stalemate run redis --set 'requirepass=${REQUIREPASS}'`,
	} {
		args := strings.Fields(line)
		c, flags, err := newRootFor(args).Find(args)
		if err == nil {
			err = c.ParseFlags(flags)
		}
		if got := changedCommand(c, nil, nil); err != nil || got != want {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	}
}

var nextCommand = regexp.MustCompile(`(?m)^(?:next)? +(stalemate .*)`)

func TestTheNextCommandsWorkAsPrinted(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip("the commands are for a shell: ", err)
	}
	path := "PATH=" + filepath.Dir(program(t).Path) + string(os.PathListSeparator) + os.Getenv("PATH")
	dir := folderWith(t, map[string]string{
		"my ops.csv": "client,op,value,start_ms,end_ms,a,b\n1,put,1,1,2,x,y\n1,put,2,3,4,y,x\n2,get,1,5,6,x,x\n",
	})
	run := func(command string) string {
		c := exec.CommandContext(t.Context(), "sh", "-c", command)
		c.Dir = dir
		c.Env = append(os.Environ(), path)
		out, said, code := outcome(t, c)
		if code > exitUndecided {
			t.Errorf("%s: exit code %d\n%s%s", command, code, out, said)
		}
		return out
	}
	for _, first := range []string{
		"stalemate check 'my ops.csv' --ignore a,b",
		"stalemate run push --clients 2 --time 3s --store 'my runs' --fail-on untested",
	} {
		all := nextCommand.FindAllStringSubmatch(run(first), -1)
		if len(all) == 0 {
			t.Errorf("%s names no next command", first)
		}
		for _, next := range all {
			if out := run(next[1]); strings.Contains(out, next[1]+"\n") {
				t.Errorf("%s suggests itself", next[1])
			}
		}
	}
}

func TestNextDoesNotGoBackToAShorterRun(t *testing.T) {
	t.Parallel()
	args := strings.Fields("run kraft --faults isolate-leader --time 2m")
	c, flags, err := newRootFor(args).Find(args)
	if err := errors.Join(err, c.ParseFlags(flags)); err != nil {
		t.Fatal(err)
	}
	x := experiment.New(experiment.Named("kraft"))
	x.Faults = "isolate-leader"
	x.Trouble = ""
	x.Load = 2 * time.Minute
	untested := &checker.Verdict{Tested: &checker.Tested{LeaderChanges: []checker.LeaderChange{}}}
	if got := staleLeaderCommand(c, x, untested); got != "stalemate run kraft --faults isolate-leader --time 4m0s" {
		t.Errorf("got %q", got)
	}
}

func TestNextHasOnlyFlagsThatThePlaceAccepts(t *testing.T) {
	t.Parallel()
	untested := &checker.Verdict{Tested: &checker.Tested{LeaderChanges: []checker.LeaderChange{}}}
	for _, s := range experiment.Systems() {
		for _, place := range s.Describe().Places {
			args := []string{"--on", string(place)}
			if place == systems.Connected {
				args = append(args, "--addr", "127.0.0.1:1")
			}
			x := experiment.New(s)
			c := newRunOf(&x)
			if err := c.ParseFlags(args); err != nil {
				t.Fatal(err)
			}
			next := staleLeaderCommand(c, x, untested)
			if place == systems.Connected {
				if next != "" {
					t.Errorf("no fault reaches such a cluster, but got %q", next)
				}
				continue
			}
			if next == "" && place == systems.Processes && !local.TellsDiallers {
				continue // outside Linux, the local nodes of some systems cannot be partitioned
			}
			again := experiment.New(s)
			c = newRunOf(&again)
			if err := errors.Join(c.ParseFlags(strings.Fields(next)), effective(c.Flags())); err != nil || next == "" {
				t.Errorf("%s %s: got %q, %v", c.Name(), args, next, err)
			}
		}
	}
}

func TestNextNamesAFaultForTheUsersContainers(t *testing.T) {
	t.Parallel()
	x := experiment.New(experiment.Named("etcd"))
	c := newRunOf(&x)
	if err := errors.Join(c.ParseFlags(strings.Fields("--containers a,b,c --faults none")), effective(c.Flags())); err != nil {
		t.Fatal(err)
	}
	untested := &checker.Verdict{Tested: &checker.Tested{LeaderChanges: []checker.LeaderChange{}}}
	if got := staleLeaderCommand(c, x, untested); !strings.HasPrefix(got, "stalemate run etcd --containers a,b,c --faults ") {
		t.Errorf("got %q", got)
	}
}
