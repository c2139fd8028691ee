package main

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

	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/systems/own"
)

// containerFlags name containers that the user has.
var containerFlags = []string{"compose", "containers", "pods"}

// implyOnConnect makes these flags mean --on connect, whose logins such containers have.
func implyOnConnect(set *pflag.FlagSet) error {
	i := slices.IndexFunc(containerFlags, set.Changed)
	on := set.Lookup("on")
	switch {
	case i < 0 || on == nil:
		return nil
	case set.Lookup(containerFlags[i]).Value.String() == "":
		return fmt.Errorf("--%s: expected a name, found nothing", containerFlags[i])
	case on.Changed && on.Value.String() == string(systems.Processes):
		return fmt.Errorf("--%s and --on local cannot be used together", containerFlags[i])
	}
	return on.Value.Set(string(systems.Connected))
}

// canAdopt reports whether a system takes these flags.
func canAdopt(s systems.System) bool { return systems.SystemAbilitiesOf(s).Adoption != nil }

// adoptableSystems names the systems that take these flags.
func adoptableSystems() (names []string) {
	for _, s := range experiment.Systems() {
		if canAdopt(s) {
			names = append(names, s.Describe().Name)
		}
	}
	return names
}

// containersHint names the commands that take one of these flags.
func containersHint(flag string) string {
	return fmt.Sprintf("to test containers that you have, use stalemate run SYSTEM --%s, where SYSTEM is %s", flag, systems.Either(adoptableSystems()))
}

// addYesFlag adds --yes to a command whose system may have nodes that stalemate did not start.
func addYesFlag(set *pflag.FlagSet, s systems.System) {
	switch _, ofFile := s.(*own.System); {
	case canAdopt(s):
		set.Bool("yes", false, "kill containers that stalemate did not start, and inject faults into pods, without asking")
	case ofFile:
		set.Bool("yes", false, "inject faults into nodes that stalemate did not start, without asking")
	default:
		return
	}
	setFlagGroup(set, systems.GroupFaults, "yes")
}

func hasYesFlag(c *cobra.Command) bool {
	yes, _ := c.Flags().GetBool("yes")
	return yes
}

// confirmKills asks before an experiment kills containers that stalemate did not start, or whose data is
// on a tmpfs.
func confirmKills(c *cobra.Command, x experiment.Experiment) error {
	if hasYesFlag(c) {
		return nil
	}
	harm, err := describeHarmOfKills(c, x)
	if err != nil {
		return &exitError{failureCode(err), err}
	}
	if harm == "" {
		return nil
	}
	if err := askForConfirmation(c, cmp.Or(x.Name, x.System.Describe().Name), harm, "pauses and partitions need no permission"); err != nil {
		return &exitError{exitUsage, err}
	}
	return nil
}

// describeHarmOfKills says what the kills of an experiment do that needs permission, or returns "".
func describeHarmOfKills(c *cobra.Command, x experiment.Experiment) (string, error) {
	running, err := x.KillsRunningContainers(c.Context())
	if err != nil {
		return "", err
	}
	if s, ok := x.System.(*own.System); ok && terminalInput(c) == nil {
		if choice, _ := s.Choice(); choice.Compose != "" {
			running = false // released versions did not ask, and scripts rely on that
		}
	}
	var harm []string
	if running {
		harm = append(harm, "kills and restarts containers that stalemate did not start")
	}
	tmpfs, err := x.KillsEmptyTmpfs(c.Context())
	if err != nil && !running { // otherwise the user is asked anyway, and the run reports the error
		return "", err
	}
	var folders []string
	for _, name := range slices.Sorted(maps.Keys(tmpfs)) {
		folders = append(folders, strings.Join(tmpfs[name], " and ")+" of "+name)
	}
	if folders != nil {
		harm = append(harm, "loses the files on a tmpfs with each kill ("+strings.Join(folders, ", ")+")")
	}
	return strings.Join(harm, ", and "), nil
}

// terminalInput returns the input of a command if that is a terminal, or nil.
func terminalInput(c *cobra.Command) *os.File {
	if in, ok := c.InOrStdin().(*os.File); ok && term.IsTerminal(int(in.Fd())) {
		return in
	}
	return nil
}

// askForConfirmation asks the user at a terminal to type the experiment's name before it does something to nodes
// that belong to somebody else.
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
