package hunt

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/stalemate-io/stalemate/experiment"
	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/systems"
	"github.com/stalemate-io/stalemate/workloads"
)

// shortTail is how long clients go on after the last fault, twice, once writes succeed again.
const shortTail = 200 * time.Millisecond

// margin returns how long a run of a fixed length lasts, besides its faults.
func margin(usual systems.Usual) time.Duration { return 2*usual.Healthy + 5*time.Second }

// run runs a trial on a new cluster. An error means that no other trial would do better.
func (h *Hunt) run(ctx context.Context, t Trial, patient bool) (o outcome, err error) {
	x, err := h.experiment(t.Flags)
	if err != nil {
		return o, err
	}
	o.store = filepath.Join(h.Dir, scratchDir, fmt.Sprint(h.stores.Add(1)))
	x.Store = o.store
	x.CheckTimeout = h.CheckTimeout
	if err := os.MkdirAll(x.Store, 0o777); err != nil {
		return o, err
	}
	usual := x.System.Describe().Usual
	stall, done := h.stalls.follow(x.Settle, patient)
	defer done()
	if patient {
		t = Trial{Faults: endingInRecovery(t, writeLimit(usual))}
		x.Settle *= patience
		x.Timeout = max(x.Timeout, experiment.New(x.System).Timeout)
	} else if n := len(t.Faults); n > 0 && t.Faults[n-1].awaits() { // writes succeed again, so clients need not go on
		x.Healthy = min(usual.Healthy, shortTail)
	}
	if len(t.Faults) > 0 {
		x.Schedule = filepath.Join(x.Store, experiment.ScheduleFile)
		if err := os.WriteFile(x.Schedule, []byte(t.schedule()), 0o666); err != nil {
			return o, err
		}
	}
	// The command run fits its length to a schedule, unless an experiment file sets one.
	fits := len(t.Faults) > 0 && x.Load == usual.Load
	length := end(t.lines())
	x.Load = margin(usual)
	if len(t.Faults) > 0 {
		x.Load = usual.Load
		x.FitLoad()
	}
	release := func() {}
	leftOut := counts{}
	started := false
	r, failure := experiment.Run(ctx, x, experiment.Watch{
		Fault:   stall.faultsChanged,
		Load:    func(elapsed, _ time.Duration, _ workloads.Counts) { length = max(length, elapsed) },
		Overdue: stall.overdue,
		Started: func(c io.Closer) {
			release = h.Hold(c)
			started = true
		},
		Skipped: func(_ nemesis.Step, why error) {
			leftOut[reason(why)]++
			o.stalled = errors.Is(why, nemesis.ErrNotRecovered)
		},
	})
	release()
	if !fits {
		o.length = []Flag{{"time", (length*5/4 + margin(usual)).Round(time.Second).String()}}
	}
	if r.Run == nil {
		return o, failure
	}
	ctx = context.WithoutCancel(ctx)
	o.dir = r.Run.Dir
	schedule, _ := os.ReadFile(r.Run.Path(experiment.ScheduleFile)) // a run without faults has none
	o.played = t.playedFaults(schedule, settingsOf(x))
	h.assess(ctx, &o, ended{Result: r, experiment: x, failure: failure, started: started, leftOut: leftOut})
	return o, nil
}

// reason returns why a fault was left out, without what each node answered, so that reasons can be counted.
func reason(why error) string {
	if errors.Is(why, nemesis.ErrNoLeader) {
		why = nemesis.ErrNoLeader
	}
	return why.Error()
}

// clearScratch removes all trials, which must have ended.
func (h *Hunt) clearScratch() (err error) {
	scratch := filepath.Join(h.Dir, scratchDir)
	stores, _ := os.ReadDir(scratch)
	for _, store := range stores {
		err = errors.Join(err, heal(filepath.Join(scratch, store.Name())))
	}
	if err != nil {
		return err
	}
	return clearStore(scratch) // the hunts of 49b386f kept their trial there
}

// clearStore removes the folder of a trial, if it has one.
func clearStore(dir string) error {
	if dir == "" {
		return nil
	}
	if err := heal(dir); err != nil {
		return err
	}
	return os.RemoveAll(dir)
}

// heal heals what a trial may have left if it was killed.
func heal(store string) error {
	return experiment.Clean(context.Background(), store, io.Discard)
}
