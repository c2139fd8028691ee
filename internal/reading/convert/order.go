package convert

import (
	"fmt"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/convert/timeline"
	"github.com/stalemate-io/stalemate/internal/reading/flatlog"
)

// checkOrder returns an error if the times contradict the order of the file.
func (r *reading) checkOrder(h *histories.History) error {
	if r.Order != "" || r.Intervals {
		return nil
	}
	switch how := h.TimeContradiction(); {
	case how == "":
	case r.indexed:
		r.addNote("the events are judged in the order of their indexes, which their times contradict: %s; see --order time", how)
	default:
		return fmt.Errorf("the times contradict the order of the file: %s; set --order time if clients' records were joined (with --clock-error if their clocks differ), or --order file if the times are wrong", how)
	}
	return nil
}

// byTime passes the events of the timeline to r.take, in the order of their times.
func (r *reading) byTime() error {
	o := timeline.Ordering{ClockError: r.ClockError, Rounding: r.precision.MaxError(), AreRows: r.Intervals}
	areTimesLineNumbers := r.FieldOfRole["call"] == flatlog.LineField
	found, err := r.timeline.InOrder(o, func(it *timeline.Item) error {
		r.normalizeAbsentValue(it)
		it.Time -= r.clock.earliest
		if areTimesLineNumbers {
			it.Time = histories.UnknownTime
		}
		return r.deliverEvent(it)
	})
	if err != nil {
		return err
	}
	r.hasParallelClients = found.HasParallelClients
	r.clientLabels = found.Labels
	r.hasCloseOperations = found.HasCloseOperations
	r.timeline = nil
	r.clock.earliest = 0
	if r.ClockError > 0 {
		r.addRoutineNote("ordered by time; operations at most %v apart count as concurrent", r.ClockError)
	} else {
		r.addRoutineNote("ordered by time, as from one clock; for several, set --clock-error")
	}
	switch {
	case found.Split == 0:
	case r.converts:
		// A converted file cannot say that two client numbers belong together. So a check of the original files may find more.
		r.addNote("operations that count as concurrent with their client's previous one, and have a new client number: %d", found.Split)
	default:
		r.sessions = found.Sessions
	}
	return nil
}

// rejoinClients gives each operation the number of its client, if byTime had to split some.
func (r *reading) rejoinClients(h *histories.History) {
	for i, session := range r.sessions {
		h.Operations[i].Process = session
	}
	h.ClientsOverlap = len(r.sessions) > 0
	r.sessions = nil
}
