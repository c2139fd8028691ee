package hunt

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/stalemate-io/stalemate/internal/hunt/lab"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// shortTail is how long clients go on after the last fault, twice, once writes succeed again.
const shortTail = 200 * time.Millisecond

// runTimeMargin returns how long a run of a fixed length lasts, besides its faults.
func runTimeMargin(usual systems.Usual) time.Duration { return 2*usual.Healthy + 5*time.Second }

// run runs a trial on a new cluster. An error means that no other trial would do better.
func (h *Hunt) run(ctx context.Context, t Trial, patient bool) (o trialOutcome, err error) {
	x, err := h.prepareExperiment(t.Flags)
	if err != nil {
		return o, err
	}
	o.store = filepath.Join(h.Dir, scratchDir, fmt.Sprint(h.stores.Add(1)))
	if err := os.MkdirAll(o.store, 0o777); err != nil {
		return o, err
	}
	usual := x.System.Describe().Usual
	stall, done := h.stalls.trackTrial(x.Settle, patient)
	defer done()
	job := lab.Job{
		Store: o.store, Load: runTimeMargin(usual), Settle: x.Settle, Timeout: x.Timeout, CheckTimeout: h.CheckTimeout, Ignore: h.Ignore,
		Fault: stall.faultsChanged, Overdue: stall.shouldKeepWaiting, Enough: t.enough, Required: new(h.ofEachTrial()).Required(),
	}
	if t.mayStall {
		job.Overdue = nil
	}
	job.Images = t.images
	job.Recovery = t.recovery
	if patient {
		if !t.startsFromImage() {
			t = Trial{Faults: endingInRecovery(t, usual.WriteTimeout())}
		}
		job.Settle *= doubtfulWaitFactor
		job.Timeout = max(x.Timeout, x.UsualTimeout)
	} else if n := len(t.Faults); n > 0 && t.Faults[n-1].isAwait() { // writes succeed again, so clients need not go on
		job.Healthy = min(usual.Healthy, shortTail)
	}
	if len(t.Faults) > 0 {
		job.Schedule = filepath.Join(o.store, runs.ScheduleFile)
		if err := os.WriteFile(job.Schedule, []byte(t.scheduleText()), 0o666); err != nil {
			return o, err
		}
	}
	r := x.Run(ctx, job)
	o.saved = r.Images
	o.majorityServed = r.MajorityServed
	if len(t.Faults) == 0 || x.Load != usual.Load { // otherwise the command run fits its length to the schedule
		length := max(r.Length, scheduleEnd(t.allLines()))*5/4 + runTimeMargin(usual)
		o.length = []Flag{{Name: "time", Value: length.Round(time.Second).String()}}
	}
	o.length = append(o.length, r.Chosen...)
	if r.Run == nil {
		return o, r.Failure
	}
	o.dir = r.Run.Dir
	o.versions = testedVersions(r.Run.Info.Versions)
	o.stalled = r.Stalled
	schedule, _ := os.ReadFile(r.Run.Path(runs.ScheduleFile)) // a run without faults has none
	o.played = t.playedFaults(schedule, settingsOf(x))
	x.Timeout = job.Timeout
	h.assessTrial(context.WithoutCancel(ctx), &o, x, r)
	o.setAside(h.Ignore, r)
	return o, nil
}

// clearScratch removes all trials, which must have ended.
func (h *Hunt) clearScratch() (err error) {
	scratch := filepath.Join(h.Dir, scratchDir)
	stores, _ := os.ReadDir(scratch)
	for _, store := range stores {
		err = errors.Join(err, h.Lab.Clean(filepath.Join(scratch, store.Name())))
	}
	if err != nil {
		return err
	}
	return h.clearStore(scratch)
}

// clearStore removes the folder of a trial, if it has one.
func (h *Hunt) clearStore(dir string) error {
	if dir == "" {
		return nil
	}
	if err := h.Lab.Clean(dir); err != nil {
		return err
	}
	return os.RemoveAll(dir)
}
