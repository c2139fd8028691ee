package run

import (
	"context"
	"errors"
	"os"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/workloads"
)

// awaitService returns once operations have succeeded in two periods, or ctx is over. Nodes may
// answer long before they are of use to clients.
func awaitService(ctx context.Context, counts func() workloads.Counts, period time.Duration) {
	for served := 0; served < 2; {
		before := counts().OK
		if !sleep.For(ctx, period) {
			return
		}
		if counts().OK > before {
			served++
		}
	}
}

// playedSchedule is the schedule that a run carries out. Its file grows with each fault that ends, so
// that a killed run has one too.
type playedSchedule struct {
	r     *activeRun
	steps nemesis.Script
	file  *os.File
}

// add ignores errors, since close writes everything again.
func (p *playedSchedule) add(step nemesis.Step) {
	p.steps = append(p.steps, step)
	if p.file == nil {
		p.file, _ = os.Create(p.r.run.Path(runs.ScheduleFile))
	}
	_, _ = p.file.WriteString(nemesis.Script{step}.String())
}

// close puts the file in order of time.
func (p *playedSchedule) close() error {
	if p.steps == nil {
		return nil
	}
	head := "# The faults of this run. --schedule plays them again.\n"
	if trouble, ok := p.r.RealTrouble(); ok {
		head += "# Keep --trouble " + trouble.Name + ", which sets up the cluster and confirms the moment.\n"
	}
	return errors.Join(p.file.Close(), p.r.run.WriteFile(runs.ScheduleFile, []byte(head+p.steps.String())))
}
