// Package overlap tells a run how long it has to wait before an overlap of two leaders is measured.
//
// A fault at a leader normally ends soon after the takeover. An old leader that would never give up then overlaps with
// its successor for only a second, and the checker cannot say whether it keeps --max-overlap 2s. So a run with such a
// requirement keeps each fault, and then delays the next fault and its own end, until every old leader
//
//   - has stopped: it resigned, it refuses its clients, or with --by-work it let its next job go by, or
//   - has gone on for longer than the limit.
//
// A Watch reads only the events of the history and has no clock of its own. So it serves stores and elections, on real
// nodes and in the simulator. It decides no verdict: a wrong guess costs time, or leaves the checker undecided.
//
// goal.go says what is to be measured, watch.go follows the leaders, and wait.go decides when a wait is over.
package overlap

import (
	"slices"
	"sync"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/jobinterval"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// Watch follows the leaders of a history while it is recorded. All times are counted like the times of its events.
// The methods may be called from any goroutine.
type Watch struct {
	goal Goal

	mu      sync.Mutex
	leaders []*leaderTerm
	jobs    jobinterval.Estimator
	// faultEvents are the events of the nemesis since the last moment without a fault. faults are in force.
	faultEvents []histories.Event
	faults      []histories.FaultSpan
}

// leaderTerm is the latest term of one node, as the leader of the cluster or of one key.
type leaderTerm struct {
	node    string
	key     histories.Value
	hasRole bool
	// isReplaced is set once another node has been elected. The limit counts from overlapFrom.
	isReplaced  bool
	overlapFrom time.Duration
	// isAwaited is set once a Wait has seen the overlap, and isMeasured once no further Wait is needed.
	isAwaited, isMeasured bool

	// lastAct is its last answer or job, or else its election.
	lastAct time.Duration
	// hasFailed is set if a client's operation has failed or timed out at the node since lastAct.
	hasFailed bool
	// hasWorked is set if it has done a job, and worksWithoutRole if it did the last one after it had resigned.
	hasWorked, worksWithoutRole bool
}

// NewWatch returns a Watch that has seen no event.
func NewWatch(goal Goal) *Watch { return &Watch{goal: goal} }

// Observe takes the next event of the history.
func (w *Watch) Observe(e histories.Event) {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Duration(e.Time)
	switch {
	case e.Process == histories.Cluster:
		w.noteClusterEvent(e, now)
	case !e.Process.IsClient():
		w.noteFaultEvent(e, now)
	case e.Type != histories.Invoke:
		w.noteOutcome(&e, now)
	}
}

func (w *Watch) noteClusterEvent(e histories.Event, now time.Duration) {
	single := histories.History{Faults: []histories.Event{e}}
	for _, work := range single.Work() {
		w.noteJob(w.findOrAddLeader(work.Node, histories.Nil, now), now)
	}
	for _, report := range single.RoleReports() {
		l := w.findOrAddLeader(report.Node, report.Key, now)
		switch report.Kind {
		case histories.ElectionReport:
			w.noteElection(l, now)
		case histories.ClaimReport:
			l.hasRole = true
		case histories.ResignationReport:
			l.hasRole = false
		}
	}
}

// findOrAddLeader adds a node that acts without an election as if it had just been replaced.
func (w *Watch) findOrAddLeader(node string, key histories.Value, now time.Duration) *leaderTerm {
	for _, l := range w.leaders {
		if l.node == node && l.key == key {
			return l
		}
	}
	l := &leaderTerm{node: node, key: key, isReplaced: true, overlapFrom: now, lastAct: now}
	w.leaders = append(w.leaders, l)
	return l
}

func (w *Watch) noteElection(elected *leaderTerm, now time.Duration) {
	*elected = leaderTerm{node: elected.node, key: elected.key, hasRole: true, lastAct: now}
	for _, l := range w.leaders {
		// An instance may outlast one successor, and then overlap anew with the next.
		if l != elected && l.key == elected.key && (!l.isReplaced || w.goal.IsElection) {
			l.isReplaced = true
			l.overlapFrom = now
			l.isMeasured = false
		}
	}
}

func (w *Watch) noteJob(l *leaderTerm, now time.Duration) {
	if l.hasWorked {
		w.jobs.AddGap(now - l.lastAct)
	} else {
		w.jobs.AddFirstWait(now - l.lastAct)
	}
	l.lastAct = now
	l.hasWorked = true
	l.worksWithoutRole = !l.hasRole
}

// noteOutcome takes the end of a client's operation.
func (w *Watch) noteOutcome(e *histories.Event, now time.Duration) {
	for _, l := range w.leaders {
		if l.node != e.Node || (!l.key.IsNil() && l.key != e.Key) {
			continue
		}
		l.hasFailed = e.Type != histories.OK
		if !l.hasFailed {
			l.lastAct = now
		}
	}
}

func (w *Watch) noteFaultEvent(e histories.Event, now time.Duration) {
	if w.goal.IsElection && len(w.faults) == 0 {
		w.addIdleTime(&w.jobs, now)
	}
	w.faultEvents = append(w.faultEvents, e)
	before := w.faults
	w.faults = slices.DeleteFunc(histories.FaultSpans(w.faultEvents), func(f histories.FaultSpan) bool { return f.Stop != histories.Open })
	if len(w.faults) == 0 {
		w.faultEvents = nil
	}
	for _, l := range w.leaders {
		switch {
		case isHit(w.faults, l.node, histories.Kills|histories.Restarts):
			l.hasRole = false
			l.worksWithoutRole = false
		case w.goal.IsElection && isHit(before, l.node, histories.Pauses) && !w.isPaused(l):
			// A paused instance cannot act, so the pause counts neither as an overlap nor as a rest.
			l.overlapFrom = now
			l.lastAct = now
		}
	}
}

// addIdleTime tells an estimator for how long the rightful leader has done no job, unless a fault is in its way.
func (w *Watch) addIdleTime(jobs *jobinterval.Estimator, now time.Duration) {
	for _, l := range w.leaders {
		isTarget := slices.ContainsFunc(w.faults, func(f histories.FaultSpan) bool { return slices.Contains(f.Targets, l.node) })
		if l.hasRole && !l.isReplaced && !isTarget {
			jobs.AddIdle(now - l.lastAct)
		}
	}
}

func (w *Watch) isPaused(l *leaderTerm) bool { return isHit(w.faults, l.node, histories.Pauses) }

// isHit reports whether one of the faults does any of the given things to a node.
func isHit(faults []histories.FaultSpan, node string, traits histories.Traits) bool {
	return slices.ContainsFunc(faults, func(f histories.FaultSpan) bool {
		return f.Traits.Any(traits) && slices.Contains(f.Targets, node)
	})
}
