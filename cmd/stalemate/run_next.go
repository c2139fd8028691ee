package main

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/internal/shell"
	"github.com/stalemate-io/stalemate/reports"
	"github.com/stalemate-io/stalemate/runs"
	"github.com/stalemate-io/stalemate/systems"
)

// experimentFile is the annotation of a command that runs a file, and has the name of that file.
const experimentFile = "experiment-file"

// flagsOfFaults choose faults and their times. Left out, these follow the cluster.
var flagsOfFaults = []string{"faults", "schedule", "trouble", "fault-every", "fault-for", "fault-rest", "faults-at-once", "depose-within", "time"}

// staleLeaderCommand returns the command that tests stale-leader reads on the cluster of a run that did
// not. It is empty if the run did, if it was stopped at a violation, or if no fault can depose a leader there.
func staleLeaderCommand(c *cobra.Command, x experiment.Experiment, v *checker.Verdict) string {
	if reports.Untested(v) == "" || v.Warns(checker.CodeStoppedEarly) {
		return ""
	}
	d := x.System.Describe()
	leftOut := append([]string{"name", "report"}, flagsOfFaults...)
	fault := d.Failover.Fault
	if _, own := d.Faults[fault]; own && x.Adopts() { // it needs nodes that a run has started
		fault = "isolate-leader"
	}
	if d.Workloads[0].KeyLeaders {
		fault = cmp.Or(d.KeyFailover.Fault, fault)
	}
	if d.Workloads[0].KeyLeaders && v.Tested.LedKeys == 0 { // only the usual workload reads at these leaders
		leftOut = append(leftOut, "workload")
		x.Workload = d.Workloads[0].Name
	}
	added := []string{"--faults", fault}
	if x.Faults == fault && x.Schedule == "" && !slices.ContainsFunc(flagsOfFaults[1:], c.Flags().Changed) {
		added = append(added, "--time", (2 * x.Load).String())
	}
	x.Faults = fault
	x.Schedule = ""
	x.SimulateFaults = x.Place == systems.Simulator
	x.FitLoad()
	if fault == "" || x.Check() != nil {
		return ""
	}
	return changedCommand(c, leftOut, added)
}

// reorderingCommand returns the command with which late pushes are overtaken, if a run's controller waited for
// them. A schedule has delays of its own, for which the run's warning names the timeout.
func reorderingCommand(c *cobra.Command, info *runs.Info, v *checker.Verdict) string {
	late, _ := time.ParseDuration(info.Settings["fault-for"])
	timeout, _ := time.ParseDuration(info.Settings["push-timeout"])
	if late == 0 || late > timeout || info.Settings["schedule"] != "" || !v.Warns(checker.CodeSystemRemark) {
		return ""
	}
	if !slices.ContainsFunc(v.Tested.Faults, func(f checker.TestedFault) bool { return f.Name == "late-push" }) {
		return ""
	}
	return changedCommand(c, []string{"name", "report", "push-timeout"}, []string{"--push-timeout", (late / 2).String()})
}

// changedCommand returns the command of a run without some flags, and with some more words.
func changedCommand(c *cobra.Command, leftOut, added []string) string {
	words := []string{"stalemate", "run", shell.Word(cmp.Or(c.Annotations[experimentFile], c.Name()))}
	c.Flags().Visit(func(f *pflag.Flag) {
		if !slices.Contains(leftOut, f.Name) {
			words = append(words, flagWords(f)...)
		}
	})
	return strings.Join(append(words, added...), " ")
}

// flagWords returns how a flag with its present value is typed.
func flagWords(f *pflag.Flag) []string {
	value := f.Value.String()
	if list, ok := f.Value.(pflag.SliceValue); ok {
		value = strings.Join(list.GetSlice(), ",")
	}
	switch {
	case f.NoOptDefVal == "":
		return []string{"--" + f.Name, shell.Word(value)}
	case value == f.NoOptDefVal:
		return []string{"--" + f.Name}
	}
	return []string{"--" + f.Name + "=" + shell.Word(value)}
}
