package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/toys"
	"github.com/stalemate-io/stalemate/toys/kraft"
	"github.com/stalemate-io/stalemate/toys/push"
	"github.com/stalemate-io/stalemate/toys/scenarios"
)

// nameKind is one of the kinds of names that say what goes wrong in a run. Users mix them up.
type nameKind struct {
	noun     string
	includes func(name string) bool
	// flag takes such names. If there is none, they follow command.
	flag, command string
}

// nameKinds are in the order in which they are suggested.
func nameKinds() []nameKind {
	isTrouble := func(name string) bool {
		return slices.ContainsFunc(toys.Families(), func(f toys.Family) bool { return f.Name == name })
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
		{noun: "scene", includes: among(sceneNames()), command: "demo"},
	}
}

// scheduleKind is never suggested, since any file might be one.
var scheduleKind = nameKind{noun: "file with a schedule", flag: "schedule", includes: pathExists}

// namesGiven returns the names that a command was given in the place for this kind.
func (k nameKind) namesGiven(c *cobra.Command, args []string) []string {
	if k.flag != "" && c.Flags().Changed(k.flag) {
		return strings.Split(typedValue(c.Flags().Lookup(k.flag)), ",")
	}
	if c.CommandPath() == c.Root().Name()+" "+k.command {
		return args
	}
	return nil
}

// refuseMisplacedNames returns an error with the right command if a name of one kind stands for another.
func refuseMisplacedNames(c *cobra.Command, args []string) error {
	if c.Annotations[experimentFile] != "" { // whose own faults may have any name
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

// commandFor returns the command that takes a name. It is c without its wrong flag, if c has the right one.
func (k nameKind) commandFor(name string, c *cobra.Command, wrongFlag string) string {
	switch {
	case k.flag == "":
		return "stalemate " + k.command + " " + name
	case c.Flags().Lookup(k.flag) == nil:
		return "stalemate run push --" + k.flag + " " + name
	}
	return changedCommand(c, []string{wrongFlag, k.flag}, []string{"--" + k.flag, name})
}
