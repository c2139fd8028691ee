package runcmd

import (
	"cmp"
	"fmt"
	"os"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"golang.org/x/term"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/hunt"
	"github.com/stalemate-io/stalemate/internal/hunt/servers"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/own"
	"github.com/stalemate-io/stalemate/nemesis"
)

// This file gets the user's confirmation, at a prompt or by --yes, for faults on nodes that stalemate
// did not start. Experiment.Harm decides whether one is needed.

// addYesFlag adds --yes if the system can have nodes that stalemate did not start. An own.System,
// which the user describes in an experiment file, always can.
func addYesFlag(set *pflag.FlagSet, s systems.System) {
	if _, isFromFile := s.(*own.System); !isFromFile && !cli.CanAdopt(s) {
		return
	}
	set.Bool("yes", false, "inject faults into nodes that stalemate did not start, without asking")
	cli.SetFlagGroup(set, systems.GroupFaults, "yes")
}

func hasYesFlag(c *cobra.Command) bool {
	yes, _ := c.Flags().GetBool("yes")
	return yes
}

// confirmHarm sets x.Confirmed if the user has given --yes, or agrees to the harm that the experiment's
// faults and extraFaults would do. It returns an error unless the experiment may go ahead.
func confirmHarm(c *cobra.Command, x *experiment.Experiment, extraFaults ...nemesis.Fault) error {
	if hasYesFlag(c) {
		x.Confirmed = true
		return nil
	}
	harm, err := x.Harm(c.Context(), extraFaults...)
	if harm == "" {
		return cli.ExitOnError(cli.FailureCode(err), err)
	}
	_, isFromFile := x.System.(*own.System)
	isRunOfFile := isFromFile && extraFaults == nil // only a hunt has extra faults
	if isRunOfFile || x.Pods != "" {
		harm += "; --dry-run lists the faults"
	}
	if err := askForConfirmation(c, cmp.Or(x.Name, x.System.Describe().Name), harm); err != nil {
		return cli.ExitWith(cli.ExitUsage, err)
	}
	x.Confirmed = true
	return nil
}

// confirmHunt asks once for all faults that the trials may choose, and passes the answer on to them.
func confirmHunt(c *cobra.Command, h *hunt.Hunt, trials *servers.Lab, x *experiment.Experiment) error {
	// The hunt reports a mistake in the list, and a trial without a confirmation refuses to do harm.
	faults, _ := nemesis.Parse(hunt.FaultsAskedFor(h.Faults), nemesis.Settings{Own: nemesis.OwnFaultsOf(x.System)})
	if err := confirmHarm(c, x, faults...); err != nil {
		return err
	}
	h.HasConfirmedFaults = x.Confirmed
	fresh := trials.New
	trials.New = func() (experiment.Experiment, error) {
		trial, err := fresh()
		trial.Confirmed = x.Confirmed
		return trial, err
	}
	return nil
}

// terminalInput returns the command's standard input if that is a terminal, and otherwise nil.
func terminalInput(c *cobra.Command) *os.File {
	if in, ok := c.InOrStdin().(*os.File); ok && term.IsTerminal(int(in.Fd())) {
		return in
	}
	return nil
}

// askForConfirmation prints "This <harm>.", and returns an error unless the user then types name.
// Without a terminal nobody can answer, so it returns an error that points to --yes.
func askForConfirmation(c *cobra.Command, name, harm string) error {
	in := terminalInput(c)
	if in == nil {
		return fmt.Errorf("this %s. --yes allows it", harm)
	}
	fmt.Fprintf(c.ErrOrStderr(), "This %s. Type %s to continue: ", harm, name)
	var typed string
	if _, err := fmt.Fscanln(in, &typed); err != nil || typed != name {
		return fmt.Errorf("expected %q, found %q: nothing was done", name, typed)
	}
	return nil
}
