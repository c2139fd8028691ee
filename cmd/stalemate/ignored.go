package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/internal/troubles"
	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/systems"
)

// toleratedFlags lists, by command, the flags that a release accepted where they have no effect.
// Scripts may still pass them, so they get a warning. All others are refused there, also
// the present names of these flags.
var toleratedFlags = map[string]string{
	"run push":        "faults fault-for fault-every trouble brokers controllers guards-off guards-on",
	"run kraft":       "faults fault-for fault-every trouble brokers controllers guards-off guards-on",
	"run zookeeper":   "faults fault-for fault-every delay servers tick-time sync-limit",
	"run kafka-zk":    "fault-for fault-every",
	"run kafka-kraft": "fault-for fault-every",
	"compare":         "faults store load settle workers",
}

// tolerateIneffectiveFlags warns of the tolerated flags that have no effect, and keeps effective from
// refusing them. A word that names no fault is an error even there.
func tolerateIneffectiveFlags(c *cobra.Command) error {
	if err := restrictSimulatorOnlyTrouble(c); err != nil {
		return err
	}
	set := c.Flags()
	if limit, err := set.GetDuration(maxOutageFlag); err == nil && limit == 0 && set.Changed(maxOutageFlag) {
		warnIgnored(c, maxOutageFlag, "0s means no limit")
	}
	names := strings.Fields(toleratedFlags[strings.TrimPrefix(c.CommandPath(), c.Root().Name()+" ")])
	var ignored []*pflag.Flag
	set.Visit(func(f *pflag.Flag) {
		// No release accepted faults for a cluster that somebody else runs.
		if !slices.Contains(names, f.Name) || (f.Name == "faults" && isSet(set, "--faults") && isSet(set, "--on connect")) {
			return
		}
		if why := ineffective(set, f); why != "" {
			warnIgnored(c, f.Name, "it "+why)
			ignored = append(ignored, f)
		}
	})
	for _, f := range ignored { // only now, or a warning could suggest one of them
		delete(currentFlag(f).Annotations, besideOthers)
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

// warnIgnored says that a flag has no effect.
func warnIgnored(c *cobra.Command, flag, why string) {
	_ = printMessage(c.ErrOrStderr(), fmt.Sprintf("warning: --%s has no effect: %s", flag, why))
}

// warnOfFaultTimingWithTrouble names the flags for random faults, if a trouble's schedule takes the place of those.
func warnOfFaultTimingWithTrouble(c *cobra.Command, x experiment.Experiment) {
	if _, ok := troubles.Named(x.Trouble); !ok || x.Place == systems.Simulator || c.Flags().Changed("faults") {
		return
	}
	for _, name := range []string{"fault-every", "fault-for", "faults-at-once", "delay"} {
		if c.Flags().Changed(name) {
			warnIgnored(c, name, "a trouble has its own faults and times; edit the "+experiment.ScheduleFile+" of its run, and add --schedule")
		}
	}
}
