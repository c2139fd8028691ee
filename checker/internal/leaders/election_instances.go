package leaders

import (
	"cmp"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file is the first step of MeasureElection. It sorts the events and faults of an election by
// instance, that is, by process of the application, and finds when each instance was dead or paused.

// instance is a node of an election, with all that the history says about it.
type instance struct {
	name   string
	events []instanceEvent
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
	kind instanceEventKind
	// at bounds when the event happened, and includes the error of the clocks. noticed is the
	// recorded time.
	at      histories.Moment
	noticed int64
	// isDated is set if the recorder also gave the earliest time at which the event may have happened,
	// in the optional field "earliest" of the history file.
	isDated bool
	// isNewTerm is set for a "leads" that begins a new period of leadership even if the instance has
	// not resigned since its last one. See collectInstances.
	isNewTerm bool
	// isExit is set for a resignation that records the end of the process.
	isExit bool
	// token is the fencing token of a piece of work, if it has one.
	token histories.Version
}

// window returns the span in which the event really happened.
func (s instanceEvent) window() span { return span{s.at.Earliest, s.at.Latest} }

// collectInstances returns the instances that have any event, by name. hasResignations is set if the
// history records any resignation. The events "found-down" are left out unless trustsDown is set.
func collectInstances(h *histories.History, faults faultList, hasResignations, trustsDown bool) map[string]*instance {
	all := map[string]*instance{}
	add := func(name string, s instanceEvent) {
		if all[name] == nil {
			all[name] = &instance{name: name}
		}
		s.noticed = s.at.Latest
		s.at.Latest += int64(h.ClockError)
		all[name].events = append(all[name].events, s)
	}
	kinds := map[histories.RoleReportKind]instanceEventKind{
		histories.ElectionReport:    electionEvent,
		histories.ClaimReport:       claimEvent,
		histories.ResignationReport: resignationEvent,
	}
	for _, r := range h.RoleReports() {
		// A second "leads" without a resignation in between begins a new term only if it has an
		// epoch, or if the recorder never notes resignations. Otherwise it merely repeats the first.
		isNewTerm := r.Kind == histories.ElectionReport && (!hasResignations || r.Epoch != histories.Version{})
		add(r.Node, instanceEvent{kind: kinds[r.Kind], at: r.At, isDated: r.Dated, isNewTerm: isNewTerm, isExit: r.Exited})
	}
	for _, w := range h.Work() {
		add(w.Node, instanceEvent{kind: workEvent, at: w.At, token: w.Token})
	}
	for i := range faults {
		for _, name := range faults[i].Targets {
			if in := all[name]; in != nil && faults[i].Acted() {
				in.faults = append(in.faults, &faults[i])
			}
		}
	}
	// Sort each instance's events by their timestamps in the history, not by the bounds in at. The
	// timestamps are in h.Faults, which has all events that are not operations.
	timeByPosition := make(map[int32]int64, len(h.Faults))
	for i := range h.Faults {
		e := &h.Faults[i]
		timeByPosition[int32(e.Index)] = e.Time
		if trustsDown && e.F == lexicon.FoundDown && all[e.Node] != nil {
			add(e.Node, instanceEvent{kind: downEvent, at: histories.Moment{Earliest: e.Time, Latest: e.Time, Position: int32(e.Index)}})
		}
	}
	for _, in := range all {
		slices.SortFunc(in.events, func(a, b instanceEvent) int {
			return cmp.Or(cmp.Compare(timeByPosition[a.at.Position], timeByPosition[b.at.Position]), cmp.Compare(a.at.Position, b.at.Position))
		})
		in.faultIndex = newFaultIndex(in.faults)
		in.findDeathsAndPauses(int64(h.ClockError))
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
func (in *instance) signOfLifeIn(pause *recorded.Fault, inForce int64) (_ instanceEvent, found bool) {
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
	return instanceEvent{}, false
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
