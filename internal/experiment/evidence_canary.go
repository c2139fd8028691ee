package experiment

import (
	"context"
	"errors"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/workloads/canary"
)

// Record keeps what happened since the last call, if there are alarms and a store. It is told what
// has changed, and returns the folders of the alarms that did, by their key. An error ends the
// recording that it is about.
func (c *Canary) Record(ctx context.Context, changes []canary.Change) (folders map[string]string, err error) {
	if c.evidence.store == "" {
		return nil, nil
	}
	now := time.Now()
	err = c.evidence.follow(ctx, now)
	folders = map[string]string{}
	note := func(x *canary.Change, over bool) {
		folder, failed := c.evidence.alarm(now, x.Key, over, func() (*exhibit, error) { return c.exhibit(x) })
		err = errors.Join(err, failed)
		if folder != "" {
			folders[x.Key] = folder
		}
	}
	for i := range changes {
		if x := &changes[i]; x.Alarm {
			note(x, x.Over)
			if x.Final {
				note(x, true)
			}
		}
	}
	return folders, err
}

// EndRecords ends and judges what is still being recorded.
func (c *Canary) EndRecords(ctx context.Context) error {
	return errors.Join(c.evidence.follow(ctx, time.Now()), c.evidence.close(ctx))
}

// exhibit begins the run of an alarm, with all that is still known.
func (c *Canary) exhibit(alarm *canary.Change) (*exhibit, error) {
	excerpt, events := c.Excerpt()
	settings := map[string]string{}
	for _, s := range c.given.CanarySettings() {
		settings[s.Name] = s.String()
	}
	x, err := c.evidence.create(runs.Info{
		System: c.given.System.Describe().Name, Model: c.work.Offer.Model, Settings: settings,
		Promises: systems.Promises(c.work.Paths, 1), MaxStaleness: c.MaxStaleness, Started: excerpt.Began,
	}, alarm.What, (*runs.Run).CreateHistory)
	if err != nil {
		return nil, err
	}
	w := &canaryWitness{excerpt: excerpt}
	x.witness = w
	if w.out, err = histories.NewWriter(x.file, histories.JSONL); err == nil {
		err = w.write(events)
	}
	if err != nil {
		return nil, errors.Join(err, x.file.Close())
	}
	return x, nil
}

// canaryWitness records all that the clients of a canary see.
type canaryWitness struct {
	excerpt *canary.Excerpt
	out     *histories.Writer
}

func (w *canaryWitness) write(events []histories.Event) error {
	for i := range events {
		if err := w.out.Write(&events[i]); err != nil {
			return err
		}
	}
	return w.out.Leave()
}

func (w *canaryWitness) follow() error {
	events, err := w.excerpt.Next()
	return errors.Join(err, w.write(events))
}

// shows reports whether nothing is missing that the alarm could be about.
func (w *canaryWitness) shows(string) bool { return !w.excerpt.Lacks }

func (w *canaryWitness) finish() error { return w.out.Close() }
