package rootcmd

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
)

// Groups are the groups of commands on the help page of the program. Commands in no
// group come last.
var Groups = []struct{ Title, Names string }{
	{"Test a system and check the results", "init run hunt check report logs serve diff"},
	{"Watch a live cluster", "watch"},
	{"Learn how nodes come to disagree", "compare demo lab"},
}

// arrange formats help pages: groups of commands, and text and flags that are not
// wider than a terminal.
func arrange(root *cobra.Command) {
	cli.AddHelpFlags(root)
	addHelpTopics(root)
	for _, g := range Groups {
		root.AddGroup(&cobra.Group{ID: g.Title, Title: g.Title})
		for _, c := range root.Commands() {
			if slices.Contains(strings.Fields(g.Names), c.Name()) {
				c.GroupID = g.Title
			}
		}
	}
	root.SetUsageFunc(func(c *cobra.Command) error {
		_, err := fmt.Fprintln(c.OutOrStderr(), usage(c))
		return err
	})
	help := root.HelpFunc()
	root.SetHelpFunc(func(c *cobra.Command, args []string) {
		c.Long = cli.Refill(c.Long, cli.HelpWidth)
		help(c, args)
	})
}

// usage returns what follows the description on a command's help page.
func usage(c *cobra.Command) string {
	var uses, topics []string
	if c.Runnable() && c.Annotations[cli.GroupAnnotation] == "" {
		uses = append(uses, "  "+c.UseLine())
	}
	if c.HasAvailableSubCommands() {
		uses = append(uses, "  "+c.CommandPath()+" [command]")
	}
	text := cli.HelpSection("Usage", uses)
	if c.HasExample() {
		text += cli.HelpSection("Examples", []string{c.Example})
	}
	commands := map[string][]string{} // by group
	for _, sub := range c.Commands() {
		switch {
		case sub.IsAvailableCommand() || sub.Name() == "help":
			commands[sub.GroupID] = append(commands[sub.GroupID], fmt.Sprintf("  %-*s %s", sub.NamePadding(), sub.Name(), sub.Short))
		case sub.IsAdditionalHelpTopicCommand() && !sub.Hidden:
			topics = append(topics, sub.Name())
		}
	}
	others := "Commands"
	for _, g := range c.Groups() {
		text, others = text+cli.HelpSection(g.Title, commands[g.ID]), "Other commands"
	}
	text += cli.HelpSection(others, commands[""])
	if !c.DisableFlagParsing { // run and hunt take flags only after a system, whose page lists them
		text += cli.FlagSections(c)
	}
	if len(topics) > 0 {
		helpCommand := strings.Replace(c.CommandPath(), c.Root().Name(), c.Root().Name()+" help", 1)
		text += cli.HelpSection(`More help, with "`+helpCommand+` TOPIC"`, []string{"  " + cli.HangingIndent(2, strings.Join(topics, ", "))})
	}
	if c.HasAvailableSubCommands() {
		text += "\n\nUse \"" + c.CommandPath() + " [command] --help\" to read about a command."
	}
	return strings.TrimLeft(text, "\n")
}
