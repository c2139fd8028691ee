package labcmd

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/cmd/internal/cli"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/text/suggest"
	"github.com/stalemate-io/stalemate/internal/toys"
)

// AddedToKafka keeps the help on guards from crediting Kafka with what only the toys have.
const AddedToKafka = `The toys have some things that Kafka lacks: the read paths leader and quorum,
the guard quorum-confirm, the optional guards, and the refusal of a produce with
another leader epoch. Kafka has no linearizable read of who leads, not even with
KRaft. Timeouts differ too: a push times out after 2 s, and in Kafka after 30 s.`

// newGuards returns the command that shows what each guard of the toy systems
// prevents.
func newGuards() *cobra.Command {
	var off, on int
	var first uint64
	c := &cobra.Command{
		Use:   "guards [GUARD...]",
		Short: "Show what each protection of push and kraft prevents",
		Long: `A guard is a protection in push or kraft, such as a check of an epoch. This
command switches one guard off, and searches for a seed with which clients see
the difference. Then it runs the same faults with all guards on.

` + AddedToKafka + "\n\n" + cli.ExitCodesHelp(map[int]string{cli.ExitHolds: "every guard made a difference, and prevented what it should", cli.ExitViolated: "at least one did not"}),
		Example: `  stalemate lab guards
  stalemate lab guards quorum-confirm --all-on 10000`,
		RunE: func(c *cobra.Command, names []string) error {
			if off < 1 || on < 1 {
				return fmt.Errorf("--off %d --all-on %d: expected at least 1 of each", off, on)
			}
			defer cli.CollectLess()()
			guards, err := visibleGuards(names)
			if err != nil {
				return err
			}
			t := reports.NewTable("system", "guard", "faults", "path", "breaks", "without it", "with it")
			failed := false
			for _, e := range guards {
				w, err := e.Try(c.Context(), first, off, on)
				if err != nil {
					return cli.ExitWith(cli.ExitFailed, err)
				}
				without := fmt.Sprintf("never in %d seeds", w.Tried)
				if w.Found {
					without = fmt.Sprintf("at seed %d", w.Without)
				}
				failed = failed || !w.Found || w.With > 0
				t.Row(e.System, e.Guard, e.Family, e.Path, string(e.Broken), without, fmt.Sprintf("%d of %d seeds", w.With, w.Runs))
			}
			if _, err := fmt.Fprint(c.OutOrStdout(), t.String()); err != nil {
				return cli.ExitWith(cli.ExitFailed, err)
			}
			if failed {
				return cli.ExitWith(cli.ExitViolated, nil)
			}
			return nil
		},
	}
	f := c.Flags()
	f.IntVar(&off, "off", 2000, "maximum number of seeds to search for a difference")
	f.IntVar(&on, "all-on", 50, "seeds to run with all protections on")
	f.Uint64Var(&first, "first-seed", 1, "first seed")
	return c
}

// visibleGuards returns the guards with the given names, or all if names is empty.
func visibleGuards(names []string) ([]toys.VisibleGuard, error) {
	all := toys.VisibleGuards()
	if len(names) == 0 {
		return all, nil
	}
	known := xslices.ConvertAll(all, func(e toys.VisibleGuard) string { return e.Guard })
	for _, n := range names {
		if !slices.Contains(known, n) {
			return nil, fmt.Errorf("guard %q does not exist or has no effect that clients see; %s", n, suggest.Among(n, known))
		}
	}
	return slices.DeleteFunc(all, func(e toys.VisibleGuard) bool { return !slices.Contains(names, e.Guard) }), nil
}
