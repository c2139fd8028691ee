package formats

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/histories"
)

// Order says what decides which of two events came first. The zero value is the file, unless
// its times contradict it.
type Order string

// The orders.
const (
	ByFile Order = "file"
	ByTime Order = "time"
)

// checkOrder returns an error if the times contradict the order of the file.
func (r *reading) checkOrder(h *histories.History) error {
	if r.Order != "" || r.intervals {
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

// askAboutOrder doubts the order of lines whose times run backwards. Clients that race for a file cause that too, so it
// matters only if the two orders give different answers.
func (r *reading) askAboutOrder(h *histories.History, source *Source) {
	backwards := slices.ContainsFunc(h.Notes, func(n histories.Note) bool { return n.Code == histories.CodeTimeBackwards })
	if !backwards || r.Order != "" || r.intervals || r.indexed {
		return
	}
	byTime := choice{text: "the times give the order of events", Mapping: Mapping{order: ByTime}, mayNotFit: true}
	if source.Reopen == nil { // a long stream is gone, so a pass can only name its assumption
		byTime.support = unsupported
	}
	r.addQuestion(&question{
		id: "order", text: "the lines are not in the order of their times", example: example{file: source.Name},
		choices: []choice{{text: "the lines give the order of events", Mapping: Mapping{order: ByFile}}, byTime},
	})
}

// Interval is an operation with the times of its two events.
type Interval struct{ Call, Return histories.Event }

// FromIntervals returns the history of operations that only their times order, as porcupine does:
// operations that touch are concurrent, even if they belong to one client.
func FromIntervals(all []Interval) (*histories.History, error) {
	r := new(input).newReading(Options{Unit: time.Nanosecond})
	r.intervals = true
	r.touching = true
	r.timeline = new(timeline)
	r.timeline.beginFile("", bothStamped)
	for _, op := range all {
		if err := cmp.Or(r.timeline.addEvent(&item{Event: op.Call}, true), r.timeline.addEvent(&item{Event: op.Return}, true)); err != nil {
			return nil, err
		}
	}
	return r.buildHistory(r.byTime)
}
