package leaders

import (
	"cmp"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file sorts the events and faults of an election by
// instance, that is, by process of the application, and finds when each instance was dead or paused.

// instance is a node of an election, with all that the history says about it.
type instance struct {
	name   string
	events []*instanceEvent
	// faults are the faults that hit the instance, in the order in which they began.
	faults     []*recorded.Fault
	faultIndex faultIndex
	// deaths has a span for each kill, in order. The process died at some moment of that span.
	deaths []span
	// These say when the instance may have been paused, and when it surely was.
	maybePaused, surelyPaused spans
}

// instanceEventKind says which event an instance recorded: "leads", "claims", "resigns", "works" or "found-down".
type instanceEventKind int

const (
	electionEvent instanceEventKind = iota
	claimEvent
	resignationEvent
	workEvent
	downEvent
)

// An instanceEvent is an event about the role of an instance, or about its work.
type instanceEvent struct {
	// source is the event of the history. It is nil for a resignation that the check has added.
	source *histories.Event
	node   string
	kind   instanceEventKind
	// at bounds when the event happened, and includes the error of the clocks. noticed is the
	// recorded time.
	at      histories.Moment
	noticed int64
	// recordedAt is the timestamp in the history.
	recordedAt int64
	// isDated is set if the recorder also gave the earliest time at which the event may have happened,
	// in the optional field "earliest" of the history file.
	isDated bool
	// isNewTerm is set for a "leads" that begins a new period of leadership even if the instance has
	// not resigned since its last one. See collectContests.
	isNewTerm bool
	// isExit is set for a resignation that records the end of the process.
	isExit bool
	// isExpiry is set for a resignation that stands for the end of a lease.
	isExpiry bool
	// resumes is set for a grant to an instance whose lease had run out, if no other one has had the lock since.
	resumes bool
	// token and term are the fencing token and the term, if the event has them.
	token, term histories.Version
	// earliestGrant is when the service may have made a grant.
	earliestGrant int64
	// cutsLease is set for a grant that was made during the lease of another instance.
	cutsLease *holding
}

// isGrant reports whether the event says that its instance has got the role, or still has it.
func (s *instanceEvent) isGrant() bool { return s.kind == electionEvent || s.kind == claimEvent }

// window returns the span in which the event really happened.
func (s *instanceEvent) window() span { return span{s.at.Earliest, s.at.Latest} }

// collectInstances returns the instances that have any event, by name. The events "found-down" are left out unless
// trustsDown is set.
func collectInstances(events []*instanceEvent, faults faultList, clockError int64, trustsDown bool) map[string]*instance {
	all := map[string]*instance{}
	counts := map[string]int{}
	for i := range events {
		e := events[i]
		counts[e.node]++
		if all[e.node] == nil && e.kind != downEvent {
			all[e.node] = &instance{name: e.node}
		}
	}
	for name, in := range all {
		in.events = make([]*instanceEvent, 0, counts[name])
	}
	for _, e := range events {
		if in := all[e.node]; in != nil && (trustsDown || e.kind != downEvent) {
			in.events = append(in.events, e)
		}
	}
	for i := range faults {
		for _, name := range faults[i].Targets {
			if in := all[name]; in != nil && faults[i].Acted() {
				in.faults = append(in.faults, &faults[i])
			}
		}
	}
	for _, in := range all {
		sortEvents(in.events) // the resignations that the check has added are not in their place yet
		in.faultIndex = newFaultIndex(in.faults)
		in.findDeathsAndPauses(clockError)
	}
	return all
}

// noticedFirst orders events by when they were recorded.
func noticedFirst(a, b histories.Moment) int {
	return cmp.Or(cmp.Compare(a.Latest, b.Latest), cmp.Compare(a.Position, b.Position))
}

// findDeathsAndPauses sets deaths, maybePaused and surelyPaused. A fault takes time to inject and to
// heal, so its ends are uncertain. For example, a pause is injected from 1.0 s to 1.1 s, and healed
// from 5.0 s to 5.1 s. The instance may have been paused from 1.0 s to 5.1 s, and surely was from 1.1
// s to 5.0 s.
func (in *instance) findDeathsAndPauses(clockError int64) {
	var maybePaused, surelyPaused []span
	for _, f := range in.faults {
		// The injection began at f.From, and took the duration f.Beginning.
		inForce := f.From + f.Beginning + clockError
		if f.Kills() {
			in.deaths = append(in.deaths, span{f.From, inForce})
			continue
		}
		if !f.Traits.Any(histories.Pauses) {
			continue
		}
		// This is f.To + clockError, without an overflow. f.To is histories.OpenTime if the end of the
		// fault is not recorded.
		end := min(f.To, histories.OpenTime-clockError) + clockError
		if awake, found := in.signOfLifeIn(f, inForce); found {
			// The instance may have woken at any time before that event, so no part of the pause is sure.
			end = min(end, awake.at.Latest)
		} else {
			surelyPaused = append(surelyPaused, span{inForce, healingFrom(f)})
		}
		maybePaused = append(maybePaused, span{f.From, end})
	}
	slices.SortFunc(in.deaths, func(a, b span) int { return cmp.Compare(a.to, b.to) })
	in.maybePaused = union(maybePaused)
	in.surelyPaused = union(surelyPaused)
}

// signOfLifeIn returns the first event that shows an instance running during a recorded pause. That
// can happen if the end of the pause was not recorded, or if the pause missed a process. inForce is
// the time by which the pause had taken effect.
func (in *instance) signOfLifeIn(pause *recorded.Fault, inForce int64) (_ *instanceEvent, found bool) {
	first := sort.Search(len(in.events), func(i int) bool { return in.events[i].at.Latest > inForce })
	for _, event := range in.events[first:] {
		// A pause may take effect a little late and end a little early, so events within
		// verdicts.Reaction of either end do not count.
		if event.at.Latest >= healingFrom(pause)-verdicts.Reaction {
			break
		}
		// Work always comes from the instance itself. An event about its role may come from a recorder
		// that watches from outside, even while the instance is paused. So such an event is taken as a
		// sign of life only if the history has no end for the pause.
		cameFromInstance := event.kind == workEvent || pause.To == histories.OpenTime
		if cameFromInstance && event.at.Earliest > inForce+verdicts.Reaction {
			return event, true
		}
	}
	return nil, false
}

// firstStopIn returns when the first kill or pause of the instance during a span began, or
// histories.OpenTime.
func (in *instance) firstStopIn(s span) int64 {
	first := sort.Search(len(in.faults), func(i int) bool { return in.faults[i].From+in.faults[i].Beginning >= s.from })
	for _, f := range in.faults[first:] {
		if f.From > s.to {
			break
		}
		if stopsProcess(f) {
			return f.From
		}
	}
	return histories.OpenTime
}
