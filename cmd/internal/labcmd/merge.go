package labcmd

import (
	"fmt"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/machine/outfile"
	"github.com/stalemate-io/stalemate/internal/toys/explore"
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

` + cli.ExitCodesHelp(map[int]string{
			cli.ExitHolds: "nothing was found", cli.ExitViolated: "a failure was found", cli.ExitUndecided: "nothing was found, but a shard is missing",
		}),
		Args: cli.ExpectArguments(1, -1),
		RunE: func(c *cobra.Command, dirs []string) error {
			if err := explore.CheckFolder(out, summariesIn(dirs)); err != nil {
				return cli.ExitWith(cli.ExitUsage, err)
			}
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
				return cli.ExitWith(cli.ExitFailed, err)
			}
			if err := printFound(c.OutOrStdout(), all, out); err != nil {
				return cli.ExitWith(cli.ExitFailed, err)
			}
			missing := all.Missing()
			for _, s := range missing {
				fmt.Fprintf(c.ErrOrStderr(), "missing: shard %d/%d\n", s.Number, s.Of)
			}
			switch {
			case len(all.Found) > 0:
				return cli.ExitWith(cli.ExitViolated, nil)
			case len(missing) > 0:
				return cli.ExitWith(cli.ExitUndecided, nil)
			}
			return nil
		},
	}
	c.Flags().StringVar(&out, "out", "store/explore-merged", "folder to write to")
	return c
}

// summariesIn returns the summaries of shards as inputs. Their folders may contain the folder for the result.
func summariesIn(dirs []string) (in outfile.Inputs) {
	for _, dir := range dirs {
		in.Files = append(in.Files, filepath.Join(dir, explore.SummaryFile))
	}
	return in
}
