package runcmd

import (
	"errors"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/places/local"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/testing/verdicttest"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

func TestNextNamesTheTimeoutThatLetsPushesOvertake(t *testing.T) {
	t.Parallel()
	v := verdicttest.OfHistory(verdicts.HistoryResult{Tested: &verdicts.Tested{Faults: make([]verdicts.TestedFault, 1)}})
	v.Tested.Faults[0].Name = "late-push"
	v.Warn(verdicts.CodeSystemRemark, "a remark")
	for timeout, want := range map[string]string{"30s": "stalemate run kafka-zk --push-timeout 3s", "3s": "", "": ""} {
		info := &runs.Info{Settings: map[string]string{"fault-for": "6s", "push-timeout": timeout}}
		if got := reorderingCommand(&cobra.Command{Use: "kafka-zk"}, info, v); got != want {
			t.Errorf("with the timeout %q: got %q, want %q", timeout, got, want)
		}
	}
}

var nextCommand = regexp.MustCompile(`(?m)^(?:next)? +(stalemate .*)`)

func TestNextDoesNotGoBackToAShorterRun(t *testing.T) {
	t.Parallel()
	root := &cobra.Command{Use: "stalemate"}
	root.AddCommand(NewRun(experiment.Systems()))
	c, flags, err := root.Find(strings.Fields("run kraft --faults isolate-leader --time 2m"))
	if err := errors.Join(err, c.ParseFlags(flags)); err != nil {
		t.Fatal(err)
	}
	x := experiment.New(experiment.Named("kraft"))
	x.Faults = "isolate-leader"
	x.Trouble = ""
	x.Load = 2 * time.Minute
	untested := verdicttest.OfHistory(verdicts.HistoryResult{Tested: &verdicts.Tested{LeaderChanges: []verdicts.LeaderChange{}}})
	if got := staleLeaderCommand(c, x, &runs.Info{Settings: map[string]string{"faults": x.Faults}}, untested); got != "stalemate run kraft --faults isolate-leader --time 4m0s" {
		t.Errorf("got %q", got)
	}
}

func TestNextLeavesToTheRunWhatItCanDo(t *testing.T) {
	t.Parallel()
	untested := verdicttest.OfHistory(verdicts.HistoryResult{Tested: &verdicts.Tested{LeaderChanges: []verdicts.LeaderChange{}}})
	for flags, want := range map[string]string{
		"--on docker":            "",
		"--on docker --time 20s": "stalemate run zookeeper --on docker --faults isolate-leader",
	} {
		x := experiment.New(experiment.Named("zookeeper"))
		c := newRunOf(&x)
		info, err := acceptCommand("zookeeper", strings.Fields(flags))
		if err := errors.Join(err, c.ParseFlags(strings.Fields(flags))); err != nil {
			t.Fatal(err)
		}
		if got := staleLeaderCommand(c, x, &info, untested); got != want {
			t.Errorf("%s: got %q, want %q", flags, got, want)
		}
	}
}

func TestNextHasOnlyFlagsThatThePlaceAccepts(t *testing.T) {
	t.Parallel()
	untested := verdicttest.OfHistory(verdicts.HistoryResult{Tested: &verdicts.Tested{LeaderChanges: []verdicts.LeaderChange{}}})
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
			next := staleLeaderCommand(c, x, new(runs.Info), untested)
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
			if err := errors.Join(c.ParseFlags(strings.Fields(next)), cli.ValidateFlags(c.Flags())); err != nil || next == "" {
				t.Errorf("%s %s: got %q, %v", c.Name(), args, next, err)
			}
		}
	}
}

func TestNextNamesAFaultForTheUsersContainers(t *testing.T) {
	t.Parallel()
	x := experiment.New(experiment.Named("etcd"))
	c := newRunOf(&x)
	if err := errors.Join(c.ParseFlags(strings.Fields("--containers a,b,c --faults none")), cli.ValidateFlags(c.Flags())); err != nil {
		t.Fatal(err)
	}
	untested := verdicttest.OfHistory(verdicts.HistoryResult{Tested: &verdicts.Tested{LeaderChanges: []verdicts.LeaderChange{}}})
	if got := staleLeaderCommand(c, x, new(runs.Info), untested); !strings.HasPrefix(got, "stalemate run etcd --containers a,b,c --faults ") {
		t.Errorf("got %q", got)
	}
}

func TestATrialGetsEachPropertyByItself(t *testing.T) {
	t.Parallel()
	got := flagsOfTrials(systems.Setting{Name: "property", To: &systems.Repeated{"security.protocol=SSL", "ssl.ca.location=my ca"}})
	if len(got) != 2 || got[0].Value != "security.protocol=SSL" || got[1].Value != "ssl.ca.location=my ca" {
		t.Errorf("got %q", got)
	}
}
