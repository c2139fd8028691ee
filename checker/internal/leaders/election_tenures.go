package leaders

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// instance is a node of an election.
type instance struct {
	name  string
	signs []sign
	// deaths are the times by which faults had ended its process, in order.
	deaths                    []span
	maybePaused, surelyPaused spans
}

// A sign is an event about the role of an instance, or about its work.
type sign struct {
	at                     histories.Moment
	resigns, works, polled bool
	token                  histories.Version
}

// instanceTenure is a tenure in an election. It is simpler than that of a store, since no operation has to be
// explained, and no role outlasts its process.
type instanceTenure struct {
	*instance
	began histories.Moment
	// The instance surely had the role from began.Latest to heldUntil, and no longer at endedBy.
	heldUntil, endedBy int64
	// acts are times at some moment of which it acted as leader, in the order of their ends. Like work, they include
	// work that came after the resignation.
	acts []span
	work []sign
	// isOpen is set until it ends. isUnelected is set if it consists of work alone.
	isOpen, isUnelected bool
	wasKilled           bool
	// isPolled is set if the recorder says how long it has lasted, so that silence shows nothing.
	isPolled     bool
	lastPosition int32
}

// instances returns those that ever acted as leader.
func (a *Account) instances() map[string]*instance {
	all := map[string]*instance{}
	add := func(name string, s sign) {
		if all[name] == nil {
			all[name] = &instance{name: name}
		}
		s.at.Latest += int64(a.h.ClockError)
		all[name].signs = append(all[name].signs, s)
	}
	for _, r := range a.h.RoleReports() {
		add(r.Node, sign{at: r.At, resigns: r.Kind == histories.ResignationReport, polled: r.Dated || r.Kind == histories.ClaimReport})
	}
	for _, w := range a.h.Work() {
		add(w.Node, sign{at: w.At, works: true, token: w.Token})
	}
	for _, in := range all {
		slices.SortFunc(in.signs, func(a, b sign) int {
			return cmp.Or(cmp.Compare(a.at.Latest, b.at.Latest), cmp.Compare(a.at.Position, b.at.Position))
		})
		in.noteFaults(a.faults)
	}
	return all
}

func (in *instance) noteFaults(faults []recorded.Fault) {
	var maybePaused, surelyPaused []span
	for i := range faults {
		switch f := &faults[i]; {
		case !f.Acted() || !f.Hits(in.name):
		case f.Kills():
			in.deaths = append(in.deaths, span{f.From, f.From + f.Beginning})
		case f.Traits.Any(histories.Pauses):
			maybePaused = append(maybePaused, span{f.From, f.To})
			surelyPaused = append(surelyPaused, span{f.From + f.Beginning, healingFrom(f)})
		}
	}
	slices.SortFunc(in.deaths, func(a, b span) int { return cmp.Compare(a.to, b.to) })
	in.maybePaused = union(maybePaused)
	in.surelyPaused = union(surelyPaused)
}

// tenures returns those of an instance in a history that ends at some time. If the recorder notes each
// resignation as it happens, an instance has the role until the history says otherwise.
func (in *instance) tenures(end int64, notesResignations bool) (all []*instanceTenure) {
	var t *instanceTenure // the last one of the present process
	endProcess := func(death span) {
		if t != nil && t.isOpen {
			t.endedBy = death.to
			t.isOpen = death.from >= end
			t.wasKilled = !t.isOpen
			if notesResignations && !t.isPolled {
				t.heldUntil = max(t.heldUntil, death.from)
			}
		}
		t = nil
	}
	deaths := in.deaths
	dieBefore := func(at int64) {
		for ; len(deaths) > 0 && deaths[0].to < at; deaths = deaths[1:] {
			// Kubernetes may have restarted a process before the kill is known to be complete.
			if t != nil && t.began.Latest <= deaths[0].from {
				endProcess(deaths[0])
			}
		}
	}
	for i, s := range in.signs {
		dieBefore(s.at.Earliest)
		hasRole := t != nil && t.isOpen
		switch {
		case hasRole:
		case s.resigns:
			continue
		case !s.works || announcesRole(s, in.signs[i+1:]):
			t = &instanceTenure{instance: in, began: s.at, isOpen: true}
			all = append(all, t)
		case t == nil:
			t = &instanceTenure{instance: in, began: s.at, endedBy: s.at.Latest, isUnelected: true}
			all = append(all, t)
		}
		t.add(s)
		if s.resigns && len(deaths) > 0 && t.began.Latest <= deaths[0].from {
			t.endedBy = min(t.endedBy, deaths[0].to)
			t.wasKilled = deaths[0].from <= s.at.Latest
		}
	}
	dieBefore(histories.OpenTime)
	endProcess(span{end, end})
	return all
}

// announcesRole reports whether an instance is seen with the role right after some work. One thread may begin to work
// just before another prints that it leads.
func announcesRole(work sign, later []sign) bool {
	for _, s := range later {
		if s.at.Earliest > work.at.Latest+recorded.Reaction {
			return false
		}
		if !s.works {
			return !s.resigns
		}
	}
	return false
}

func (t *instanceTenure) add(s sign) {
	act := span{s.at.Earliest, s.at.Latest}
	// A question to a paused instance is answered when it wakes.
	if pause, found := t.surelyPaused.around(span{act.from, act.from}); found && pause.to <= act.to {
		act.from = pause.to
	}
	t.acts = append(t.acts, act)
	t.lastPosition = s.at.Position
	t.isPolled = t.isPolled || s.polled
	if s.works {
		t.work = append(t.work, s)
	}
	if t.isOpen {
		t.heldUntil = max(t.heldUntil, act.from)
	}
	if s.resigns {
		t.endedBy = s.at.Latest
		t.isOpen = false
	}
}

// surelyLed returns when the instance surely had the role and was awake.
func (t *instanceTenure) surelyLed() spans {
	return between(t.began.Latest, t.heldUntil).without(t.maybePaused)
}

func (t *instanceTenure) mayHaveLed() spans {
	return between(t.began.Earliest, t.endedBy).without(t.surelyPaused)
}

// reach returns a time after which the instance neither had the role nor worked.
func (t *instanceTenure) reach() int64 {
	if len(t.work) == 0 {
		return t.endedBy
	}
	return max(t.endedBy, t.work[len(t.work)-1].at.Latest)
}

// lastActBeside returns the last act during which another instance surely led.
func (t *instanceTenure) lastActBeside(other *instanceTenure) (_ span, found bool) {
	led := other.surelyLed()
	for _, act := range slices.Backward(t.acts[:len(t.acts)-len(spans(t.acts).endingAfter(other.heldUntil))]) {
		if act.to < other.began.Latest {
			break
		}
		if _, found := led.around(act); found {
			return act, true
		}
	}
	return span{}, false
}
