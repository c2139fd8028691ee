package runcmd

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/hunt"
	"github.com/stalemate-io/stalemate/internal/hunt/servers"
	"github.com/stalemate-io/stalemate/internal/places/kubernetes"
	"github.com/stalemate-io/stalemate/nemesis"
)

// This file prepares run and hunt for --pods, which tests a cluster in the user's Kubernetes pods.
// Faults are injected by helpers: ephemeral containers that stalemate adds to each pod. Before
// that, the pods are shown to the user, who has to confirm. --dry-run stops after printing the
// plan.

// prepareRunInPods finds and shows the pods of a run. goOn reports whether the run should start.
// It is true for a run without --pods, and false after an error or a dry run.
func prepareRunInPods(c *cobra.Command, x *experiment.Experiment) (goOn bool, err error) {
	if x.Pods == "" {
		return true, nil
	}
	pods, _, err := findAndShowPods(c, x)
	if err != nil || !isDryRun(c) {
		return err == nil, err
	}
	return false, cli.ExitOnError(cli.ExitUsage, x.Rehearse(c.Context(), pods.Names(), c.OutOrStdout()))
}

// prepareHuntInPods finds and shows the pods of a hunt, and makes all its trials share these
// pods and their helpers. The caller must call end after the hunt, to stop the helpers. end is nil
// if the hunt should not start, after an error or a dry run.
func prepareHuntInPods(c *cobra.Command, h *hunt.Hunt, trials *servers.Lab, x *experiment.Experiment) (end func(), err error) {
	// Each trial (one run of the hunt) chooses its own faults. So check the pods' permissions for
	// all faults that a trial may choose.
	// A shape says which faults a cluster allows. The pods have not been found yet, so use the last
	// of the system's shapes, which describes the user's containers or pods in general.
	shapes := experiment.Shapes(x.System)
	faults, err := h.PossibleFaults(shapes[len(shapes)-1])
	if err != nil {
		return nil, err
	}
	pods, needs, err := findAndShowPods(c, x, faults...)
	if err != nil {
		return nil, err
	}
	if isDryRun(c) {
		return nil, printHuntFaults(c.OutOrStdout(), h, faults)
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
			_ = cli.PrintMessage(c.ErrOrStderr(), "warning: "+err.Error())
		}
	}, nil
}

// findAndShowPods finds the pods of an experiment, and prints them. It checks that Kubernetes
// permits the experiment's faults and extraFaults, and returns what these faults need.
func findAndShowPods(c *cobra.Command, x *experiment.Experiment, extraFaults ...nemesis.Fault) (pods *kubernetes.Pods, needs kubernetes.Needs, err error) {
	if pods, err = x.FindPods(c.Context()); err == nil {
		needs, err = x.PodNeeds(extraFaults...)
	}
	if err == nil {
		err = pods.Check(c.Context(), needs)
	}
	if err != nil {
		return nil, needs, cli.ExitWith(cli.FailureCode(err), err)
	}
	printPods(planOutput(c), pods, needs)
	return pods, needs, nil
}

func printPods(w io.Writer, pods *kubernetes.Pods, needs kubernetes.Needs) {
	fmt.Fprintf(w, "%s, pods %s\n", pods.Where(), strings.Join(pods.Names(), ", "))
	fmt.Fprintln(w, "Each pod gets helpers, as ephemeral containers. They end with the run, but Kubernetes\nkeeps their record until the pod is replaced.")
	for _, risk := range pods.Risks(needs) {
		_ = cli.PrintMessage(w, "warning: "+risk)
	}
}
