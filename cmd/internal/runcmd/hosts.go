package runcmd

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/hunt"
	"github.com/stalemate-io/stalemate/internal/hunt/servers"
	"github.com/stalemate-io/stalemate/internal/places/ssh"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/nemesis"
)

// This file prepares run, hunt and doctor for --ssh, which tests a cluster on the user's own hosts. The hosts, their
// servers and the faults are shown before the user has to confirm. --dry-run stops after that.

// prepareRunOnHosts connects to the hosts of a run, and shows them with the faults. The caller must call end after the
// run. end is nil if the run should not start, after an error or a dry run.
func prepareRunOnHosts(c *cobra.Command, x *experiment.Experiment) (end func(), err error) {
	hosts, err := connectAndShowHosts(c, x)
	if err != nil {
		return nil, err
	}
	if err := x.Rehearse(c.Context(), x.HostNames(), planOutput(c)); err != nil || isDryRun(c) {
		hosts.Close()
		return nil, cli.ExitOnError(cli.ExitUsage, err)
	}
	return hosts.Close, nil
}

// prepareHuntOnHosts is like prepareRunOnHosts for a hunt. All its trials share the connections.
func prepareHuntOnHosts(c *cobra.Command, h *hunt.Hunt, trials *servers.Lab, x *experiment.Experiment) (end func(), err error) {
	shapes := experiment.Shapes(x.System)
	shape := shapes[len(shapes)-1]
	shape.Pods = false
	faults, err := h.PossibleFaults(shape)
	if err != nil {
		return nil, err
	}
	hosts, err := connectAndShowHosts(c, x, faults...)
	if err != nil {
		return nil, err
	}
	if err := printHuntFaults(planOutput(c), h, faults); err != nil || isDryRun(c) {
		hosts.Close()
		return nil, err
	}
	fresh := trials.New
	trials.New = func() (experiment.Experiment, error) {
		trial, err := fresh()
		trial.UseHosts(hosts)
		return trial, err
	}
	return hosts.Close, nil
}

func connectAndShowHosts(c *cobra.Command, x *experiment.Experiment, extraFaults ...nemesis.Fault) (*ssh.Hosts, error) {
	fmt.Fprintln(c.ErrOrStderr(), "logging in to", english.List(x.HostNames()))
	hosts, lines, err := x.ConnectHosts(c.Context(), extraFaults...)
	for _, line := range lines {
		fmt.Fprintln(planOutput(c), line)
	}
	return hosts, cli.ExitOnError(cli.FailureCode(err), err)
}

// diagnoseHosts prints whether the hosts allow faults. The command fails unless all do.
func diagnoseHosts(c *cobra.Command, destinations []string, asJSON bool) error {
	choice := ssh.Choice{Destinations: destinations}
	if err := choice.Check(); err != nil {
		return fmt.Errorf("--ssh: %w", err)
	}
	var findings []finding
	for _, d := range ssh.Diagnose(c.Context(), choice) {
		host := finding{Name: d.Name, Found: d.Err == nil, Required: true, Where: d.Machine, Note: strings.Join(d.Servers, "; ")}
		findings = append(findings, whyMissing(host, d.Err))
	}
	return printPlaceDiagnosis(c, findings, asJSON)
}
