package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/internal/hunt"
	"github.com/stalemate-io/stalemate/internal/hunt/servers"
	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/places/kubernetes"
	"github.com/stalemate-io/stalemate/systems"
)

// addDryRunFlag adds --dry-run to a command that has --pods.
func addDryRunFlag(set *pflag.FlagSet) {
	if set.Lookup("pods") == nil {
		return
	}
	set.Bool("dry-run", false, "with --pods, check the permissions and print the plan, but change nothing")
	setFlagGroup(set, systems.GroupFaults, "dry-run")
	onlyWith(set, "--pods", "", "dry-run")
}

func isDryRun(c *cobra.Command) bool {
	dry, _ := c.Flags().GetBool("dry-run")
	return dry
}

// prepareRunInPods finds the pods of a run, if it has any, and reports whether it may begin.
func prepareRunInPods(c *cobra.Command, x *experiment.Experiment) (goOn bool, err error) {
	if x.Pods == "" {
		return true, nil
	}
	pods, _, err := findAndConfirmPods(c, x)
	if err != nil || !isDryRun(c) {
		return err == nil, err
	}
	if err := x.Rehearse(c.Context(), pods.Names(), c.OutOrStdout()); err != nil {
		return false, &exitError{exitUsage, err}
	}
	return false, nil
}

// prepareHuntInPods makes all trials of a hunt use the same pods and helpers, until end is called. end is nil if the
// hunt may not begin.
func prepareHuntInPods(c *cobra.Command, h *hunt.Hunt, trials *servers.Lab, x experiment.Experiment) (end func(), err error) {
	x.Faults = "none"
	x.Schedule = ""
	shapes := experiment.Shapes(x.System) // the last is that of pods, before these were seen
	faults, err := h.PossibleFaults(shapes[len(shapes)-1])
	if err != nil {
		return nil, err
	}
	pods, needs, err := findAndConfirmPods(c, &x, faults...)
	if err != nil {
		return nil, err
	}
	if isDryRun(c) {
		var kinds []string
		for _, f := range faults {
			kind := f.Name()
			if h.Faults == "" && f.Target() != "" { // there are hundreds
				kind = f.Action()
			}
			if !slices.Contains(kinds, kind) {
				kinds = append(kinds, kind)
			}
		}
		_, err := fmt.Fprintf(c.OutOrStdout(), "for %v, trials choose from these faults, as far as the cluster can have them: %s\n", h.For, strings.Join(kinds, ", "))
		return nil, err
	}
	fresh := trials.New
	trials.New = func() (experiment.Experiment, error) {
		trial, err := fresh()
		trial.UsePods(pods)
		return trial, err
	}
	endHelpers := pods.KeepHelpers(needs)
	return func() {
		if err := endHelpers(); err != nil {
			_ = printMessage(c.ErrOrStderr(), "warning: "+err.Error())
		}
	}, nil
}

// findAndConfirmPods finds the pods of an experiment, checks that the cluster allows its faults and further ones, and
// shows the pods. Unless it is a dry run, the user has to agree to any fault.
func findAndConfirmPods(c *cobra.Command, x *experiment.Experiment, extraFaults ...nemesis.Fault) (pods *kubernetes.Pods, needs kubernetes.Needs, err error) {
	var hasFaults bool
	if pods, err = x.FindPods(c.Context()); err == nil {
		needs, hasFaults, err = x.PodNeeds(extraFaults...)
	}
	if err == nil {
		err = pods.Check(c.Context(), needs)
	}
	if err != nil {
		return nil, needs, &exitError{failureCode(err), err}
	}
	if isDryRun(c) {
		printPods(c.OutOrStdout(), pods, needs)
		return pods, needs, nil
	}
	printPods(c.ErrOrStderr(), pods, needs)
	if !hasFaults || hasYesFlag(c) {
		return pods, needs, nil
	}
	if err := askForConfirmation(c, cmp.Or(x.Name, x.System.Describe().Name), "injects faults into these pods", "--dry-run lists the faults"); err != nil {
		return nil, needs, &exitError{exitUsage, err}
	}
	return pods, needs, nil
}

func printPods(w io.Writer, pods *kubernetes.Pods, needs kubernetes.Needs) {
	fmt.Fprintf(w, "%s, pods %s\n", pods.Where(), strings.Join(pods.Names(), ", "))
	fmt.Fprintln(w, "Each pod gets helpers, as ephemeral containers. They end with the run, but Kubernetes\nkeeps their record until the pod is replaced.")
	for _, risk := range pods.Risks(needs) {
		_ = printMessage(w, "warning: "+risk)
	}
}
