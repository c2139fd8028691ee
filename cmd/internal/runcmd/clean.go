package runcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/experiment"
	"github.com/stalemate-io/stalemate/internal/places/docker"
)

// NewClean returns the command that removes what killed runs left on a Docker engine.
func NewClean(ofData ...*cobra.Command) *cobra.Command {
	var all, images bool
	var store string
	c := &cobra.Command{
		Use:   "clean",
		Short: "Clean up after runs that were killed",
		Long: `clean removes what killed runs left behind: containers, networks, helpers in
pods, the temporary files of nodes, and data in existing clusters. If a fault of
an experiment file is still active, clean runs its heal command. Passwords and the
kubeconfig come from the same files and variables as for the run. It also removes
the images that contain stalemate, unless a container has them.

clean skips runs that are still in progress, unless you give --all. It removes
only containers, networks and images that have stalemate's label.`,
		Args: cli.ExpectArguments(0, 0),
		RunE: func(c *cobra.Command, _ []string) error {
			for _, s := range experiment.Systems() {
				if sweep := s.Abilities().Sweep; sweep != nil {
					for _, what := range sweep() {
						fmt.Fprintln(c.OutOrStdout(), "removed", what)
					}
				}
			}
			// A cluster that is gone must not hold up the containers, and its data is reached through an image.
			ctx, w := c.Context(), c.OutOrStdout()
			return cli.ExitOnError(cli.ExitFailed, errors.Join(Clean(ctx, w, all, images), experiment.Clean(ctx, store, w), RemoveImages(ctx, w, images)))
		},
	}
	c.Flags().StringVar(&store, "store", "store", "folder in which runs are kept")
	c.Flags().BoolVar(&all, "all", false, "also clean up runs that are still in progress")
	c.Flags().BoolVar(&images, "images", false, "fail if there is no Docker engine from which to remove the images")
	c.AddCommand(ofData...)
	return c
}

// RemoveImages says that there were none only if they were asked for.
func RemoveImages(ctx context.Context, w io.Writer, asked bool) error {
	engine, err := docker.Connect(ctx)
	if err != nil {
		return nil // clean has reported it
	}
	defer engine.Close()
	removed, err := engine.RemoveImages(ctx)
	if removed > 0 || asked {
		fmt.Fprintf(w, "removed %d images\n", removed)
	}
	return err
}

// Clean removes the containers and networks of runs. Only all and images need an engine.
func Clean(ctx context.Context, w io.Writer, all, images bool) error {
	engine, err := docker.Connect(ctx)
	if absent, ok := errors.AsType[*docker.AbsentError](err); ok && !all && !images {
		why := "no Docker engine at " + absent.Host
		if errors.Is(err, fs.ErrPermission) {
			why = err.Error()
		}
		fmt.Fprintln(w, "Did not look for containers:", why)
		return nil
	}
	if err != nil {
		return err
	}
	defer engine.Close()
	leftovers, err := engine.Leftovers(ctx)
	if err != nil {
		return err
	}
	removed := 0
	for _, l := range leftovers {
		if l.Alive && !all {
			fmt.Fprintf(w, "%s is still in progress: skipped (%d containers, %d networks)\n", l.Run, l.Containers, l.Networks)
			continue
		}
		if err := engine.Remove(ctx, l); err != nil {
			return err
		}
		fmt.Fprintf(w, "%s: removed %d containers, %d networks\n", l.Run, l.Containers, l.Networks)
		removed++
	}
	if removed == 0 {
		fmt.Fprintln(w, "No containers to remove.")
	}
	return nil
}
