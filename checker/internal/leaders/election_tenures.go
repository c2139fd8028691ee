package leaders

import (
	"cmp"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// In a leader election, the nodes of an application, called instances, compete for the leader's
// role. This file turns the events of one instance into tenures, the times in which the instance
// took itself for the leader. A tidy tenure has these events:
//
//	1 s    election       "I lead now"
//	2 s    work           a job that only the leader should do
//	3 s    claim          "I still lead"
//	4 s    resignation    "I no longer lead"
//
// Real histories are untidy, and most of this file deals with that. A leader may be killed before
// it can resign (endProcessesBefore). It may work before its election is recorded, or after its
// resignation (handleWork). Or it may resign without a recorded election
// (handleResignationWithoutRole).
//
// The times of events are uncertain too. A recorder (the program that writes the history) may poll
// at 4 s and at 5 s, and learn only that an event happened in between. It then records both times,
// and the event is called dated. So each tenure has bounds for its start and its end.
//
// Where a bound rests on an assumption, the tenure notes that in its field assumes, and the verdict
// names the assumption. all-takeovers says that no election went unrecorded, timely-resignation that
// resignations were recorded without delay, and down-is-stopped that the event "found-down" ends a tenure.

// maxWakeDelay is how long a leader that wakes from a pause may take to resign, without that counting
// as an overlap. Even the most careful leader has to be scheduled first. Any work that it does counts
// at once.
const maxWakeDelay = int64(100 * time.Millisecond)

// instanceTenure is a time in which one instance took itself for the leader. An instance may run as
// several processes, one after another, and a tenure ends with its process at the latest.
type instanceTenure struct {
	*instance
	// rank is the index of the tenure among all tenures, sorted by when they were seen to begin. earlier
	// is the previous tenure of the same instance, or nil.
	rank    int
	earlier *instanceTenure
	// began bounds the start of the tenure. noticedAt is began.Latest without the error of the clocks.
	began     histories.Moment
	noticedAt int64
	// The instance surely had the role from began.Latest to heldUntil, and no longer at endedBy, which
	// is histories.OpenTime if nothing ends the role.
	heldUntil, endedBy int64
	// first is the event that began the tenure, and end the resignation that ended it, or noEvent.
	first, end *instanceEvent
	// An act is an event that shows the instance acting as leader. acts has, for each act, the span
	// of time in which it happened.
	acts []span
	tenureWork

	// isUnelected is set if nothing shows when the instance got the role. The tenure then consists
	// only of work, of a resignation, or of both.
	isUnelected bool
	// wasKilled is set if a fault ended its process while it had the role, and hasExited if an event of
	// the instance itself says that it exited or was down.
	wasKilled, hasExited bool
	hasResigned          bool
	// isLast is set if its process lives, and is not elected again, until the history ends.
	isLast bool
	// isPolled is set if the recorder seems to have polled the role, because the tenure has a claim
	// or a dated election. Suppose that a leader last claims the role at 3 s, and is killed at 9 s.
	// With isPolled, it is only known to have led until 3 s. Without isPolled, the lack of a
	// resignation may show that it led until 9 s. endProcessesBefore also sets the flag if a kill
	// may or may not have ended the tenure.
	isPolled bool
	// lastPosition is the position of the event of the last act.
	lastPosition int32
	// assumes has the assumptions that the bounds rest on.
	assumes verdicts.Assumptions
}

var noEvent = new(instanceEvent)

// isOngoing reports whether nothing has ended the role. It is false if t is nil.
func (t *instanceTenure) isOngoing() bool { return t != nil && t.endedBy == histories.OpenTime }

// instanceTenureFinder goes through the events of one instance in order.
type instanceTenureFinder struct {
	*instance
	// historySpan is the time that the history covers. If the history has any resignation, then
	// hasResignations is set, and an instance keeps the role until an event says otherwise.
	historySpan     span
	hasResignations bool
	// isLedFromStart is set if some instance is elected as the history begins.
	isLedFromStart bool
	// assumes has the assumptions under which the instance had no other tenures.
	assumes verdicts.Assumptions

	all []*instanceTenure
	// current is the last tenure of the running process, or nil. endedProcesses counts the kills
	// that have been handled, so it is also the index of the next one in deaths.
	current        *instanceTenure
	endedProcesses int
	// hasShownRole is set once the instance has had an election, a claim or a resignation.
	hasShownRole bool
	// isAnnouncing is set while the current tenure has begun with work, and its election is still to
	// come.
	isAnnouncing bool
}

// findAll returns the tenures of the instance in order.
func (f *instanceTenureFinder) findAll() []*instanceTenure {
	announced := findAnnouncements(f.events)
	for i, event := range f.events {
		f.endProcessesBefore(event)
		switch event.kind {
		case electionEvent, claimEvent:
			f.handleRole(event)
		case resignationEvent:
			f.handleResignation(event)
		case workEvent:
			f.handleWork(event, announced[i])
		case downEvent:
			if t := f.current; t.isOngoing() {
				t.endedBy = event.at.Latest
				t.hasExited = true
				t.assumes |= verdicts.AssumeDownIsStopped
			}
		}
		f.hasShownRole = f.hasShownRole || event.kind != workEvent
	}
	// An imaginary event at the end of time handles the kills after the last real event.
	f.endProcessesBefore(&instanceEvent{at: histories.Moment{Earliest: histories.OpenTime}})
	if f.current != nil {
		f.current.isLast = true
		f.endWithoutResignation(span{f.historySpan.to, histories.OpenTime})
	}
	return f.all
}

// announcement is the event by which an instance says that it leads, with the token of its next work.
type announcement struct {
	*instanceEvent
	nextToken histories.Version
}

// findAnnouncements finds the work that was recorded just ahead of its own election:
//
//	5.00 s    work
//	5.01 s    election
//
// That is no misbehaviour. One thread may begin to work just before another prints that the instance
// leads, and a recorder that polls learns of the role only when it asks.
//
// The result has an entry for each event. For such work, the entry is the election or claim that
// followed within verdicts.Reaction (100 ms). All other entries are nil.
func findAnnouncements(events []*instanceEvent) []*announcement {
	all := make([]*announcement, len(events))
	var next announcement
	var nextToken histories.Version
	for i, event := range slices.Backward(events) {
		switch event.kind {
		case resignationEvent, downEvent:
			next = announcement{}
			nextToken = histories.Version{}
		case electionEvent, claimEvent:
			next = announcement{event, nextToken}
		case workEvent:
			nextToken = cmp.Or(event.token, nextToken)
			if next.instanceEvent != nil && next.at.Earliest <= event.noticed+verdicts.Reaction {
				all[i] = new(next)
			}
		}
	}
	return all
}

// excludesWork reports whether a piece of work belongs to the previous tenure, although it came
// just ahead of the announcement. previous may be nil. The fencing tokens decide:
//
//	work with token 7; resigns; work with token 7; leads; work with token 8
//
// The second piece of work still has the token of the previous tenure, while the new tenure uses 8.
func (a *announcement) excludesWork(work *instanceEvent, previous *instanceTenure) bool {
	if previous == nil || len(previous.work) == 0 {
		return false
	}
	hasPreviousToken := !lacksToken(work) && work.token == previous.work[len(previous.work)-1].token
	tokenChanges := a.nextToken != histories.Version{} && a.nextToken != work.token
	return hasPreviousToken && tokenChanges
}

// endProcessesBefore ends the current tenure if a kill had ended its process before the event s.
//
// A kill takes time, so the process died at some moment of a span, say from 5 s to 7 s. An event
// after 7 s surely comes from the next process. An event at 6 s may still come from the old
// process. The exception is an election at 6 s of an instance that already leads. That election is
// taken to come from the next process, since Kubernetes may start one before the kill is known to
// be complete.
func (f *instanceTenureFinder) endProcessesBefore(s *instanceEvent) {
	for ; f.endedProcesses < len(f.deaths); f.endedProcesses++ {
		death := f.deaths[f.endedProcesses]
		t := f.current
		// If the current tenure was recorded after the kill began, either process may own it.
		mayBeOfNextProcess := t != nil && t.noticedAt > death.from
		isElectionAfterKillBegan := s.kind == electionEvent && s.noticed > death.from
		isElectedAgain := isElectionAfterKillBegan && t.isOngoing() && !mayBeOfNextProcess
		diedBeforeEvent := death.to < s.at.Earliest || isElectedAgain
		switch {
		case !diedBeforeEvent:
			return
		case mayBeOfNextProcess:
			// The kill may or may not have ended the tenure. Keep the tenure, but no longer take the
			// lack of a resignation as a sign that it goes on.
			t.isPolled = true
		case t != nil:
			t.wasKilled = t.wasKilled || t.isOngoing()
			f.endWithoutResignation(death)
			f.current = nil
		}
	}
}

// endWithoutResignation ends the current tenure, if it is ongoing, at some moment of the span at.
// For example, a kill that took from 5 s to 7 s has ended the tenure by 7 s.
//
// If the recorder would have noted an earlier resignation, the instance is also assumed to have had
// the role until 5 s. That is so if the history has resignations at all, and the role was not
// polled.
func (f *instanceTenureFinder) endWithoutResignation(at span) {
	t := f.current
	if !t.isOngoing() {
		return
	}
	t.endedBy = at.to
	if f.hasResignations && !t.isPolled {
		t.heldUntil = max(t.heldUntil, at.from)
		t.assumes |= verdicts.AssumeTimelyResignation
	}
}

// beginTenure adds a tenure that begins at the event s, and makes it the current one.
func (f *instanceTenureFinder) beginTenure(s *instanceEvent) *instanceTenure {
	f.current = &instanceTenure{instance: f.instance, first: s, end: noEvent, began: s.at, noticedAt: s.noticed, endedBy: histories.OpenTime}
	if len(f.all) > 0 {
		f.current.earlier = f.all[len(f.all)-1]
	}
	f.all = append(f.all, f.current)
	return f.current
}

// handleRole handles an election or a claim. Either shows that the instance has the role.
func (f *instanceTenureFinder) handleRole(s *instanceEvent) {
	// A new election ends the current tenure, unless that tenure began with work ahead of this very event.
	if s.isNewTerm && !f.isAnnouncing {
		f.endWithoutResignation(s.window())
	}
	f.isAnnouncing = false
	if !f.current.isOngoing() {
		f.beginTenure(s)
		if s.kind == claimEvent { // its election may have been long before
			f.current.assumes |= verdicts.AssumeAllTakeovers
		}
	}
	f.current.isPolled = f.current.isPolled || s.isDated || s.kind == claimEvent
	f.current.addAct(s)
}

// handleWork adds a piece of work to a tenure. announced is the election or claim that followed
// right after the work, or nil. There are four cases:
//
//   - The instance has the role. The work belongs to the current tenure.
//   - The instance is about to announce that it leads. The work begins the new tenure.
//   - The process has never had a tenure. The work begins an unelected one.
//   - The process has given up the role. The work is added to its last tenure, as work without the
//     role.
func (f *instanceTenureFinder) handleWork(s *instanceEvent, announced *announcement) {
	t := f.current
	switch {
	case t.isOngoing():
	case announced != nil && !announced.excludesWork(s, t):
		t = f.beginTenure(s)
		t.began.Earliest = min(s.at.Earliest, announced.at.Earliest)
		f.isAnnouncing = true
	case t == nil:
		t = f.beginTenure(s)
		t.isUnelected = true
		t.endedBy = s.at.Earliest
		// A recorder that dates its events keeps looking, and would have seen an election. Any other
		// recorder may have missed one.
		if isUndated := s.at.Earliest == s.noticed; isUndated {
			t.assumes |= verdicts.AssumeAllTakeovers
		}
	}
	t.addAct(s)
	t.addWork(s, t.isOngoing())
}

// handleResignation ends the current tenure. The resignation normally counts as an act too, since
// the instance had the role until then.
func (f *instanceTenureFinder) handleResignation(s *instanceEvent) {
	t := f.current
	if !t.isOngoing() {
		f.handleResignationWithoutRole(s)
		return
	}
	// Take a leader that is paused from 5 s to 9 s, and resigns at 9.05 s. It resigned as soon as it
	// could, so it counts as acting only until 5 s (see maxWakeDelay). A dated resignation needs no
	// such rule, since it says itself when the role was last seen.
	pause, hasJustWoken := t.pauseJustBefore(s.noticed)
	if hasJustWoken && !s.isDated {
		t.heldUntil = max(t.heldUntil, pause.from)
	} else {
		t.addAct(s)
	}
	if !s.isDated {
		t.assumes |= verdicts.AssumeTimelyResignation
	}
	t.hasResigned = true
	t.end = s
	t.hasExited = s.isExit
	t.endedBy = s.at.Latest
	// A resignation may be noticed only after a kill. If the tenure began before that kill, it
	// cannot have outlasted the killed process.
	if remaining := f.deaths[f.endedProcesses:]; len(remaining) > 0 && t.noticedAt <= remaining[0].from {
		death := remaining[0]
		t.endedBy = min(t.endedBy, death.to)
		t.wasKilled = death.from <= s.at.Latest
	}
}

// pauseJustBefore returns a pause that began before a time, and had not been over for maxWakeDelay by
// then.
func (in *instance) pauseJustBefore(at int64) (pause span, found bool) {
	// The bounds are reversed on purpose. around finds a pause that begins before the first bound,
	// at, and ends after the second, at - maxWakeDelay.
	return in.maybePaused.around(span{at, at - maxWakeDelay})
}

// handleResignationWithoutRole handles the resignation of an instance that does not have the role,
// as far as its events show. There are three explanations:
//
//	n1 leads; n1 resigns; n1 resigns           the second resignation is a repetition
//	n2 leads at 0 s, and n1 resigns at 2 s     n1 only says that it is waiting
//	n2 leads at 9 s, and n1 resigns at 40 s    n1 may have led since the history began
//
// The second row exists because many applications print the same line when they resign, begin to
// wait, or are shut down. The first two explanations assume that no election of n1 went unrecorded
// (all-takeovers).
func (f *instanceTenureFinder) handleResignationWithoutRole(s *instanceEvent) {
	t := f.current
	if f.hasShownRole || f.endedProcesses > 0 {
		// The first row: the instance has reported its role or been killed before, so this
		// resignation cannot end a tenure from before the history.
		if t != nil && t.assumes&verdicts.AssumeDownIsStopped == 0 {
			t.assumes |= verdicts.AssumeAllTakeovers
		}
		return
	}
	if t == nil && f.isLedFromStart {
		// The second row: the history begins with a leader, and this instance has not worked.
		f.assumes |= verdicts.AssumeAllTakeovers
		return
	}
	// The third row. If the instance has worked, that work has already begun an unelected tenure.
	if t == nil {
		t = f.beginTenure(s)
		t.isUnelected = true
	}
	t.began.Earliest = min(t.began.Earliest, f.historySpan.from)
	t.endedBy = s.at.Latest
}

// addAct notes an event that shows the instance acting as leader.
func (t *instanceTenure) addAct(s *instanceEvent) {
	act := t.awakePartOf(s.window())
	t.acts = append(t.acts, act)
	t.lastPosition = s.at.Position
	if t.isOngoing() {
		t.heldUntil = max(t.heldUntil, act.from)
	}
}

// awakePartOf narrows the span in which an event may have happened. If the span begins during a
// pause, the event cannot have happened before the instance woke.
func (in *instance) awakePartOf(act span) span {
	if pause, found := in.surelyPaused.around(span{act.from, act.from}); found && pause.to <= act.to {
		act.from = pause.to
	}
	return act
}

// surelyLed returns when the instance surely had the role and was awake.
func (t *instanceTenure) surelyLed() spans {
	return between(t.began.Latest, t.heldUntil).without(t.maybePaused)
}

// mayHaveLed returns when the instance may have had the role and been awake.
func (t *instanceTenure) mayHaveLed() spans {
	return between(t.began.Earliest, t.endedBy).without(t.surelyPaused)
}
