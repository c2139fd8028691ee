package overlap

import (
	"slices"
	"time"
)

// PollInterval is how often a run asks a Wait.
const PollInterval = 50 * time.Millisecond

// Wait is one wait for the overlaps that are going on.
type Wait struct {
	watch    *Watch
	deadline time.Duration
}

// BeginWait begins a wait. In a store, an overlap counts from the successor's first write, so call it after that write.
func (w *Watch) BeginWait(now time.Duration) Wait {
	return Wait{watch: w, deadline: now + w.goal.MaxWait()}
}

// Pending returns an old leader whose overlap is not measured yet, or "" if the wait is over.
func (wait Wait) Pending(now time.Duration) (node string) {
	w := wait.watch
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, l := range w.leaders {
		if !l.isReplaced || l.isMeasured {
			continue
		}
		if !w.mayStillOverlap(l, now) {
			// What a store's node answers from now on, it answers as a follower. An instance may yet wake or work.
			l.isMeasured = !w.goal.IsElection
			continue
		}
		if !l.isAwaited && !w.goal.IsElection {
			l.overlapFrom = now
		}
		l.isAwaited = true
		l.isMeasured = now >= wait.deadline || w.hasExceededLimit(l, now)
		if !l.isMeasured {
			node = l.node
		}
	}
	return node
}

// mayStillOverlap reports whether a leader that was replaced has yet to show that it has stopped.
func (w *Watch) mayStillOverlap(l *leaderTerm, now time.Duration) bool {
	if !w.goal.IsElection {
		// A paused node has not stopped. It may answer as leader when it wakes, however late that is.
		refusesClients := l.hasFailed && now-l.lastAct >= waitMargin && !w.isPaused(l)
		return l.hasRole && !refusesClients
	}
	switch {
	case !w.isActing(l) || !w.hasRival(l, w.isActing):
		return false
	case l.hasRole && !w.goal.ByWork:
		return true
	}
	return !w.hasWorkingRival(l) || !w.hasSkippedJob(l, now)
}

// hasExceededLimit reports whether the overlap of a leader that has not stopped is longer than the limit.
func (w *Watch) hasExceededLimit(l *leaderTerm, now time.Duration) bool {
	end := l.overlapFrom + w.goal.Limit + waitMargin
	if !w.goal.IsElection || (l.hasRole && !w.goal.ByWork) {
		return now >= end
	}
	return l.hasWorked && l.lastAct >= end && w.hasWorkingRival(l)
}

// isActing reports whether an instance has the role, or works without it.
func (w *Watch) isActing(l *leaderTerm) bool {
	return (l.hasRole || l.worksWithoutRole) && !w.isPaused(l)
}

func (w *Watch) hasRival(l *leaderTerm, fits func(*leaderTerm) bool) bool {
	return slices.ContainsFunc(w.leaders, func(other *leaderTerm) bool { return other != l && fits(other) })
}

// hasWorkingRival reports whether another instance has done a job. Double work cannot be judged before that.
func (w *Watch) hasWorkingRival(l *leaderTerm) bool {
	return w.hasRival(l, func(other *leaderTerm) bool { return w.isActing(other) && other.hasWorked })
}

// hasSkippedJob reports whether an instance has been idle for so long that its next job is overdue.
func (w *Watch) hasSkippedJob(l *leaderTerm, now time.Duration) bool {
	jobs := w.jobs
	w.addIdleTime(&jobs, now)
	quiet, isKnown := jobs.QuietTime()
	return isKnown && now-l.lastAct >= quiet+waitMargin
}
