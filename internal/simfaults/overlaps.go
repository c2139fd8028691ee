package simfaults

import (
	"errors"
	"time"

	"github.com/stalemate-io/stalemate/internal/driving/overlap"
)

// endWhenMeasured ends a fault as soon as each old leader has stopped or has exceeded the limit.
func (f *inForce) endWhenMeasured() {
	if !f.Overlaps.IsSet() {
		f.endFault()
		return
	}
	k := f.cluster
	events, err := k.HistoryWithLeaders(!f.Moves)
	f.Err = errors.Join(f.Err, err)
	watch := overlap.NewWatch(f.Overlaps)
	for _, e := range events {
		watch.Observe(e)
	}
	k.OnRecord(watch.Observe)
	began := k.Now()
	wait := watch.BeginWait(began)
	_, hasWaitedBefore := f.delays[f.whole.Name]
	var look func()
	look = func() {
		if !hasWaitedBefore {
			f.delays[f.whole.Name] = k.Now() - began
		}
		f.noteOvertime()
		if wait.Pending(k.Now()) != "" {
			k.At(k.Now()+overlap.PollInterval, look)
			return
		}
		k.OnRecord(nil)
		f.endFault()
	}
	look()
}

// noteOvertime updates Overtime while a fault is in force.
func (p *Player) noteOvertime() {
	if p.Overlaps.IsSet() {
		p.Overtime = max(p.Overtime, p.totalDelay(), p.cluster.Now()-p.Until)
	}
}

func (p *Player) totalDelay() (total time.Duration) {
	for _, delay := range p.delays {
		total += delay
	}
	return total
}
