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
	"github.com/stalemate-io/stalemate/internal/troubles"
	"github.com/stalemate-io/stalemate/reports"
	"github.com/stalemate-io/stalemate/runs"
	"github.com/stalemate-io/stalemate/systems"
)

// experimentFile is the annotation of a command that runs a file, and has the name of that file.
const experimentFile = "experiment-file"

// faultPlanFlags choose faults and their times, besides --faults and --time. Left out, these follow the cluster.
var faultPlanFlags = []string{"schedule", "trouble", "fault-every", "fault-for", "fault-rest", "faults-at-once", "depose-within"}

// staleLeaderCommand returns the command that tests stale-leader reads on the cluster of a run that did
// not. It is empty if the run did, if it was stopped at a violation, or if no fault can depose a leader there.
func staleLeaderCommand(c *cobra.Command, x experiment.Experiment, v *checker.Verdict) string {
	if reports.Untested(v) == "" || v.Warns(checker.CodeStoppedEarly) {
		return ""
	}
	if v.Warns(checker.CodeSingleBroker) { // no fault and no longer run would help
		return "stalemate run " + similarBuiltInSystems(x, systems.Shape{Nodes: 1})[0]
	}
	if f := c.Flags().Lookup("faults"); f == nil || ineffective(c.Flags(), f) != "" {
		return ""
	}
	d := x.System.Describe()
	leftOut := append([]string{"name", "report", "faults", "time"}, faultPlanFlags...)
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
	// Only a longer run is left to try if the faults were the usual ones.
	wasUsual := x.Faults == fault && x.Schedule == "" && !slices.ContainsFunc(faultPlanFlags, c.Flags().Changed)
	load := x.Load
	x.Faults = fault
	x.Schedule = ""
	x.Trouble = ""
	x.SimulateFaults = x.Place == systems.Simulator
	x.FitLoad()
	if fault == "" || x.Check() != nil {
		return ""
	}
	if wasUsual {
		added = append(added, "--time", max(2*load, x.Load, d.Usual.Load).String())
	}
	return changedCommand(c, leftOut, added)
}

// commandToTryNext returns the command that is worth trying after a run, or "".
func commandToTryNext(c *cobra.Command, x experiment.Experiment, info *runs.Info, v *checker.Verdict) string {
	trouble, _ := troubles.Named(x.Trouble)
	if v.Verdict == checker.ClassDivergent && slices.Contains(info.GuardsOff, trouble.Guard) {
		return changedCommand(c, []string{"name", "report", "guards-off", "guards-on"}, []string{"--guards-on", trouble.Guard})
	}
	return cmp.Or(reorderingCommand(c, info, v), staleLeaderCommand(c, x, v))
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

// changedCommand returns a command without some flags, and with some more words.
func changedCommand(c *cobra.Command, leftOut, added []string) string {
	parent := "stalemate run"
	if c.HasParent() {
		parent = c.Parent().CommandPath()
	}
	words := []string{parent, shell.Word(cmp.Or(c.Annotations[experimentFile], c.Name()))}
	c.Flags().Visit(func(f *pflag.Flag) {
		if !slices.Contains(leftOut, currentFlag(f).Name) {
			words = append(words, flagWords(f)...)
		}
	})
	return strings.Join(append(words, added...), " ")
}

// serveCommand returns the command that shows the runs of a command.
func serveCommand(c *cobra.Command) string {
	words := []string{"stalemate", "serve"}
	if f := c.Flags().Lookup("store"); f != nil && f.Value.String() != "store" {
		words = append(words, flagWords(f)...)
	}
	return strings.Join(words, " ")
}

// typedValue returns the value of a flag as it is typed.
func typedValue(f *pflag.Flag) string {
	text := f.Value.String()
	if _, isList := f.Value.(pflag.SliceValue); isList {
		return text[1 : len(text)-1] // without the brackets
	}
	return text
}

// repeatedValues returns the values of a setting that is given once for each, or nil for another one.
func repeatedValues(setting systems.Setting) []string {
	switch to := setting.To.(type) {
	case *systems.Repeated:
		return to.Concealed()
	case *systems.Overrides, systems.Lines:
		return strings.Split(setting.String(), "\n")
	}
	return nil
}

// flagWords returns how a flag with its present value is typed.
func flagWords(f *pflag.Flag) (words []string) {
	setting, _ := f.Value.(systems.Setting)
	for _, value := range repeatedValues(setting) {
		words = append(words, "--"+f.Name, shell.Word(value))
	}
	value := typedValue(f)
	switch {
	case words != nil:
		return words
	case f.NoOptDefVal == "":
		return []string{"--" + f.Name, shell.Word(value)}
	case value == f.NoOptDefVal:
		return []string{"--" + f.Name}
	}
	return []string{"--" + f.Name + "=" + shell.Word(value)}
}
