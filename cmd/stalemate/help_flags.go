package main

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/stalemate-io/stalemate/systems"
)

// This file formats the list of flags on a help page. A short list is printed as it is, and a
// longer one under headings (groups). If it is longer still, the page explains only the common
// flags, and --help-all shows the rest. Commands control the layout through annotations on their
// flags.

// The groups for the commands' own flags. Package systems has the groups for an experiment's settings.
const (
	groupSearch systems.Group = "Search"
	groupWatch  systems.Group = "Watch"
	groupInput  systems.Group = "Input"
	groupCheck  systems.Group = "Check"
	groupOutput systems.Group = "Output"
	groupOther  systems.Group = "Other flags" // for flags without a group
)

// groupOrder is the order of the groups on a page. A group that a system defines for itself comes
// right after GroupLoad.
var groupOrder = []systems.Group{
	groupSearch, groupWatch, systems.GroupCluster, systems.GroupLoad, systems.GroupFaults, systems.GroupConnection,
	groupInput, groupCheck, groupOutput, groupOther,
}

// maxUngroupedFlags is the largest number of flags that a page lists without headings.
const maxUngroupedFlags = 10

// maxExplainedFlags is the largest number of flags that a page explains without --help-all. A
// command with more flags explains its commonFlags, and only names the others.
const maxExplainedFlags = 20

// commonFlags are the flags that a shortened page explains, in the order in which it lists them.
var commonFlags = []string{
	"on", "compose", "pods", "addr", "command-config", "size", "try",
	"time", "workload", "read", "faults", "schedule", "trouble", "seed",
	"model", "format", "merge", "explain-input", "require", "max-staleness",
	"fail-on", "output", "out", "report",
}

const helpAll = "help-all"

// addHelpFlags adds --help-all, which implies --help, to all commands.
func addHelpFlags(root *cobra.Command) {
	set := root.PersistentFlags()
	set.BoolP("help", "h", false, "explain the command")
	set.BoolFunc(helpAll, "explain the command with all its flags", func(string) error { return set.Set("help", "true") })
}

// flagColumn is where the descriptions of flags begin.
const flagColumn = 28

// The annotations of flags that setFlagGroup and listFirstInGroup set.
const (
	flagGroup = "group"
	flagUsual = "usual"
)

// flagRare is the annotation that makes one command treat a flag as uncommon, although it is in
// commonFlags.
const flagRare = "rare"

// flagCommon is the annotation that makes one command treat a flag as common, although it is not in
// commonFlags.
const flagCommon = "common"

// setFlagGroup puts flags under a heading of the help page. They are listed there in the order in
// which they were defined.
func setFlagGroup(set *pflag.FlagSet, group systems.Group, names ...string) {
	for _, name := range names {
		annotate(set.Lookup(name), flagGroup, string(group))
	}
}

// listFirstInGroup makes the help page list the named flags before the other flags of their group.
func listFirstInGroup(set *pflag.FlagSet, names ...string) {
	for _, name := range names {
		annotate(set.Lookup(name), flagUsual, "true")
	}
}

func groupOf(f *pflag.Flag) systems.Group {
	return cmp.Or(systems.Group(annotation(f, flagGroup)), groupOther)
}

// listedFlags returns the flags for a command's help page in the order of their definition, except
// that flags marked by listFirstInGroup come first. Hidden flags, --help and --help-all are left
// out.
func listedFlags(c *cobra.Command) []*pflag.Flag {
	c.InheritedFlags() // as a side effect, merges the parents' flags into c.Flags()
	set := c.Flags()
	defer func(sorted bool) { set.SortFlags = sorted }(set.SortFlags)
	set.SortFlags = false
	var first, rest []*pflag.Flag
	set.VisitAll(func(f *pflag.Flag) {
		switch {
		case f.Hidden || f.Name == "help" || f.Name == helpAll:
		case annotation(f, flagUsual) != "":
			first = append(first, f)
		default:
			rest = append(rest, f)
		}
	})
	return append(first, rest...)
}

