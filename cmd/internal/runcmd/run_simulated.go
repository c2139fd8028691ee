package runcmd

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/troubles"
)

// This file reconciles --faults and --trouble for systems that run both in the simulator and on
// real nodes. By default, real nodes get random faults from --faults. The simulator instead gets a
// trouble, which is a prepared schedule of faults, and injects --faults only if the user gives that
// flag.
//
// Flags carry annotations (key-value pairs of package pflag). The command reads them before a run,
// to refuse each given flag that would have no effect.

// markFaultsDefaultAsReal annotates --faults with RealDefaultAnnotation if the system can run in the
// simulator.
func markFaultsDefaultAsReal(set *pflag.FlagSet, places []systems.Place) {
	if slices.Contains(places, systems.Simulator) {
		cli.Annotate(set.Lookup("faults"), cli.RealDefaultAnnotation, "true")
	}
}

// DropRealDefaults clears the default of each flag with RealDefaultAnnotation if the run is simulated. Flags
// that depend on such a flag, as --fault-for depends on --faults, are then recognized as having no
// effect.
func DropRealDefaults(set *pflag.FlagSet) (err error) {
	set.VisitAll(func(f *pflag.Flag) {
		usesRealDefault := cli.Annotation(f, cli.RealDefaultAnnotation) != "" && !f.Changed
		if err == nil && usesRealDefault && cli.IsSet(set, "--on "+string(systems.Simulator)) {
			err = f.Value.Set("")
		}
	})
	return err
}

// RestrictSimulatorOnlyTrouble handles "run --trouble storm" and "run --trouble none", which only
// the simulator supports. For a system that cannot be simulated, it returns an error. Otherwise it
// declares that the flag needs --on sim, so that the usual checks of flags report a wrong --on.
func RestrictSimulatorOnlyTrouble(c *cobra.Command) error {
	f := c.Flags().Lookup("trouble")
	if f == nil || !f.Changed || c.Parent().Name() != "run" {
		return nil
	}
	if trouble := f.Value.String(); trouble != "storm" && trouble != "none" {
		return nil
	}
	// markFaultsDefaultAsReal has annotated --faults exactly if the system can be simulated.
	canSimulate := cli.Annotation(c.Flags().Lookup("faults"), cli.RealDefaultAnnotation) != ""
	if !canSimulate {
		return fmt.Errorf("--trouble %s works only in the simulator; use --faults, or one of %s", f.Value, strings.Join(append(troubles.NamesOfMetadata(), troubles.LastReplica), ", "))
	}
	// Without the prerequisite, the user is told to use the alternative flag instead of --trouble.
	const prerequisite, alternativeFlag = "--on sim", "faults"
	cli.OnlyWith(c.Flags(), prerequisite, alternativeFlag, f.Name)
	return nil
}
