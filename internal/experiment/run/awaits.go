package run

import (
	"fmt"
	"time"

	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/nemesis"
)

// awaitedStates has what the progress calls each state that a schedule can wait for.
var awaitedStates = map[nemesis.State]string{
	nemesis.Written:    "a write to succeed",
	nemesis.Writing:    "a write to be under way",
	nemesis.Elected:    "a new leader",
	nemesis.FailedOver: "a new leader and its first write",
	nemesis.Triggered:  "the event of a fault",
	nemesis.Recovered:  "the faults to heal and a write to succeed",
}

// followAwait is nemesis.Nemesis.Await. It shows what the schedule is waiting for, and notes a wait that failed
// because writes timed out. On a busy machine, such a run would otherwise do nothing for minutes without a reason.
func (r *activeRun) followAwait(state nemesis.State, limit time.Duration) (done func(expired bool)) {
	r.watch.reportAwaiting(fmt.Sprintf("%s (at most %v)", awaitedStates[state], limit))
	began := time.Now()
	before := r.failovers.WriteCounts()
	return func(expired bool) {
		r.watch.reportAwaiting("")
		if !expired || state.OfLeader() || state == nemesis.Triggered || r.writesTimedOut != "" {
			return
		}
		after := r.failovers.WriteCounts()
		ended := after.Ended - before.Ended
		timedOut := after.TimedOut - before.TimedOut
		if 2*timedOut <= ended { // the others were refused, which a longer timeout would not change
			return
		}
		r.writesTimedOut = fmt.Sprintf("the schedule waited %v for a write in vain, while %d of %d %s timed out",
			time.Since(began).Round(time.Second), timedOut, ended, r.nameOfWrites())
		if advice := r.run.Info.AdviseRaising(runs.FlagOpTimeout); advice != "" {
			longer := max(time.Second, (2 * after.LastTimeout).Round(time.Second))
			r.writesTimedOut += fmt.Sprintf("; if the cluster is only slow, %s, for example to %v", advice, longer)
		}
		r.watch.printProgress("%s", r.writesTimedOut)
	}
}

// nameOfWrites returns what messages call the clients' writes.
func (r *activeRun) nameOfWrites() string {
	if trouble, ok := r.RealTrouble(); ok && !trouble.ProducesMessages {
		return "requests to move a leader"
	}
	return "writes"
}

// warnOfTimedOutWrites adds to the run what followAwait has noted. It does so even if the run is interrupted, since
// that is what users do when nothing happens.
func (r *activeRun) warnOfTimedOutWrites() error {
	if r.writesTimedOut == "" {
		return nil
	}
	return folder.Warn(r.run, folder.Notes(verdicts.CodeTryLoad, r.writesTimedOut))
}
