package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/toys/explore"
)

// newMerge returns the command that joins the results of a search's shards.
func newMerge() *cobra.Command {
	var out string
	c := &cobra.Command{
		Use:   "merge DIR...",
		Short: "Join the results of several explore shards",
		Long: `merge joins the shards of one search by "stalemate lab explore". It keeps one
example of each failure, and names the shards that are missing. It refuses
shards of different searches, and a shard that is given twice.

` + exitCodes(map[int]string{
			exitHolds: "nothing was found", exitViolated: "a failure was found", exitUndecided: "nothing was found, but a shard is missing",
		}),
		Args: arguments(1, -1),
		RunE: func(c *cobra.Command, dirs []string) error {
			var parts []*explore.Summary
			for _, dir := range dirs {
				p, err := explore.Read(dir)
				if err != nil {
					return err
				}
				parts = append(parts, p)
			}
			all, err := explore.Merge(parts...)
			if err != nil {
				return err
			}
			if err := all.Write(out); err != nil {
				return exitWith(exitFailed, err)
			}
			if err := printFound(c.OutOrStdout(), all, out); err != nil {
				return exitWith(exitFailed, err)
			}
			missing := all.Missing()
			for _, s := range missing {
				fmt.Fprintf(c.ErrOrStderr(), "missing: shard %d/%d\n", s.Number, s.Of)
			}
			switch {
			case len(all.Found) > 0:
				return exitWith(exitViolated, nil)
			case len(missing) > 0:
				return exitWith(exitUndecided, nil)
			}
			return nil
		},
	}
	c.Flags().StringVar(&out, "out", "store/explore-merged", "folder to write to")
	return c
}
