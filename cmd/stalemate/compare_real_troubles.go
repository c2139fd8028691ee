package main

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/stalemate-io/stalemate/internal/troubles"
	"github.com/stalemate-io/stalemate/reports"
	"github.com/stalemate-io/stalemate/systems"
)

// chooseTroubles takes the values of --trouble. Releases ignored that flag with real nodes, so what cannot be played is a warning.
func (l *realComparison) chooseTroubles(c *cobra.Command, names []string) error {
	if len(names) == 0 {
		return nil
	}
	if c.Flags().Changed("faults") {
		warnIgnored(c, "trouble", "--faults takes its place")
		return nil
	}
	families, err := familiesNamed(names)
	for _, f := range families {
		if _, isReal := troubles.Named(f.Name); isReal {
			l.troubles = append(l.troubles, f.Name)
		} else if slices.Contains(names, f.Name) {
			warnIgnored(c, "trouble "+f.Name, "it works only with --on sim")
		}
	}
	return err
}

// plannedRun is a run of a comparison with real nodes.
type plannedRun struct {
	troubleRun
	// isGuardedTwin is set if it repeats another with all guards. As in the simulator, it has no rows.
	isGuardedTwin bool
}

// planTroubles returns the runs of each trouble on each system. The table gets what a system refuses.
func (l *realComparison) planTroubles(ctx context.Context) (all []plannedRun, err error) {
	chosen, err := l.chosen(ctx)
	if err != nil {
		return nil, err
	}
	var refusals []error
	for _, trouble := range l.troubles {
		for _, s := range chosen {
			for n, t := range troubleRuns(trouble, s.Describe().Name, systems.Place(l.on), l.first, l.guardsOn) {
				t.Name = "compare-" + t.title()
				t.Store = l.store
				cell := l.table.cellOf(t)
				if refused := t.Check(); refused != nil {
					cell.Refused = refused.Error()
					refusals = append(refusals, fmt.Errorf("%s: %w", t.system(), refused))
					l.skipped = append(l.skipped, reports.CompareMissing{System: t.system(), Trouble: trouble, WithoutGuard: len(t.guardsOff) > 0, Error: cell.Refused})
					continue
				}
				all = append(all, plannedRun{t, n > 0})
			}
		}
	}
	if len(all) == 0 {
		return nil, errors.Join(refusals...)
	}
	return all, nil
}
