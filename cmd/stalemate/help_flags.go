package main

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/stalemate-io/stalemate/systems"
)

// The groups of flags that are no settings of an experiment.
const (
	groupSearch systems.Group = "Search"
	groupWatch  systems.Group = "Watch"
	groupInput  systems.Group = "Input"
	groupCheck  systems.Group = "Check"
	groupOutput systems.Group = "Output"
	groupOther  systems.Group = "Other flags" // those that name no group
)

// groupOrder is the order of groups on a page. A system's own groups follow the load.
var groupOrder = []systems.Group{
	groupSearch, groupWatch, systems.GroupCluster, systems.GroupLoad, systems.GroupFaults, systems.GroupConnection,
	groupInput, groupCheck, groupOutput, groupOther,
}

// maxUngroupedFlags is how many flags a page lists without groups.
const maxUngroupedFlags = 10

// maxExplainedFlags is how many flags a page explains at most, unless --help-all asks for all. A longer one
// explains the commonFlags that it has, and only names the others.
const maxExplainedFlags = 20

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

// flagRare is the annotation of one of the commonFlags in a command where it is seldom used.
const flagRare = "rare"

// flagCommon is the annotation of a flag that is common in one command, although it is not among the commonFlags.
const flagCommon = "common"

// setFlagGroup puts flags under a heading of the help page. They are listed there in the order in
// which they were defined.
func setFlagGroup(set *pflag.FlagSet, group systems.Group, names ...string) {
	for _, name := range names {
		annotate(set.Lookup(name), flagGroup, string(group))
	}
}

// listFirstInGroup lists flags before the others of their group.
func listFirstInGroup(set *pflag.FlagSet, names ...string) {
	for _, name := range names {
		annotate(set.Lookup(name), flagUsual, "true")
	}
}

func groupOf(f *pflag.Flag) systems.Group {
	return cmp.Or(systems.Group(annotation(f, flagGroup)), groupOther)
}

// listedFlags returns the flags of a command's help page, the usual ones first. --help and --help-all
// are not among them.
func listedFlags(c *cobra.Command) []*pflag.Flag {
	c.InheritedFlags() // adds them to c.Flags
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
	rank := func(g systems.Group) int {
		switch i := slices.Index(groupOrder, g); {
		case g == systems.GroupConnection && sharedPrerequisite(members[g]) == "":
			return -1 // the command does nothing without a connection
		case i < 0:
			return 2*slices.Index(groupOrder, systems.GroupLoad) + 1
		default:
			return 2 * i
		}
	}
	slices.SortStableFunc(groups, func(a, b systems.Group) int { return cmp.Compare(rank(a), rank(b)) })
	for _, g := range groups {
		title := string(g)
		if with := sharedPrerequisite(members[g]); with != "" {
			if g == systems.GroupConnection && c.Flags().Lookup("compose") != nil {
				with += "; logins also in containers and pods"
			}
			title += " (with " + with + ")"
		}
		text += section(title, flagLines(members[g]))
	}
	return text
}

// sharedPrerequisite returns what all the flags need to have an effect, as in onlyWith; "" if they
// have nothing in common.
func sharedPrerequisite(flags []*pflag.Flag) string {
	for _, with := range flags[0].Annotations[besideOthers] {
		if !slices.ContainsFunc(flags, func(f *pflag.Flag) bool { return !slices.Contains(f.Annotations[besideOthers], with) }) {
			return with
		}
	}
	return ""
}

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
