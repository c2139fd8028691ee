package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/systems"
)

// healTime limits how long undoing a disruption may take, even after the run was
// cancelled. Restarting a killed server takes longest.
const healTime = 30 * time.Second

// Nemesis carries out windows on a cluster.
type Nemesis struct {
	Cluster systems.Cluster
	// Windows are in order of time. They must not overlap.
	Windows []Window
	// Healthy is how long the cluster is left alone between two faults, even if healing
	// took so long that the next one is already due.
	Healthy time.Duration
	// Rand chooses targets.
	Rand *rand.Rand
	// Note records an event.
	Note func(histories.Event)
	// Watch, if not nil, is called with what is in force; "" if nothing is.
	Watch func(what string)
	// Succession, if not nil, prolongs the faults that are aimed at the leader.
	Succession *Succession
}

// Run carries out the windows, counted from now, and returns once everything is healed.
// When ctx is done, it heals at once. The error lists the faults that could not be
// started or undone; the others are still carried out, unless one was left broken.
func (n *Nemesis) Run(ctx context.Context) error {
	var (
		start = time.Now()
		free  time.Time // when the next fault may begin
		errs  []error
	)
	for _, w := range n.Windows {
		due := start.Add(w.Start)
		if due.Before(free) {
			due = free
		}
		if !sleepUntil(ctx, due) {
			break
		}
		err := n.disrupt(ctx, start, w)
		if errors.Is(err, errNoTime) {
			continue
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", w.Fault.Name(), err))
			if errors.Is(err, ErrLeftBroken) {
				break
			}
		}
		free = time.Now().Add(n.Healthy)
	}
	return errors.Join(errs...)
}

// errNoTime reports a fault that was left out, because it could not have deposed the leader in time.
var errNoTime = errors.New("no time is left")

// disrupt carries out one window, which is counted from start.
func (n *Nemesis) disrupt(ctx context.Context, start time.Time, w Window) error {
	d, err := w.Fault.Plan(ctx, n.Cluster, n.Rand)
	if err != nil {
		if ctx.Err() != nil {
			return nil // cancelled while looking for a target: nothing was done
		}
		n.Note(Disruption{What: "no target found"}.Event("start-"+w.Fault.Name(), err))
		return err
	}
	prolonged := d.Deposes && n.Succession != nil && len(d.Targets) > 0
	if prolonged && !n.Succession.fits(w.Fault.Name(), start) {
		return errNoTime
	}
	f := d.recorded(w.Fault.Name())
	begun := f.Begin(n.Note, func() error {
		n.watch(d.What)
		return d.Begin(ctx)
	})
	if end := time.Now().Add(w.End - w.Start); begun == nil {
		if prolonged {
			n.Succession.await(ctx, start, f.Name, d.Targets[0])
		}
		sleepUntil(ctx, end)
		if d.NoEffect != nil {
			f.NoEffect = d.NoEffect()
		}
	}
	healing, cancel := context.WithTimeout(context.WithoutCancel(ctx), cmp.Or(d.Healing, healTime))
	defer cancel()
	ended := f.End(n.Note, func() error { return d.End(healing) })
	if ended == nil {
		n.watch("")
	}
	return errors.Join(begun, ended)
}

func (n *Nemesis) watch(what string) {
	if n.Watch != nil {
		n.Watch(what)
	}
}

// recorded returns the disruption as a history records it.
func (d Disruption) recorded(name string) histories.Fault {
	return histories.Fault{Name: name, Targets: d.Targets, What: d.What, Deposes: d.Deposes}
}

// Event returns the event that records one moment of a disruption in a history.
func (d Disruption) Event(f string, err error) histories.Event { return d.recorded("").Event(f, err) }

// sleepUntil waits for t and reports whether it came before ctx was done.
func sleepUntil(ctx context.Context, t time.Time) bool {
	timer := time.NewTimer(time.Until(t))
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}
