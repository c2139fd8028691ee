package runcmd

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"golang.org/x/term"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/systems/own"
)

// This file handles tests of nodes that the user provides instead of letting stalemate start them:
// a Compose project, named containers, or Kubernetes pods. The code calls this adopting the nodes.
// Faults can damage such nodes, so the user has to confirm them at a prompt or with --yes.

// addYesFlag adds --yes if the system can have nodes that stalemate did not start. An own.System,
// which the user describes in an experiment file, always can.
func addYesFlag(set *pflag.FlagSet, s systems.System) {
	switch _, isFromFile := s.(*own.System); {
	case cli.CanAdopt(s):
		set.Bool("yes", false, "kill containers that stalemate did not start, and inject faults into pods, without asking")
	case isFromFile:
		set.Bool("yes", false, "inject faults into nodes that stalemate did not start, without asking")
	default:
		return
	}
	cli.SetFlagGroup(set, systems.GroupFaults, "yes")
}

func hasYesFlag(c *cobra.Command) bool {
	yes, _ := c.Flags().GetBool("yes")
	return yes
}

// confirmKills asks for confirmation if an experiment would kill containers that stalemate did not
// start, or containers that lose their data on a tmpfs when killed. It returns an error unless the
// experiment may go ahead.
func confirmKills(c *cobra.Command, x experiment.Experiment) error {
	if hasYesFlag(c) {
		return nil
	}
	harm, err := describeHarmOfKills(c, x)
	if err != nil {
		return cli.ExitWith(cli.FailureCode(err), err)
	}
	if harm == "" {
		return nil
	}
	err = askForConfirmation(c, cmp.Or(x.Name, x.System.Describe().Name), harm, "pauses and partitions need no permission")
	return cli.ExitOnError(cli.ExitUsage, err)
}

// describeHarmOfKills returns the harm that needs confirmation, as a phrase such as "kills and
// restarts containers that stalemate did not start". It returns "" if there is none.
func describeHarmOfKills(c *cobra.Command, x experiment.Experiment) (string, error) {
	killsAdopted, err := x.KillsRunningContainers(c.Context())
	if err != nil {
		return "", err
	}
	if s, ok := x.System.(*own.System); ok && terminalInput(c) == nil {
		if choice, _ := s.Choice(); choice.Compose != "" {
			// Earlier releases did not ask before killing the containers of an experiment file's
			// Compose project. Scripts, which have no terminal, rely on that.
			killsAdopted = false
		}
	}
	var harm []string
	if killsAdopted {
		harm = append(harm, "kills and restarts containers that stalemate did not start")
	}
	tmpfs, err := x.KillsEmptyTmpfs(c.Context())
	// If killsAdopted is set, the error can wait: the user is asked anyway, and the run will report it.
	if err != nil && !killsAdopted {
		return "", err
	}
	folders := xslices.ConvertAll(slices.Sorted(maps.Keys(tmpfs)), func(name string) string { return strings.Join(tmpfs[name], " and ") + " of " + name })
	if len(folders) > 0 {
		harm = append(harm, "loses the files on a tmpfs with each kill ("+strings.Join(folders, ", ")+")")
	}
	return strings.Join(harm, ", and "), nil
}

// terminalInput returns the command's standard input if that is a terminal, and otherwise nil.
func terminalInput(c *cobra.Command) *os.File {
	if in, ok := c.InOrStdin().(*os.File); ok && term.IsTerminal(int(in.Fd())) {
		return in
	}
	return nil
}

// askForConfirmation prints "This <action>; <hint>.", and returns an error unless the user then
// types name. Without a terminal nobody can answer, so it returns an error that points to --yes.
func askForConfirmation(c *cobra.Command, name, action, hint string) error {
	in := terminalInput(c)
	if in == nil {
		return fmt.Errorf("this %s; %s. --yes allows it", action, hint)
	}
	fmt.Fprintf(c.ErrOrStderr(), "This %s; %s. Type %s to continue: ", action, hint, name)
	var typed string
	if _, err := fmt.Fscanln(in, &typed); err != nil || typed != name {
		return fmt.Errorf("expected %q, found %q: nothing was done", name, typed)
	}
	return nil
}