// flagSections returns the part of a help page that lists the flags.
func flagSections(c *cobra.Command) string {
	flags := listedFlags(c)
	switch {
	case len(flags) <= maxUngroupedFlags:
		return section("Flags", flagLines(flags))
	case len(flags) <= maxExplainedFlags || c.Flags().Changed(helpAll):
		return groupedFlags(c, flags)
	}
	var common, commonHere []*pflag.Flag
	var others []string
	for _, f := range flags {
		if slices.Contains(commonFlags, f.Name) && annotation(f, flagRare) == "" {
			common = append(common, f)
		} else if annotation(f, flagCommon) != "" {
			commonHere = append(commonHere, f)
		} else {
			others = append(others, "--"+f.Name)
		}
	}
	slices.SortFunc(common, func(a, b *pflag.Flag) int {
		return cmp.Compare(slices.Index(commonFlags, a.Name), slices.Index(commonFlags, b.Name))
	})
	slices.Sort(others)
	return section("Common flags", flagLines(append(common, commonHere...))) +
		section("Other flags, which --"+helpAll+" explains", []string{"  " + hanging(2, strings.Join(others, " "))})
}

// groupedFlags lists flags under the headings of their groups.
func groupedFlags(c *cobra.Command, flags []*pflag.Flag) (text string) {
	var groups []systems.Group
	members := map[systems.Group][]*pflag.Flag{}
	for _, f := range flags {
		g := groupOf(f)
		if members[g] == nil {
			groups = append(groups, g)
		}
		members[g] = append(members[g], f)
	}
	// Ranks are doubled, so that a system's own groups fit between two entries of groupOrder.
	rank := func(g systems.Group) int {
		switch i := slices.Index(groupOrder, g); {
		case g == systems.GroupConnection && sharedPrerequisite(members[g]) == "":
			return -1 // the command always needs a connection, so these flags come first
		case i < 0:
			return 2*slices.Index(groupOrder, systems.GroupLoad) + 1
		default:
			return 2 * i
		}
	}
	slices.SortStableFunc(groups, func(a, b systems.Group) int { return cmp.Compare(rank(a), rank(b)) })
	for _, g := range groups {
		title := string(g)
		if prerequisite := sharedPrerequisite(members[g]); prerequisite != "" {
			if g == systems.GroupConnection && c.Flags().Lookup("compose") != nil {
				prerequisite += "; logins also in containers and pods"
			}
			title += " (with " + prerequisite + ")"
		}
		text += section(title, flagLines(members[g]))
	}
	return text
}

// sharedPrerequisite returns a prerequisite that all the flags have, such as "--on connect", or ""
// if there is none. A flag without its prerequisite has no effect. onlyWith records prerequisites
// in the annotation besideOthers.
func sharedPrerequisite(flags []*pflag.Flag) string {
	for _, prerequisite := range flags[0].Annotations[besideOthers] {
		if !slices.ContainsFunc(flags, func(f *pflag.Flag) bool { return !slices.Contains(f.Annotations[besideOthers], prerequisite) }) {
			return prerequisite
		}
	}
	return ""
}

// flagLines returns the entry for each flag: its name, its description and its default.
func flagLines(flags []*pflag.Flag) (lines []string) {
	for _, f := range flags {
		name := "--" + f.Name
		if f.Shorthand != "" {
			name = "-" + f.Shorthand + ", " + name
		}
		value, usage := pflag.UnquoteUsage(f)
		if text := defaultOf(f); text != "" {
			if annotation(f, realDefault) != "" {
				text += " outside the simulator"
			}
			usage += " (default: " + text + ")"
		}
		lines = append(lines, listed(strings.TrimSpace(name+" "+value), usage, flagColumn))
	}
	return lines
}

// defaultOf returns a flag's default as it would be typed; "" for a zero value.
func defaultOf(f *pflag.Flag) string {
	if _, list := f.Value.(pflag.SliceValue); list {
		return strings.Trim(f.DefValue, "[]")
	}
	if f.Value.Type() != "string" && slices.Contains([]string{"0", "0s", "false"}, f.DefValue) {
		return ""
	}
	return f.DefValue
}
