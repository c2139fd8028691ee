package hunt

import (
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/nemesis"
)

// A trial stalls if no write succeeds after one of its moves. It ends there, because the next fault
// could repair the cluster: a restart often makes a controller send all its decisions again.
//
// An overloaded machine stalls a correct cluster too. So no new trial begins meanwhile, and the cluster
// is given more time once it has the machine to itself. Playing the trial again would need luck.

const (
	// doubtfulWaitFactor is how many times as long a trial that is in doubt waits for the nodes to recover.
	doubtfulWaitFactor = 3
	// secondChances is how often the move before a stall is played again, since it may need luck.
	secondChances = 4
)

// awaitsRecovery reports whether a line ends a move.
func (f Fault) awaitsRecovery() bool { return f.What == nemesis.Recovered.Await() }

// lastMove returns the lines after the last recovery but one. Their times count from 0.
func lastMove(lines []Fault) []Fault {
	for i := len(lines) - 2; i >= 0; i-- {
		if lines[i].awaitsRecovery() {
			return shiftLines(lines[i+1:], -lines[i].At)
		}
	}
	return lines
}

// stallRetrySchedule returns the faults that show whether a stall repeats. The last move is the likely cause, so
// it comes first. All that was played follows.
func stallRetrySchedule(played []Fault) []Fault {
	first := Trial{Faults: lastMove(played), Rounds: secondChances}.allLines()
	return append(first, shiftLines(played, scheduleEnd(first)+timeStep)...)
}

// endingInRecovery returns the lines of a trial, of which the last awaits a recovery.
func endingInRecovery(t Trial, limit time.Duration) []Fault {
	lines := t.allLines()
	if n := len(lines); n > 0 && lines[n-1].awaitsRecovery() {
		return lines
	}
	return append(lines, Fault{scheduleEnd(lines) + timeStep, limit, nemesis.Recovered.Await()})
}

// stallTracker knows which of the running trials have stalled.
type stallTracker struct {
	mu       sync.Mutex
	running  []*stall
	reported bool // a stall is a finding already, so the next need no proof
}

// stall is a trial's wait for a recovery.
type stall struct {
	of           *stallTracker
	patient      bool
	minProofTime time.Duration // that a proof takes
	healed       time.Time     // when the faults last changed
	waits        int           // in vain, since then
	alone        bool          // no trial was at work when the last of them began
}

// trackTrial adds a trial, until done is called.
func (all *stallTracker) trackTrial(minProofTime time.Duration, patient bool) (s *stall, done func()) {
	all.mu.Lock()
	defer all.mu.Unlock()
	s = &stall{of: all, minProofTime: minProofTime, patient: patient, healed: time.Now()}
	all.running = append(all.running, s)
	return s, func() {
		all.mu.Lock()
		defer all.mu.Unlock()
		all.running = slices.DeleteFunc(all.running, func(other *stall) bool { return other == s })
	}
}

// hasWaitingTrial reports whether a trial waits to have the machine to itself.
func (all *stallTracker) hasWaitingTrial() bool {
	all.mu.Lock()
	defer all.mu.Unlock()
	return slices.ContainsFunc(all.running, func(s *stall) bool { return s.waits > 0 })
}

func (all *stallTracker) setReported(reported bool) {
	all.mu.Lock()
	defer all.mu.Unlock()
	all.reported = reported
}

// faultsChanged is meant for experiment.Watch.Fault. A new fault shows that the trial goes on.
func (s *stall) faultsChanged(string) {
	s.of.mu.Lock()
	defer s.of.mu.Unlock()
	s.healed = time.Now()
	s.waits = 0
	s.alone = false
}

// shouldKeepWaiting implements experiment.Watch.Overdue.
func (s *stall) shouldKeepWaiting() (again bool) {
	s.of.mu.Lock()
	defer s.of.mu.Unlock()
	if s.of.reported && !s.patient {
		return false
	}
	s.waits++
	wasAlone := s.alone
	s.alone = !slices.ContainsFunc(s.of.running, func(other *stall) bool { return other.waits == 0 })
	return !wasAlone || !s.alone || s.waits < doubtfulWaitFactor || time.Since(s.healed) < s.minProofTime
}

// timedOut reports whether clients were still giving up on operations at the end of a history.
func timedOut(h *histories.History, timeout time.Duration) bool {
	const margin = 2 * time.Second
	for _, op := range slices.Backward(h.Operations) {
		if time.Duration(h.Operations[len(h.Operations)-1].Call-op.Call) > timeout+margin {
			break
		}
		if time.Duration(op.Return-op.Call) >= timeout*9/10 {
			return true
		}
	}
	return false
}
