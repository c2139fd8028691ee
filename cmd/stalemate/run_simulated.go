package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/internal/troubles"
	"github.com/stalemate-io/stalemate/systems"
)

// realDefault is the annotation of a flag whose default is not meant for the simulator.
const realDefault = "real-default"

// markFaultsDefaultAsReal marks the default of --faults as one for real nodes, if a run can be simulated.
func markFaultsDefaultAsReal(set *pflag.FlagSet, places []systems.Place) {
	if slices.Contains(places, systems.Simulator) {
		annotate(set.Lookup("faults"), realDefault, "true")
	}
}

// dropRealDefaults empties such flags in a simulated run, so that the flags that need them are known
// to have no effect.
func dropRealDefaults(set *pflag.FlagSet) (err error) {
	set.VisitAll(func(f *pflag.Flag) {
		if err == nil && annotation(f, realDefault) != "" && !f.Changed && isSet(set, "--on "+string(systems.Simulator)) {
			err = f.Value.Set("")
		}
	})
	return err
}

// simulateGivenFaults makes the simulator play --faults. They replace the default trouble, but not one
// that was given.
func simulateGivenFaults(set *pflag.FlagSet, x *experiment.Experiment) {
	if x.Place != systems.Simulator || !set.Changed("faults") {
		return
	}
	x.SimulateFaults = true
	if !set.Changed("trouble") {
		x.Trouble = ""
	}
}

// restrictSimulatorOnlyTrouble says where --trouble has an effect, if a run names one that only the simulator has.
func restrictSimulatorOnlyTrouble(c *cobra.Command) error {
	f := c.Flags().Lookup("trouble")
	if f == nil || !f.Changed || c.Parent().Name() != "run" || !slices.Contains([]string{"storm", "none"}, f.Value.String()) {
		return nil
	}
	if annotation(c.Flags().Lookup("faults"), realDefault) == "" {
		return fmt.Errorf("--trouble %s works only in the simulator; use --faults, or one of %s", f.Value, strings.Join(troubles.Names(), ", "))
	}
	onlyWith(c.Flags(), "--on sim", "faults", f.Name)
	return nil
}
