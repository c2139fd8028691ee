package runcmd

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/troubles"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file builds the commands that stalemate suggests after a run, on the line that begins with
// "next". Most of them are the user's own command line with a few flags changed.

// faultPlanFlags are the flags besides --faults and --time that choose faults and their timing.
// Without them, a run uses defaults that suit the cluster.
var faultPlanFlags = []string{"schedule", "trouble", "fault-every", "fault-for", "fault-rest", "faults-at-once", "depose-within"}

// staleLeaderCommand suggests how to test reads at a deposed leader, after a run that did not test
// them. The suggestion is the user's command with the system's usual fault for deposing a leader,
// and with the default timing. For example:
//
//	run zookeeper --faults halves --fault-for 1s    the user's command
//	run zookeeper --faults isolate-leader           the suggestion
//
// The result is "" if the run did test such reads, if it stopped early at a violation, if it started
// from a crash image, or if no fault can depose a leader in this cluster.
func staleLeaderCommand(c *cobra.Command, x experiment.Experiment, info *runs.Info, v *verdicts.Verdict) string {
	testedStaleLeader := reports.Untested(v) == ""
	if testedStaleLeader || info.EndedAtViolation() || x.CrashImage != "" {
		return ""
	}
	if v.Warns(verdicts.CodeSingleBroker) { // a single broker cannot be replaced, so suggest a larger cluster
		return "stalemate run " + similarBuiltInSystems(x, systems.Shape{Nodes: 1})[0]
	}
	if f := c.Flags().Lookup("faults"); f == nil || cli.WhyIneffective(c.Flags(), f) != "" { // --faults cannot be used here
		return ""
	}
	// Choose the fault. leftOut collects the user's flags that the suggestion drops.
	description := x.System.Describe()
	leftOut := append([]string{"name", "report", "faults", "time"}, faultPlanFlags...)
	if v.Warns(verdicts.CodeSettledLate) {
		leftOut = append(leftOut, "settle")
	}
	fault := description.Failover.Fault
	if _, isOwnFault := description.Faults[fault]; isOwnFault && x.Adopts() { // the system's own faults do not work in the user's containers
		fault = "isolate-leader"
	}
	// In systems such as Kafka, each key has its own leader, which may need another fault.
	if defaultWorkload := description.Workloads[0]; defaultWorkload.KeyLeaders {
		fault = cmp.Or(description.KeyFailover.Fault, fault)
		// If the run's workload saw no key with a leader, switch back to the default workload.
		if v.Tested.LedKeys == 0 {
			leftOut = append(leftOut, "workload")
			x.Workload = defaultWorkload.Name
		}
	}
	added := []string{"--faults", fault}
	// wasUsual is true if the run already had this fault with the default timing. The suggestion
	// must then differ in its length.
	wasUsual := info.Settings["faults"] == fault && x.Schedule == "" && !slices.ContainsFunc(faultPlanFlags, c.Flags().Changed)
	// Apply the suggestion to x, which is a copy, to see whether it is valid and how long it takes.
	load := x.Load
	x.Faults = fault
	x.Schedule = ""
	x.Trouble = ""
	x.SimulateFaults = x.Place == systems.Simulator
	x.FitLoad() // lengthens x.Load, the duration of the run, if the fault needs more time
	if fault == "" || x.Check() != nil {
		return ""
	}
	switch {
	case wasUsual && info.Repeats == runs.RepeatsUpToLimit: // the run has already done all that the suggestion would
		return ""
	case wasUsual && info.Repeats != runs.RepeatsWithoutTime:
		added = append(added, "--time", max(2*load, x.Load, description.Usual.Load).String())
	}
	return cli.ChangedCommand(c, leftOut, added)
}

// commandToTryNext returns the command to suggest after a run, or "".
//
// Some troubles (prepared schedules of faults) switch off a guard, which is a protection in our
// model of Kafka. If such a run diverged, the suggestion is the same run with the guard on.
// Otherwise the suggestion is a run that tests what this run missed: reordered updates, or else a
// deposed leader.
func commandToTryNext(c *cobra.Command, x experiment.Experiment, info *runs.Info, v *verdicts.Verdict) string {
	trouble, _ := troubles.Named(x.Trouble)
	if v.Class == verdicts.ClassDivergent && slices.Contains(info.GuardsOff, trouble.Guard) {
		added := []string{"--guards-on", trouble.Guard}
		if info.Seed != x.Seed { // the simulator has searched for it
			added = append(added, "--seed", strconv.FormatInt(info.Seed, 10))
		}
		return cli.ChangedCommand(c, []string{"name", "report", "guards-off", "guards-on"}, added)
	}
	return cmp.Or(reorderingCommand(c, info, v), staleLeaderCommand(c, x, info, v))
}

// reorderingCommand suggests a command for a run in which the fault late-push failed to reorder the
// controller's updates. The controller waits up to --push-timeout for a broker to acknowledge an
// update before it sends the next. So with a timeout of 30 s, no update can overtake one that is
// delayed by 6 s. The suggestion sets the timeout to half of the delay, here 3 s.
//
// The result is "" for other runs. It is also "" for a run with --schedule, whose delays do not
// come from --fault-for. The warning of such a run already names the timeout to use.
func reorderingCommand(c *cobra.Command, info *runs.Info, v *verdicts.Verdict) string {
	delay, _ := time.ParseDuration(info.Settings["fault-for"])
	timeout, _ := time.ParseDuration(info.Settings["push-timeout"])
	delayFitsTimeout := delay != 0 && delay <= timeout
	// The system reports updates that it could not reorder in a warning with CodeSystemRemark.
	if !delayFitsTimeout || info.Settings["schedule"] != "" || !v.Warns(verdicts.CodeSystemRemark) {
		return ""
	}
	if !slices.ContainsFunc(v.Tested.Faults, func(f verdicts.TestedFault) bool { return f.Name == "late-push" }) {
		return ""
	}
	return cli.ChangedCommand(c, []string{"name", "report", "push-timeout"}, []string{"--push-timeout", (delay / 2).String()})
}
