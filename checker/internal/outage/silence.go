package outage

import (
	"maps"
	"math"
	"slices"
	"sort"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/functions"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file finds the periods in which clients tried a service without success.
//
// A client tries from its call until it has an answer or gives up. An attempt ceases to count once a
// later one has succeeded, since it then waits for one bad node, and not for the system:
//
//	0 s  write 1  never answered
//	1 s  write 2  ok
//	9 s  write 3  ok   nobody tried between 1 s and 9 s
//
// A silence is a chain of attempts without a success inside it. It goes on over a pause only after
// a failure, and only if the pause is at most maxRetryPause. If the attempt after the pause succeeds, it
// must also have waited for as long as the pause, or else the system may have been back all the time:
//
//	0 s  write 1  fail
//	2 s  write 2  fail  the silence has lasted 2 s
//	4 s  write 3  ok    and no longer
//
// A failure that can be the right answer, as for a compare-and-set, is no attempt. Nor is a change
// of leader that the system made, since no client waited for it.
//
// When clients stop, no later success can overtake the attempts that still wait. These cease to count
// if another node has just served, since nothing shows that it would not have served again:
//
//	8.8 s  read at n2  ok
//	8.9 s  read at n1  ok after 5 s; it is the last read, and n2 was not asked any more
//
// Clients also stop before the final reads, while the system settles. That pause is no rest after a failure,
// so a silence goes on over it only if it was an outage already.
//
// The last rules can hide an outage. So a second measurement, which does without them, says
// how long a silence may have been. It takes a failure to last until the next success, however late that comes. It
// also counts the whole time without a successful write if a fault was in force in it, even before the first write or
// after the last. The writers may have been stuck in a request that the history lacks, such as the read before a
// compare-and-set.
//
// All times here are as the clients recorded them, without the error of the clocks that Operation.Return includes.

// maxRetryPause is the longest time for which clients that failed may rest, and still count as trying.
const maxRetryPause = int64(5 * time.Second)

// unavailablePeriod is a period in which attempts did not succeed.
type unavailablePeriod struct{ from, to int64 }

// attemptLog has the operations of a history, in the order of their calls.
type attemptLog struct {
	h     *histories.History
	ops   []histories.Operation
	roles *recorded.Roles
	// mayDecline tells the functions that fail in a healthy system.
	mayDecline [math.MaxUint8 + 1]bool
	// hasSystemWrites is true if an acknowledged write without a node is a change of leader that the
	// system made. Its call is only the earliest time at which it may have happened.
	hasSystemWrites bool
	// end is when clients stopped, not counting the final reads.
	end int64
	// lastEvent is the time of the last event of any kind before the final reads. A request that was never
	// answered has waited until then.
	lastEvent int64
	// overtaken is, for each operation, when it or a later one of its service first succeeded.
	overtaken []int64
}

// newAttempts returns the attempts of a history, and whether all of them have times. lost is as in Measure.
func (c Cluster) newAttempts(lost map[int32]bool) (_ *attemptLog, timed bool) {
	h := withUnknownOutcomes(c.History, lost)
	a := &attemptLog{h: h, ops: h.Operations, roles: c.Roles, hasSystemWrites: c.ValuesAreLeaders}
	for f, name := range h.Functions {
		// A request for another leader is recorded as failed, even if it is granted.
		movesLeader := a.hasSystemWrites && a.roles.IsWrite(f)
		a.mayDecline[f] = movesLeader || functions.Named(name).MayDecline()
	}
	if len(a.ops) == 0 || a.ops[0].Call == histories.UnknownTime {
		return nil, false
	}
	a.overtaken = make([]int64, len(a.ops))
	timed, sorted := a.lookAhead()
	if timed && !sorted {
		a.ops = slices.Clone(a.ops)
		sort.SliceStable(a.ops, func(i, j int) bool { return a.ops[i].Call < a.ops[j].Call })
		a.lookAhead()
	}
	final := recorded.FinalReads(h)
	for _, e := range h.Faults {
		if e.Index <= int(final) {
			a.lastEvent = max(a.lastEvent, e.Time)
		}
	}
	return a, timed
}

// lookAhead sets end and overtaken. It reports whether all operations have times, and whether they
// are in the order of these. All is done in one pass, since reading the operations takes most of the time.
func (a *attemptLog) lookAhead() (timed, sorted bool) {
	final := recorded.FinalReads(a.h)
	firstWrite := histories.OpenTime
	firstRead := histories.OpenTime
	next := histories.OpenTime
	sorted = true
	for i := len(a.ops) - 1; i >= 0; i-- {
		op := &a.ops[i]
		if op.Call == histories.UnknownTime || op.Return == histories.UnknownTime {
			return false, false
		}
		sorted = sorted && op.Call <= next
		next = op.Call
		last := op.Call
		if op.Return != histories.OpenTime {
			last = a.answeredAt(op)
		}
		if op.Invoked <= final && !a.isSystemWrite(op) {
			a.end = max(a.end, op.Call)
			if op.Completed <= final { // a run adds later ones for the moves that never took effect
				a.end = max(a.end, last)
			}
			if op.Return == histories.OpenTime && a.h.WaitedUntil(op) != histories.OpenTime {
				a.lastEvent = max(a.lastEvent, a.answeredAt(op))
			}
		}
		if !recorded.Acknowledged(op) {
			last = histories.OpenTime
		}
		if a.roles.Writes(op) {
			firstWrite = min(firstWrite, last)
			a.overtaken[i] = firstWrite
		} else if a.roles.Reads(op) {
			firstRead = min(firstRead, last)
			a.overtaken[i] = firstRead
		}
	}
	return true, sorted
}

// isSystemWrite reports whether the system made a write by itself, and not for a client. Such a write names no node.
func (a *attemptLog) isSystemWrite(op *histories.Operation) bool {
	if !a.hasSystemWrites || op.Node != 0 {
		return false
	}
	return a.roles.Writes(op) && recorded.Acknowledged(op)
}

// stoppedWhileServed looks for a node that served when clients stopped: its last attempt succeeded, within
// minListedOutage of the last call before the final reads. It returns the later of that call and that
// success, or OpenTime if there is no such node.
func (a *attemptLog) stoppedWhileServed(service verdicts.Service) int64 {
	final := recorded.FinalReads(a.h)
	lastCall := histories.OpenTime
	askedLater := map[int16]bool{}
	for i := len(a.ops) - 1; i >= 0; i-- {
		op := &a.ops[i]
		if op.Invoked > final || !a.usesService(service, op) || a.isSystemWrite(op) {
			continue
		}
		if lastCall == histories.OpenTime {
			lastCall = op.Call
		}
		if op.Node == 0 || lastCall-op.Call >= minListedOutage { // without a name, it may be any node
			break
		}
		if !askedLater[op.Node] && recorded.Acknowledged(op) && a.answeredAt(op)-lastCall < minListedOutage {
			return max(lastCall, a.answeredAt(op))
		}
		askedLater[op.Node] = true
	}
	return histories.OpenTime
}

func (a *attemptLog) usesService(service verdicts.Service, op *histories.Operation) bool {
	if service == verdicts.Writes {
		return a.roles.Writes(op)
	}
	return a.roles.Reads(op)
}

// failedAsItMay reports whether an operation failed as it may in a healthy system.
func (a *attemptLog) failedAsItMay(op *histories.Operation) bool {
	return op.Outcome == histories.Failed && a.mayDecline[op.F]
}

// calledBetween returns the operations that were called at or after one time, and before another.
func (a *attemptLog) calledBetween(from, to int64) []histories.Operation {
	calledBefore := func(at int64) int {
		return sort.Search(len(a.ops), func(i int) bool { return a.ops[i].Call >= at })
	}
	return a.ops[calledBefore(from):calledBefore(max(from, to))]
}

// answeredAt returns when the client of an operation got its answer or gave up, or OpenTime if it recorded neither.
func (a *attemptLog) answeredAt(op *histories.Operation) int64 {
	at := a.h.WaitedUntil(op)
	if at == histories.OpenTime {
		return at
	}
	return max(op.Call, at-int64(a.h.ClockError))
}

// waitedUntil returns when the client of an operation ceased to wait.
func (a *attemptLog) waitedUntil(op *histories.Operation) int64 {
	until := a.answeredAt(op)
	switch {
	case until != histories.OpenTime:
	case a.hasSystemWrites && op.Node == 0: // no client waits for a change of leader
		until = a.end
	default:
		until = max(a.end, a.lastEvent)
	}
	return max(op.Call, until)
}

// serviceMeter measures a service twice: for what the history shows, and for what it allows.
type serviceMeter struct {
	service         verdicts.Service
	shown, possible silenceChain
	// due has the times at which the attempts so far will succeed.
	due timeHeap
	// stopped is the result of stoppedWhileServed.
	stopped int64
	// inFinalReads is set once an attempt has been part of the final reads.
	inFinalReads bool
	// lastSuccess is the time of the last success so far, and lastFailure the last end of a failed attempt.
	lastSuccess, lastFailure int64
}

func (a *attemptLog) newMeter(service verdicts.Service) *serviceMeter {
	return &serviceMeter{
		service:  service,
		stopped:  a.stoppedWhileServed(service),
		shown:    silenceChain{pause: maxRetryPause, listed: minListedOutage},
		possible: silenceChain{pause: math.MaxInt64, listed: math.MaxInt64},

		lastSuccess: math.MinInt64,
		lastFailure: math.MinInt64,
	}
}

// takeSuccessesUntil takes the successes until a time.
func (m *serviceMeter) takeSuccessesUntil(now int64) {
	for len(m.due) > 0 && m.due[0] <= now {
		at := m.due.pop()
		m.shown.addSuccess(at)
		m.extendFailureTo(at)
		m.possible.addSuccess(at)
		m.lastSuccess = at
	}
}

// extendFailureTo notes that the service may still have been down at a time, if it has not succeeded since a failure.
func (m *serviceMeter) extendFailureTo(at int64) {
	if m.lastFailure > m.lastSuccess && !m.inFinalReads {
		m.possible.addAttempt(at, at, false)
	}
}

// longestWriteGapUnderFaults returns the longest time without a successful write in which a fault was in force.
func (a *attemptLog) longestWriteGapUnderFaults() int64 {
	faults := slices.DeleteFunc(recorded.WithUnfamiliarFaults(a.h), func(f recorded.Fault) bool { return !f.Acted() })
	if len(faults) == 0 {
		return 0
	}
	writes := successTimes{first: histories.OpenTime, last: a.end}
	clientsWrite := false
	for i := range a.ops {
		if op := &a.ops[i]; a.roles.Writes(op) && op.Call <= a.end {
			writes.first = min(writes.first, op.Call)
			clientsWrite = clientsWrite || !a.isSystemWrite(op)
			if recorded.Acknowledged(op) && a.answeredAt(op) <= a.end {
				writes.successes = append(writes.successes, a.answeredAt(op))
			}
		}
	}
	slices.Sort(writes.successes)
	switch {
	case clientsWrite:
		a.widenToFaults(&writes, faults)
	case len(writes.successes) == 0:
		return 0
	default: // nobody waits for a further change of leader
		writes.last = slices.Max(writes.successes)
	}
	return writes.longestGapUnder(faults)
}

// widenToFaults extends a period to the faults that were in force before clients began, or after they stopped. The
// time that a fault takes to heal and the pause before the final reads stay outside, since clients rest then by design.
func (a *attemptLog) widenToFaults(period *successTimes, faults []recorded.Fault) {
	final := recorded.FinalReads(a.h)
	for i := range faults {
		if f := &faults[i]; f.From != histories.UnknownTime && f.Start <= final {
			period.first = min(period.first, f.From)
			period.last = max(period.last, min(f.To-f.Healing, a.lastEvent))
		}
	}
}

// measureServices returns the finished meters of the writes and of the reads.
func (a *attemptLog) measureServices() []*serviceMeter {
	writes := a.newMeter(verdicts.Writes)
	reads := a.newMeter(verdicts.Reads)
	final := recorded.FinalReads(a.h)
	for i := range a.ops {
		op := &a.ops[i]
		m := reads
		if a.roles.Writes(op) {
			m = writes
		} else if !a.roles.Reads(op) {
			continue
		}
		m.takeSuccessesUntil(op.Call)
		if op.Invoked > final && !m.inFinalReads {
			m.inFinalReads = true
			m.shown.closeShortSilenceBefore(op.Call)
		}
		ok := recorded.Acknowledged(op)
		until := a.waitedUntil(op)
		if ok {
			m.due.push(until)
		}
		until = min(until, a.overtaken[i])
		m.extendFailureTo(op.Call)
		if !ok && !a.failedAsItMay(op) {
			m.lastFailure = max(m.lastFailure, until)
		}
		m.possible.addAttempt(op.Call, until, ok)
		if op.Call <= m.stopped {
			until = min(until, m.stopped)
		}
		if !a.failedAsItMay(op) && !a.isSystemWrite(op) {
			m.shown.addAttempt(op.Call, until, ok)
		}
	}
	meters := []*serviceMeter{writes, reads}
	for _, m := range meters {
		m.takeSuccessesUntil(histories.OpenTime)
		m.shown.closeSilence()
		m.possible.closeSilence()
	}
	return meters
}

// failedThroughout reports whether a silence lasted for a whole fault. A leader that is cut off may
// acknowledge writes until it notices, and clients do not try at every moment. So the silence may
// begin a little late: by a second or a tenth of the fault, but never by more than a quarter. It may
// end as much too early, if nothing succeeds before the fault heals.
func (a *attemptLog) failedThroughout(service verdicts.Service, s unavailablePeriod, f *faultInForce) bool {
	from := f.inForce
	to := min(f.healing, max(a.end, s.to))
	slack := min(max(int64(time.Second), (to-from)/10), (to-from)/4)
	if to <= from || s.from > from+slack || s.to < to-slack {
		return false
	}
	return !slices.ContainsFunc(a.calledBetween(from, to), func(op histories.Operation) bool {
		succeededBeforeHeal := recorded.Acknowledged(&op) && s.to <= a.answeredAt(&op) && a.answeredAt(&op) < to
		return succeededBeforeHeal && a.usesService(service, &op)
	})
}

// nodesTried returns the sorted names of the nodes at which clients began attempts between two times. An attempt that names
// no node adds the empty name.
func (a *attemptLog) nodesTried(service verdicts.Service, from, to int64) []string {
	nodes := map[string]bool{}
	for _, op := range a.calledBetween(from, to) {
		if a.usesService(service, &op) {
			nodes[a.h.Nodes[op.Node]] = true
		}
	}
	return slices.Sorted(maps.Keys(nodes))
}
