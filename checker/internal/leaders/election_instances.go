package leaders

import (
	"cmp"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// instance is a node of an election, with all that the history says about it.
type instance struct {
	name   string
	events []instanceEvent
	// faults are those that hit it, in the order in which they began.
	faults     []*recorded.Fault
	faultIndex faultIndex
	// deaths are the times in which faults ended its process, in order.
	deaths                    []span
	maybePaused, surelyPaused spans
}

// instanceEventKind is what an instance did.
type instanceEventKind int

const (
	electionEvent instanceEventKind = iota
	claimEvent
	resignationEvent
	workEvent
)

// A sign is an event about the role of an instance, or about its work.
type instanceEvent struct {
	kind instanceEventKind
	// at includes the error of the clocks, and noticed is the time of the event without it.
	at      histories.Moment
	noticed int64
	// isDated is set if the event has the field earliest.
	isDated bool
	// isNewTerm is set for an election that ends the instance's last tenure, even if no resignation did.
	isNewTerm bool
	isExit    bool
	token     histories.Version
}

func (s instanceEvent) window() span { return span{s.at.Earliest, s.at.Latest} }

// collectInstances returns those that have any sign, by name.
func collectInstances(h *histories.History, faults faultList, hasResignations bool) map[string]*instance {
	all := map[string]*instance{}
	add := func(name string, s instanceEvent) {
		if all[name] == nil {
			all[name] = &instance{name: name}
		}
		s.noticed = s.at.Latest
		s.at.Latest += int64(h.ClockError)
		all[name].events = append(all[name].events, s)
	}
	kinds := map[histories.RoleReportKind]instanceEventKind{histories.ElectionReport: electionEvent, histories.ClaimReport: claimEvent, histories.ResignationReport: resignationEvent}
	for _, r := range h.RoleReports() {
		// A recorder that notes resignations would have noted one, so only an epoch makes its second "leads" new.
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
	// Signs keep the order in which they were recorded, however late each of them was.
	times := make(map[int32]int64, len(h.Faults))
	for i := range h.Faults {
		times[int32(h.Faults[i].Index)] = h.Faults[i].Time
	}
	for _, in := range all {
		slices.SortFunc(in.events, func(a, b instanceEvent) int {
			return cmp.Or(cmp.Compare(times[a.at.Position], times[b.at.Position]), cmp.Compare(a.at.Position, b.at.Position))
		})
		in.faultIndex = newFaultIndex(in.faults)
		in.findDeathsAndPauses(int64(h.ClockError))
	}
	return all
}

func noticedFirst(a, b histories.Moment) int {
	return cmp.Or(cmp.Compare(a.Latest, b.Latest), cmp.Compare(a.Position, b.Position))
}

func (in *instance) findDeathsAndPauses(clockError int64) {
	var maybePaused, surelyPaused []span
	for _, f := range in.faults {
		inForce := f.From + f.Beginning + clockError
		if f.Kills() {
			in.deaths = append(in.deaths, span{f.From, inForce})
			continue
		}
		if !f.Traits.Any(histories.Pauses) {
			continue
		}
		end := min(f.To, histories.OpenTime-clockError) + clockError
		if awake, found := in.signOfLifeIn(f, inForce); found { // it may have woken at any time before that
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

// signOfLifeIn returns the first sign that an instance gave while the history says that it was paused. The end of the
// pause is then missing, or the pause missed a process.
func (in *instance) signOfLifeIn(pause *recorded.Fault, inForce int64) (_ instanceEvent, found bool) {
	for _, s := range in.events[sort.Search(len(in.events), func(i int) bool { return in.events[i].at.Latest > inForce }):] {
		if s.at.Latest >= healingFrom(pause)-recorded.Reaction {
			break
		}
		// A recorder may write the role of an instance that does not answer, but it does not invent work.
		isOwn := s.kind == workEvent || pause.To == histories.OpenTime
		if isOwn && s.at.Earliest > inForce+recorded.Reaction {
			return s, true
		}
	}
	return instanceEvent{}, false
}

// firstStopIn returns when a fault first began to kill or pause the instance in some time, or histories.OpenTime.
func (in *instance) firstStopIn(s span) int64 {
	for _, f := range in.faults[sort.Search(len(in.faults), func(i int) bool { return in.faults[i].From+in.faults[i].Beginning >= s.from }):] {
		if f.From > s.to {
			break
		}
		if stopsProcess(f) {
			return f.From
		}
	}
	return histories.OpenTime
}
