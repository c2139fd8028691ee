package comparecmd

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/troubles"
)

// This file plans the runs of "compare --trouble" on real nodes, as opposed to the simulator. A
// trouble is a named schedule of faults that aims at one race in Kafka's control plane, such as
// lost-push. A guard is a protection against such a race, which our models of Kafka can switch off.

// chooseTroubles sets l.troubles from the values of --trouble. There, "all" means all that real nodes can have.
func (l *realComparison) chooseTroubles(c *cobra.Command, names []string) error {
	if len(names) == 0 {
		return nil
	}
	if c.Flags().Changed("faults") {
		return errors.New("--trouble and --faults cannot be used together, because a trouble has its own faults")
	}
	// A family is the simulator's definition of a trouble. Package troubles has the ones for real nodes.
	families, err := familiesNamed(names)
	if err != nil {
		return err
	}
	for _, f := range families {
		if _, isReal := troubles.Named(f.Name); isReal {
			l.troubles = append(l.troubles, f.Name)
		} else if slices.Contains(names, f.Name) {
			return fmt.Errorf("--trouble %s works only with --on sim", f.Name)
		}
	}
	return nil
}

// planTroubles returns the runs for each chosen trouble on each chosen system. If a system does not
// support a trouble, the reason is recorded in l.table and l.skipped, and the other runs go ahead.
// It is an error if no run is left.
func (l *realComparison) planTroubles(ctx context.Context) (all []troubleRun, err error) {
	chosen, err := l.chosen(ctx)
	if err != nil {
		return nil, err
	}
	var refusals []error
	for _, trouble := range l.troubles {
		for _, s := range chosen {
			// If the trouble switches a guard off, there is a second run with that guard on.
			for _, t := range troubleRuns(trouble, s.Describe().Name, systems.Place(l.on), l.first, l.guardsOn) {
				t.Name = "compare-" + t.title()
				t.Store = l.store
				cell := l.table.cellOf(t)
				if refused := t.Check(); refused != nil {
					cell.Refused = refused.Error()
					refusals = append(refusals, fmt.Errorf("%s: %w", t.system(), refused))
					l.skipped = append(l.skipped, reports.CompareMissing{System: t.system(), Trouble: trouble, WithoutGuard: len(t.guardsOff) > 0, Error: cell.Refused})
					continue
				}
				all = append(all, t)
			}
		}
	}
	if len(all) == 0 {
		return nil, errors.Join(refusals...)
	}
	return all, nil
}
