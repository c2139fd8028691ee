package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/places/docker"
	"github.com/stalemate-io/stalemate/systems"
)

// newClean returns the command that removes what killed runs left on a Docker engine.
func newClean(ofData ...*cobra.Command) *cobra.Command {
	var all, images bool
	var store string
	c := &cobra.Command{
		Use:   "clean",
		Short: "Clean up after runs that were killed",
		Long: `clean removes what killed runs left behind: containers, networks, helpers in
pods, temporary PostgreSQL databases, and data in existing clusters. If a fault of
an experiment file is still active, clean runs its heal command. Passwords and the
kubeconfig come from the same files and variables as for the run.

clean skips runs that are still in progress, unless you give --all. It removes
only containers, networks and images that have stalemate's label.`,
		Args: arguments(0, 0),
		RunE: func(c *cobra.Command, _ []string) (failed error) {
			defer func() { // last, since a cluster that is gone must not hold up the rest
				if err := experiment.Clean(c.Context(), store, c.OutOrStdout()); err != nil {
					failed = &exitError{exitFailed, errors.Join(failed, err)}
				}
			}()
			for _, s := range experiment.Systems() {
				if sweeping, ok := s.(systems.Sweeping); ok {
					for _, what := range sweeping.Sweep() {
						fmt.Fprintln(c.OutOrStdout(), "removed", what)
					}
				}
			}
			err := clean(c.Context(), c.OutOrStdout(), all, images)
			if absent := new(docker.AbsentError); errors.As(err, &absent) && !all && !images {
				why := "no Docker engine at " + absent.Host
				if errors.Is(err, fs.ErrPermission) {
					why = err.Error()
				}
				fmt.Fprintln(c.OutOrStdout(), "Did not look for containers:", why)
				return nil
			}
			if err != nil {
				return &exitError{exitFailed, err}
			}
			return nil
		},
	}
	c.Flags().StringVar(&store, "store", "store", "folder in which runs are kept")
	c.Flags().BoolVar(&all, "all", false, "also clean up runs that are still in progress")
	c.Flags().BoolVar(&images, "images", false, "also remove the images that contain stalemate")
	c.AddCommand(ofData...)
	return c
}

func clean(ctx context.Context, w io.Writer, all, images bool) error {
	engine, err := docker.Connect(ctx)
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
	if images {
		n, err := engine.RemoveImages(ctx)
		if err != nil {
			return err
		}
		fmt.Fprintf(w, "removed %d images\n", n)
	} else if removed == 0 {
		fmt.Fprintln(w, "No containers to remove.")
	}
	return nil
}
