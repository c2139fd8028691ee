package rootcmd

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/cmd/internal/commandline"
	"github.com/stalemate-io/stalemate/cmd/internal/comparecmd"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/toys/kraft"
	"github.com/stalemate-io/stalemate/internal/toys/push"
	"github.com/stalemate-io/stalemate/internal/toys/scenarios"
	"github.com/stalemate-io/stalemate/internal/troubles"
	"github.com/stalemate-io/stalemate/nemesis"
)

// This file improves the error for a valid name that is given to the wrong flag or command. Faults,
// troubles, guards, scenarios and scenes all name something that goes wrong in a run, and users mix
// them up. For example, "--faults lost-push" gets the answer "lost-push is a trouble, not a fault",
// followed by the corrected command.
//
// A trouble is a schedule of faults that aims at one race in Kafka. A guard is a protection in our
// models of Kafka. A scenario is a scripted simulation of "lab scenario", and a scene is a part of
// the demo.

// nameKind is one of these kinds of name.
type nameKind struct {
	noun     string
	includes func(name string) bool
	// flag is the flag that takes names of this kind. If it is empty, the names are arguments of
	// command.
	flag, command string
}

// nameKinds returns the kinds. If a name belongs to several, the first is suggested.
func nameKinds() []nameKind {
	isTrouble := func(name string) bool {
		_, isReal := troubles.Named(name)
		return isReal || slices.ContainsFunc(toys.Families(), func(f toys.Family) bool { return f.Name == name })
	}
	isFault := func(name string) bool {
		faults, _ := nemesis.Parse(name, nemesis.Settings{})
		return len(faults) > 0
	}
	among := func(names []string) func(string) bool {
		return func(name string) bool { return slices.Contains(names, name) }
	}
	return []nameKind{
		{noun: "trouble", includes: isTrouble, flag: "trouble"},
		{noun: "fault", includes: isFault, flag: "faults"},
		{noun: "guard", includes: among(slices.Concat(push.GuardNames(), kraft.GuardNames())), flag: "guards-off"},
		{noun: "scenario", includes: among(scenarios.Names()), command: "lab scenario"},
		{noun: "scene", includes: among(comparecmd.SceneNames()), command: "demo"},
	}
}

// scheduleKind catches a name that is given to --schedule, which takes a file. It is not among the
// nameKinds that are suggested, because any existing file would match it.
var scheduleKind = nameKind{noun: "file with a schedule", flag: "schedule", includes: commandline.PathExists}

// namesGiven returns the names that the command line has in this kind's flag or arguments.
func (k nameKind) namesGiven(c *cobra.Command, args []string) []string {
	if k.flag != "" && c.Flags().Changed(k.flag) {
		return strings.Split(cli.TypedValue(c.Flags().Lookup(k.flag)), ",")
	}
	if c.CommandPath() == c.Root().Name()+" "+k.command {
		return args
	}
	return nil
}

// refuseMisplacedNames returns an error with the corrected command if a name is invalid where it
// was given, but valid as another kind.
func refuseMisplacedNames(c *cobra.Command, args []string) error {
	if c.Annotations[cli.ExperimentFileAnnotation] != "" { // an experiment file can define faults with any name
		return nil
	}
	kinds := nameKinds()
	for _, expected := range slices.Concat(kinds, []nameKind{scheduleKind}) {
		for _, name := range expected.namesGiven(c, args) {
			if expected.includes(name) {
				continue
			}
			if i := slices.IndexFunc(kinds, func(k nameKind) bool { return k.includes(name) }); i >= 0 {
				return fmt.Errorf("%s is a %s, not a %s; use: %s", name, kinds[i].noun, expected.noun, kinds[i].commandFor(name, c, expected.flag))
			}
		}
	}
	return nil
}

// commandFor returns a command line that uses name as this kind. If c has this kind's flag, that is
// the user's own command with wrongFlag replaced. Otherwise it is a minimal example.
func (k nameKind) commandFor(name string, c *cobra.Command, wrongFlag string) string {
	switch {
	case k.flag == "":
		return "stalemate " + k.command + " " + name
	case c.Flags().Lookup(k.flag) == nil:
		return "stalemate run push --" + k.flag + " " + name
	}
	return cli.ChangedCommand(c, []string{wrongFlag, k.flag}, []string{"--" + k.flag, name})
}
