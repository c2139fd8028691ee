package run

import (
	"fmt"
	"io"
	"time"

	"github.com/stalemate-io/stalemate/internal/crashimage"
	"github.com/stalemate-io/stalemate/internal/machine/sleep"
	"github.com/stalemate-io/stalemate/nemesis"
	"github.com/stalemate-io/stalemate/workloads"
)

// Watch receives the progress of an experiment. Each field may be nil.
type Watch struct {
	// Say receives what has begun, and what is worth knowing.
	Say func(text string)
	// Fault receives what is in force, "" when all is healed.
	Fault func(what string)
	// Load receives the progress of the load once a second.
	Load func(elapsed, length time.Duration, c workloads.Counts)
	// Skipped receives each line of a schedule that was not carried out, and why.
	Skipped func(nemesis.Step, error)
	// Overdue is asked whether to wait as long again, when a schedule has awaited a recovery in vain.
	Overdue func() (again bool)
	// Enough is asked whether to leave out the rest of a schedule, whenever that has reached a recovery.
	Enough func() bool
	// Started receives what now runs, for callers that may have to end it at once.
	Started func(io.Closer)
	// Awaiting receives what a schedule has begun to wait for, such as "a new leader (at most 20s)", and "" when it goes on.
	Awaiting func(what string)
	// Images asks for crash images during a schedule, which Result.Images then has. The nodes get simulated disks for that.
	Images *crashimage.Request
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
