package run

import (
	"fmt"
	"io"
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/workloads"
)

// Watch receives the progress of a run. It is experiment.Watch, which documents the fields.
type Watch struct {
	Say      func(text string)
	Fault    func(what string)
	Load     func(elapsed, length time.Duration, c workloads.Counts)
	Skipped  func(nemesis.Step, error)
	Overdue  func() (again bool)
	Enough   func() bool
	Started  func(io.Closer)
	Awaiting func(what string)
	Reached  func(nemesis.PointReached)
}

func (w *Watch) printProgress(format string, a ...any) {
	if w.Say != nil {
		w.Say(fmt.Sprintf(format, a...))
	}
}

func (w *Watch) reportAwaiting(what string) {
	if w.Awaiting != nil {
		w.Awaiting(what)
	}
}

// stillWaitingInterval is how often a slow step says that it goes on.
const stillWaitingInterval = 5 * time.Second

// sayWhileBusy says what is being done, and repeats that until done is called.
func (w *Watch) sayWhileBusy(what string) (done func()) {
	w.printProgress("%s", what)
	return sleep.Every(stillWaitingInterval, func(elapsed time.Duration) { w.printProgress("still %s (%v)", what, elapsed) })
}
