package commandline

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/systems/own"
)

// WithFile makes a command that has subcommands for systems accept an experiment file too. It
// adds a subcommand for the system that the file describes, and parses the command line again.
func WithFile(newOf func(experiment.Experiment) *cobra.Command) func(*cobra.Command, []string) error {
	return func(c *cobra.Command, args []string) error {
		switch {
		case len(args) == 0:
			return cli.MissingCommand(c, "a system or an experiment file")
		case slices.Contains([]string{"-h", "--help", "--" + cli.HelpAll}, args[0]):
			return c.Help()
		case !IsExperiment(args[0]):
			for _, like := range []string{args[0] + ".yaml", filepath.Join(args[0], own.ExperimentFile)} {
				if _, err := os.Stat(like); err == nil {
					return fmt.Errorf("there is no system %q; did you mean the file %s?", args[0], like)
				}
			}
			return cli.UnknownArgument(c, "system", args[0])
		}
		x, err := experiment.ReadFile(args[0])
		if _, missing := os.Stat(args[0]); errors.Is(missing, fs.ErrNotExist) {
			err = fmt.Errorf("%w; create one with `stalemate init`", err)
		}
		if err != nil {
			return cli.ExitWith(cli.ExitUsage, err)
		}
		of := newOf(x)
		if of.Annotations == nil {
			of.Annotations = map[string]string{}
		}
		of.Annotations[cli.ExperimentFileAnnotation] = args[0]
		c.AddCommand(of)
		return Execute(c.Context(), c.Root(), append([]string{c.Name(), of.Name()}, args[1:]...))
	}
}

// IsExperiment reports whether a name is that of a file, and not of a system.
func IsExperiment(name string) bool {
	return slices.Contains([]string{".yaml", ".yml"}, strings.ToLower(filepath.Ext(name)))
}
