package labcmd

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/cmd/internal/commandline"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/toys/explore"
)

// newReplay returns the command that repeats what explore found.
func newReplay() *cobra.Command {
	var history string
	var exact, asJSON bool
	c := &cobra.Command{
		Use:   "replay FILE",
		Short: "Repeat a run that explore found",
		Long: `replay repeats a run that "stalemate lab explore" found. It checks that the run
fails in the same way, with the same cause. The history is the same byte for
byte, unless the code of the system has changed.

` + otherRunsAdvice + "\n\n" + cli.ExitCodesHelp(map[int]string{cli.ExitHolds: "the run fails as the file describes", cli.ExitViolated: "it does not"}),
		Args: func(c *cobra.Command, args []string) error {
			return withOtherRunsAdvice(cli.ExpectArguments(1, 1)(c, args))
		},
		RunE: func(c *cobra.Command, args []string) error {
			if err := cli.CheckOutputFile(c, history); err != nil {
				return err
			}
			text, err := cli.ReadSmall(c, args[0])
			if err != nil {
				return withOtherRunsAdvice(err)
			}
			found, err := explore.ParseCase(args[0], string(text))
			if err != nil {
				return withOtherRunsAdvice(err)
			}
			o, d, err := found.Replay(c.Context())
			if err != nil {
				return err // for a plan that cannot be run
			}
			if history != "" {
				write := func(w io.Writer) error { return histories.WriteEvents(w, o.Events) }
				if err := cli.WriteOutputFile(c, history, write); err != nil {
					return cli.ExitWith(cli.ExitFailed, err)
				}
			}
			if err := printReplay(c, args[0], o, d, asJSON); err != nil {
				return cli.ExitWith(cli.ExitFailed, err)
			}
			if len(d.Missing) > 0 || len(d.Unexpected) > 0 || exact && d.Digest != "" {
				return cli.ExitWith(cli.ExitViolated, nil)
			}
			return nil
		},
	}
	c.Flags().StringVar(&history, "history", "", "file to write the history to, as JSONL")
	c.Flags().BoolVar(&exact, "exact", false, "fail if the history is not the same byte for byte")
	c.Flags().BoolVar(&asJSON, "json", false, "print the verdict as JSON")
	return c
}

// otherRunsAdvice is for users who expect replay to repeat a stored run.
const otherRunsAdvice = commandline.AdviceOnRepeating + "\n\n    stalemate " + commandline.RunWithSchedule

// withOtherRunsAdvice adds that advice to an error about the argument. It returns nil for nil.
func withOtherRunsAdvice(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w\nreplay takes only a file of \"stalemate lab explore\". %s", err, otherRunsAdvice)
}

// printReplay writes the verdict, and whether it matches the file.
func printReplay(c *cobra.Command, name string, o *explore.Outcome, d *explore.Difference, asJSON bool) error {
	w := c.OutOrStdout()
	if asJSON {
		w = c.ErrOrStderr()
		if err := cli.PrintJSON(c.OutOrStdout(), o.Verdict); err != nil {
			return err
		}
	} else if o.Verdict != nil {
		if err := reports.Text(w, name, o.Verdict, cli.TextStyle(w)); err != nil {
			return err
		}
		fmt.Fprintln(w)
	}
	for _, f := range o.Failures {
		fmt.Fprintln(w, "found:", f)
	}
	for _, f := range d.Missing {
		fmt.Fprintln(w, "expected but not found:", f)
	}
	for _, f := range d.Unexpected {
		fmt.Fprintln(w, "unexpected:", f)
	}
	same := "the history is identical"
	if d.Digest != "" {
		same = "the history differs from the file's: its SHA-256 is " + d.Digest
	}
	_, err := fmt.Fprintln(w, same)
	return err
}
