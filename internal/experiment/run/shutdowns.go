package run

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/nemesis"
)

// shutdownLog collects the warnings about the shutdowns of a run. Faults may overlap, so it has a lock.
type shutdownLog struct {
	mu       sync.Mutex
	timeouts []verdicts.Note
	rolls    []nemesis.RollingRestartResult
}

// noteTimeout is nemesis.Nemesis.ShutdownTimedOut.
func (l *shutdownLog) noteTimeout(fault string, timeout *systems.ShutdownTimeoutError) {
	l.mu.Lock()
	defer l.mu.Unlock()
	text := fmt.Sprintf("%v, during %s. Its log shows whether its shutdown hung, or the signal never reached the server", timeout, fault)
	warning := verdicts.Note{Code: verdicts.CodeShutdownTimeout, Text: text}
	l.timeouts = xslices.AppendNew(l.timeouts, warning)
}

// noteRoll is nemesis.Nemesis.Rolled.
func (l *shutdownLog) noteRoll(result nemesis.RollingRestartResult) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.rolls = append(l.rolls, result)
}

// warnings leaves out the rolling restarts of a schedule, which reports its own unfinished lines.
func (l *shutdownLog) warnings(hasSchedule bool) []verdicts.Note {
	l.mu.Lock()
	defer l.mu.Unlock()
	if hasSchedule {
		return slices.Clone(l.timeouts)
	}
	return slices.Concat(l.timeouts, unfinishedRolls(l.rolls))
}

// unfinishedRolls returns the warnings about rolling restarts that did not reach the last node. A long run repeats its
// faults until the time is up, so it is normal that the last of several is cut short.
func unfinishedRolls(rolls []nemesis.RollingRestartResult) (warnings []verdicts.Note) {
	anyComplete := slices.ContainsFunc(rolls, nemesis.RollingRestartResult.IsComplete)
	anyRestarted := slices.ContainsFunc(rolls, func(r nemesis.RollingRestartResult) bool { return r.Restarted > 0 })
	for _, roll := range rolls {
		var code verdicts.Code
		switch {
		case roll.IsComplete():
			continue
		case !anyRestarted:
			code = verdicts.CodeScheduleUnplayed
		case roll.NotInSync != nil:
			code = verdicts.CodeNotBack
		case !anyComplete:
			code = verdicts.CodeFaultMissed
		default:
			continue
		}
		warnings = append(warnings, verdicts.Note{Code: code, Text: "the rolling restart was cut short: " + roll.Err().Error()})
		if code == verdicts.CodeNotBack && !anyComplete {
			warnings = xslices.AppendNew(warnings, verdicts.Note{Code: verdicts.CodeFaultMissed, Text: "no rolling restart reached the last node; look in the nodes' logs for why they did not catch up"})
		}
	}
	return warnings
}

// showSyncWait is nemesis.Nemesis.AwaitingSync.
func (r *activeRun) showSyncWait(nodes []string, limit time.Duration) (done func()) {
	r.watch.reportAwaiting(fmt.Sprintf("%s to catch up (at most %v)", english.List(nodes), limit))
	return func() { r.watch.reportAwaiting("") }
}
