package experiment

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/experiment/place/simulator"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/systems/clock"
	"github.com/stalemate-io/stalemate/internal/toys"
	"github.com/stalemate-io/stalemate/internal/toys/scenarios"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// explainAnomalies gives the anomalies of a run the causes that the traces of its nodes show.
func explainAnomalies(ctx context.Context, run *runs.Run, v *verdicts.Verdict) error {
	if run.Info.Settings[scenarios.Setting] != "" {
		return nil // no experiment repeats it, so the causes are those of its stored verdict
	}
	if run.Info.Deployment == string(systems.Simulator) {
		return explainSimulated(ctx, run, v)
	}
	return explainLeft(ctx, run, v)
}

// explaining is a System that can explain anomalies from what its nodes left
// behind.
type explaining interface {
	Explain(dir string, began clock.Moment, v *verdicts.Verdict) error
}

var _ explaining = (*toys.System)(nil)

func explainSimulated(ctx context.Context, run *runs.Run, v *verdicts.Verdict) error {
	x, err := Repeat(run.Info)
	if err != nil {
		return fmt.Errorf("%s: %w", run.Path(runs.InfoFile), err)
	}
	p, _, err := x.plan()
	if err != nil {
		return err
	}
	return simulator.Explain(ctx, p, run, v)
}

func explainLeft(_ context.Context, run *runs.Run, v *verdicts.Verdict) error {
	began, err := folder.BeginningOf(run)
	if errors.Is(err, fs.ErrNotExist) || run.Info.Deployment == string(systems.Connected) {
		return nil
	}
	if err != nil {
		return err
	}
	x, err := Repeat(run.Info)
	if err != nil {
		return err
	}
	if s, ok := x.System.(explaining); ok {
		return s.Explain(run.Path(runs.NodesDir), began, v)
	}
	return nil
}
