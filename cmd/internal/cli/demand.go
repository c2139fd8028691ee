package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// GroupAnnotation marks a command that only contains other commands.
const GroupAnnotation = "group"

// RequireSubcommands makes every command below root refuse unknown subcommands. Otherwise a
// command that only contains others would print its help page for them and exit with
// 0, which a pipeline takes for a check that held.
func RequireSubcommands(root *cobra.Command) {
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	for _, c := range root.Commands() {
		if c.Name() == "help" {
			c.Args = func(_ *cobra.Command, names []string) error {
				found, rest, err := root.Find(names)
				if err == nil && len(rest) > 0 {
					err = UnknownArgument(found, "command", rest[0])
				}
				return err
			}
		}
	}
	demandBelow(root)
}

func demandBelow(c *cobra.Command) {
	for _, sub := range c.Commands() {
		demandBelow(sub)
	}
	if c.Runnable() || c.IsAdditionalHelpTopicCommand() {
		return
	}
	c.Annotations = map[string]string{GroupAnnotation: "true"}
	c.Args = cobra.ArbitraryArgs
	c.FParseErrWhitelist.UnknownFlags = true // they belong to the intended command
	c.RunE = func(c *cobra.Command, names []string) error {
		if len(names) > 0 {
			return UnknownArgument(c, "command", names[0])
		}
		return MissingCommand(c, "a command")
	}
}

// MissingCommand returns the error about a command that needs a subcommand. It lists
// the subcommands.
func MissingCommand(c *cobra.Command, what string) error {
	c.SetOut(c.ErrOrStderr())
	if err := c.Help(); err != nil {
		return err
	}
	return fmt.Errorf("expected %s after %q", what, c.CommandPath())
}

// UnknownArgument returns the error about an unknown subcommand; kind is what the subcommands are.
func UnknownArgument(c *cobra.Command, kind, name string) error {
	var names []string
	for _, sub := range c.Commands() {
		if !sub.Hidden {
			names = append(names, sub.Name())
		}
	}
	return fmt.Errorf("no %s %q; %s", kind, name, suggest.Or(name, names, "see "+c.CommandPath()+" --help"))
}

// ExpectArguments accepts from least to most arguments, or any number from least if most is
// negative. Its error names what the usage line asks for.
func ExpectArguments(least, most int) cobra.PositionalArgs {
	return func(c *cobra.Command, given []string) error {
		if len(given) >= least && (most < 0 || len(given) <= most) {
			return nil
		}
		if most == 0 && c.HasAvailableSubCommands() {
			return UnknownArgument(c, "command", given[0])
		}
		if most == 0 {
			return fmt.Errorf("expected no arguments, found %q; see %s --help", given[0], c.CommandPath())
		}
		_, expected, _ := strings.Cut(c.Use, " ")
		return fmt.Errorf("expected %s; see %s --help", expected, c.CommandPath())
	}
}
