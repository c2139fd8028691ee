package runcmd

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// acceptCommand does what "stalemate run" does with its flags before it starts anything.
func acceptCommand(system string, args []string) (runs.Info, error) {
	x := experiment.New(experiment.Named(system))
	c := newRunOf(&x)
	if err := c.ParseFlags(args); err != nil {
		return runs.Info{}, err
	}
	if err := errors.Join(DropRealDefaults(c.Flags()), cli.ValidateFlags(c.Flags())); err != nil {
		return runs.Info{}, err
	}
	if ignored := x.IgnoredByTrouble(c.Flags().Changed); len(ignored) > 0 {
		return runs.Info{}, fmt.Errorf("the trouble ignores %s", ignored)
	}
	x.AdjustToGiven(c.Flags().Changed)
	return x.RunInfo()
}

var advisedFlag = regexp.MustCompile(`--([a-z-]+)`)

// advisedFlags returns each flag that any advice on a run names.
func advisedFlags(info *runs.Info) (flags []string) {
	advice := strings.Join([]string{info.AdviseRaising(runs.AdvisableFlags()...), info.AdviseMoreFaults(), info.AdviseLongerFaults()}, " ")
	for _, match := range advisedFlag.FindAllStringSubmatch(advice, -1) {
		flags = append(flags, match[1])
	}
	return flags
}

func TestTheCommandAcceptsEachFlagThatItsResultAdvises(t *testing.T) {
	needs.Declare(t, needs.Slow)
	t.Parallel()
	schedule := filepath.Join(t.TempDir(), "faults.txt")
	if err := os.WriteFile(schedule, []byte("at 1s for 2s kill-node\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	values := map[string]string{"time": "10m", "clients": "40", "rate": "10", "fault-rest": "1s"} // the others are durations
	commands := [][]string{
		nil, {"--time", "5m"}, {"--faults", "none"}, {"--faults", "pause-leader"}, {"--faults", "pause-leader", "--fault-for", "2s"},
		{"--schedule", schedule}, {"--trouble", "reordered-push"}, {"--trouble", "last-replica"},
	}
	places := [][]string{nil, {"--on", "local"}, {"--on", "docker"}, {"--on", "connect", "--addr", "127.0.0.1:1"}, {"--containers", "a,b,c"}}
	for _, s := range experiment.Systems() {
		system := s.Describe().Name
		advised := 0
		for _, place := range places {
			for _, command := range commands {
				args := slices.Concat(place, command)
				info, err := acceptCommand(system, args)
				if err != nil { // not every system has every place and fault
					continue
				}
				for _, flag := range advisedFlags(&info) {
					advised++
					if _, err := acceptCommand(system, slices.Concat(args, []string{"--" + flag, cmp.Or(values[flag], "7s")})); err != nil {
						t.Errorf("run %s %s advises --%s: %v", system, args, flag, err)
					}
				}
			}
		}
		if advised == 0 {
			t.Errorf("no command of %s was accepted", system)
		}
	}
}

func TestASlowKafkaCanBeGivenMoreTime(t *testing.T) {
	t.Parallel()
	for _, system := range []string{"kafka-zk", "kafka-kraft"} {
		info, err := acceptCommand(system, []string{"--on", "docker", "--trouble", "reordered-push"})
		if err != nil || !info.CanChange(runs.FlagOpTimeout) {
			t.Errorf("%s has no --op-timeout: %v", system, err)
		}
	}
}
