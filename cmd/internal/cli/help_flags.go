package cli

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// This file formats the list of flags on a help page. A short list is printed as it is, and a
// longer one under headings (groups). If it is longer still, the page explains only the common
// flags, and --help-all shows the rest. Commands control the layout through annotations on their
// flags.

// The groups for the commands' own flags. Package systems has the groups for an experiment's settings.
const (
	GroupSearch systems.Group = "Search"
	GroupWatch  systems.Group = "Watch"
	GroupInput  systems.Group = "Input"
	GroupCheck  systems.Group = "Check"
	GroupOutput systems.Group = "Output"
	GroupOther  systems.Group = "Other flags" // for flags without a group
)

// groupOrder is the order of the groups on a page. A group that a system defines for itself comes
// right after GroupLoad.
var groupOrder = []systems.Group{
	GroupSearch, GroupWatch, systems.GroupCluster, systems.GroupLoad, systems.GroupFaults, systems.GroupConnection,
	GroupInput, GroupCheck, GroupOutput, GroupOther,
}

// MaxUngroupedFlags is the largest number of flags that a page lists without headings.
const MaxUngroupedFlags = 10

// MaxExplainedFlags is the largest number of flags that a page explains without --help-all. A
// command with more flags explains its CommonFlags, and only names the others.
const MaxExplainedFlags = 20

// CommonFlags are the flags that a shortened page explains, in the order in which it lists them.
var CommonFlags = []string{
	"on", "compose", "pods", "addr", "command-config", "size", "try",
	"time", "workload", "read", "faults", "schedule", "trouble", "seed",
	"model", "format", "merge", "explain-input", "require", "max-staleness",
	"allow", "output", "out", "report",
}

const HelpAll = "help-all"

// AddHelpFlags adds --help-all, which implies --help, to all commands.
func AddHelpFlags(root *cobra.Command) {
	set := root.PersistentFlags()
	set.BoolP("help", "h", false, "explain the command")
	set.BoolFunc(HelpAll, "explain the command with all its flags", func(string) error { return set.Set("help", "true") })
}

// flagColumn is where the descriptions of flags begin.
const flagColumn = 28

// The annotations of flags that SetFlagGroup and ListFirstInGroup set.
const (
	flagGroup = "group"
	flagUsual = "usual"
)

// RareAnnotation is the annotation that makes one command treat a flag as uncommon, although it is in
// CommonFlags.
const RareAnnotation = "rare"

// CommonAnnotation is the annotation that makes one command treat a flag as common, although it is not in
// CommonFlags.
const CommonAnnotation = "common"

// SetFlagGroup puts flags under a heading of the help page. They are listed there in the order in
// which they were defined.
func SetFlagGroup(set *pflag.FlagSet, group systems.Group, names ...string) {
	for _, name := range names {
		Annotate(set.Lookup(name), flagGroup, string(group))
	}
}

// ListFirstInGroup makes the help page list the named flags before the other flags of their group.
func ListFirstInGroup(set *pflag.FlagSet, names ...string) {
	for _, name := range names {
		Annotate(set.Lookup(name), flagUsual, "true")
	}
}

func GroupOf(f *pflag.Flag) systems.Group {
	return cmp.Or(systems.Group(Annotation(f, flagGroup)), GroupOther)
}

// ListedFlags returns the flags for a command's help page in the order of their definition, except
// that flags marked by ListFirstInGroup come first. Hidden flags, --help and --help-all are left
// out.
func ListedFlags(c *cobra.Command) []*pflag.Flag {
	c.InheritedFlags() // as a side effect, merges the parents' flags into c.Flags()
	set := c.Flags()
	defer func(sorted bool) { set.SortFlags = sorted }(set.SortFlags)
	set.SortFlags = false
	var first, rest []*pflag.Flag
	set.VisitAll(func(f *pflag.Flag) {
		switch {
		case f.Hidden || f.Name == "help" || f.Name == HelpAll:
		case Annotation(f, flagUsual) != "":
			first = append(first, f)
		default:
			rest = append(rest, f)
		}
	})
	return append(first, rest...)
}

// FlagSections returns the part of a help page that lists the flags.
func FlagSections(c *cobra.Command) string {
	flags := ListedFlags(c)
	switch {
	case len(flags) <= MaxUngroupedFlags:
		return HelpSection("Flags", flagLines(flags))
	case len(flags) <= MaxExplainedFlags || c.Flags().Changed(HelpAll):
		return GroupedFlags(c, flags)
	}
	var common, commonHere []*pflag.Flag
	var others []string
	for _, f := range flags {
		if slices.Contains(CommonFlags, f.Name) && Annotation(f, RareAnnotation) == "" {
			common = append(common, f)
		} else if Annotation(f, CommonAnnotation) != "" {
			commonHere = append(commonHere, f)
		} else {
			others = append(others, "--"+f.Name)
		}
	}
	slices.SortFunc(common, func(a, b *pflag.Flag) int {
		return cmp.Compare(slices.Index(CommonFlags, a.Name), slices.Index(CommonFlags, b.Name))
	})
	slices.Sort(others)
	return HelpSection("Common flags", flagLines(append(common, commonHere...))) +
		HelpSection("Other flags, which --"+HelpAll+" explains", []string{"  " + HangingIndent(2, strings.Join(others, " "))})
}

// GroupedFlags lists flags under the headings of their groups.
func GroupedFlags(c *cobra.Command, flags []*pflag.Flag) (text string) {
	var groups []systems.Group
	members := map[systems.Group][]*pflag.Flag{}
	for _, f := range flags {
		g := GroupOf(f)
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
				prerequisite += "; logins also in containers, pods and hosts"
			}
			title += " (with " + prerequisite + ")"
		}
		text += HelpSection(title, flagLines(members[g]))
	}
	return text
}

// sharedPrerequisite returns a prerequisite that all the flags have, such as "--on connect", or ""
// if there is none. A flag without its prerequisite has no effect. OnlyWith records prerequisites
// in the annotation PrerequisiteAnnotation.
func sharedPrerequisite(flags []*pflag.Flag) string {
	for _, prerequisite := range flags[0].Annotations[PrerequisiteAnnotation] {
		if !slices.ContainsFunc(flags, func(f *pflag.Flag) bool { return !slices.Contains(f.Annotations[PrerequisiteAnnotation], prerequisite) }) {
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
			if Annotation(f, RealDefaultAnnotation) != "" {
				text += " outside the simulator"
			}
			usage += " (default: " + text + ")"
		}
		lines = append(lines, ListItem(strings.TrimSpace(name+" "+value), usage, flagColumn))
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
