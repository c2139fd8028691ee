package runcmd

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/nemesis"
)

// This file warns about flags that have no effect. Normally such a flag is an error (see
// cli.ValidateFlags), because whoever sets a flag relies on it. The exceptions here keep working the
// scripts that were written for earlier releases.

// toleratedFlags lists, for each command, the flags that an earlier release accepted even where
// they had no effect. They get a warning instead of an error. If a flag has been renamed since,
// only its old name is tolerated.
var toleratedFlags = map[string]string{
	"run push":        "faults fault-for fault-every trouble brokers controllers guards-off guards-on",
	"run kraft":       "faults fault-for fault-every trouble brokers controllers guards-off guards-on",
	"run zookeeper":   "faults fault-for fault-every delay servers tick-time sync-limit",
	"run kafka-zk":    "fault-for fault-every",
	"run kafka-kraft": "fault-for fault-every",
	"compare":         "faults store load settle workers",
}

// TolerateIneffectiveFlags prints a warning for each of the toleratedFlags that was given and has
// no effect. A flag has no effect if its prerequisite is missing, as --fault-for needs --faults.
// The function then removes the prerequisites (the annotation PrerequisiteAnnotation), so that the flag is
// not refused later. An unknown name in --faults is still an error, even if the flag is ignored.
//
// Two special cases come first: a --trouble that only the simulator has, and --max-outage 0s.
func TolerateIneffectiveFlags(c *cobra.Command) error {
	if err := restrictSimulatorOnlyTrouble(c); err != nil {
		return err
	}
	set := c.Flags()
	if limit, err := set.GetDuration(cli.MaxOutageFlag); err == nil && limit == 0 && set.Changed(cli.MaxOutageFlag) {
		cli.WarnIgnored(c, cli.MaxOutageFlag, "0s means no limit")
	}
	command := strings.TrimPrefix(c.CommandPath(), c.Root().Name()+" ")
	names := strings.Fields(toleratedFlags[command])
	var ignored []*pflag.Flag
	set.Visit(func(f *pflag.Flag) {
		if !slices.Contains(names, f.Name) {
			return
		}
		// No release accepted faults other than "none" with --on connect, so that stays an error.
		if f.Name == "faults" && cli.IsSet(set, "--faults") && cli.IsSet(set, "--on connect") {
			return
		}
		if why := cli.WhyIneffective(set, f); why != "" {
			cli.WarnIgnored(c, f.Name, "it "+why)
			ignored = append(ignored, f)
		}
	})
	// Remove the prerequisites only after all warnings. Otherwise an ignored flag would look
	// effective, and a later warning could recommend it.
	for _, f := range ignored {
		delete(cli.CurrentFlag(f).Annotations, cli.PrerequisiteAnnotation)
		if f.Name != "faults" {
			continue
		}
		var allSystems nemesis.Settings
		for _, s := range experiment.Systems() {
			allSystems.Own = append(allSystems.Own, nemesis.OwnFaultsOf(s)...)
		}
		if _, err := nemesis.Parse(f.Value.String(), allSystems); err != nil {
			return fmt.Errorf("--faults: %w", err)
		}
	}
	return nil
}
