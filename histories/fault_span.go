package histories

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/lexicon"
)

// FaultSpan is a fault from the first event that reports its start to the last one that
// reports its end. It was certainly not in force outside its span.
type FaultSpan struct {
	Fault
	// From and To are times, UnknownTime if the history has none. To is OpenTime if the
	// fault never ended.
	From, To int64
	// Start and Stop are positions. Stop is Open if the fault never ended.
	Start, Stop int32
	// Healing is the last part of that time, in which the fault was being undone, for example by a
	// restart. It is 0 unless the end was recorded twice.
	Healing int64
	// Failed is true if the fault could not begin. NoEffect then has the error.
	Failed bool
	// Beginning is the first part of its time, in which the fault was being injected. It is 0 unless
	// the start was recorded twice.
	Beginning int64
	// Exited is the position at which the targets of a fault that ShutsDown had exited. It is 0 unless the start of
	// such a fault was recorded twice.
	Exited int32
}

// FaultSpans pairs the events that start and stop faults, such as those of History.Faults,
// and returns the faults in the order in which they began. Besides the events that Fault
// describes, it reads Jepsen's: start and stop, kill and start, pause and resume, and
// bump-clock or strobe-clock and reset-clock. Each may be recorded once or twice. An event such as
// heal, which names no fault that is in force, ends those that are.
func FaultSpans(events []Event) []FaultSpan {
	// "start" begins a fault in Jepsen's simple tests, and restarts nodes in the others.
	var starts, stops, named bool
	for i := range events {
		name, _ := lexicon.FaultMoment(events[i].F)
		starts = starts || events[i].F == "start"
		stops = stops || events[i].F == "stop"
		named = named || (name != "" && name != lexicon.UnnamedFault && !lexicon.HealsAny(events[i].F))
	}
	p := spanPairing{live: map[string][]*liveSpan{}, electedAt: map[string]int32{}, guessed: guessedTraits{}}
	for i := range events {
		e := &events[i]
		name, ends := lexicon.FaultMoment(e.F)
		if e.F == "start" && ((named && !stops) || len(p.live["kill"]) > 0) {
			name = "kill"
			ends = true
		}
		switch {
		case len(p.live[name]) == 0 && (lexicon.HealsAny(e.F) || (e.F == "stop" && !starts)):
			p.healUnnamed(e)
		case e.F == fLeads:
			p.electedAt[e.Node] = int32(e.Index)
		case name == "":
		case ends:
			p.stopFault(faultOf(name, e, p.guessed), e)
		default:
			p.startFault(faultOf(name, e, p.guessed), e)
		}
	}
	spans := make([]FaultSpan, len(p.all))
	for i, s := range p.all {
		spans[i] = s.FaultSpan
	}
	return spans
}

type spanPairing struct {
	all  []*liveSpan
	live map[string][]*liveSpan // by name: those that further events may belong to
	// electedAt has the position of each node's last event "leads".
	electedAt map[string]int32
	guessed   guessedTraits
}

// isOutlived reports whether a node was elected after a fault had killed or paused it. A supervisor has then restarted
// it, and the next kill is another fault, not the second record of this one. A fault that describes itself is always
// recorded twice.
func (p *spanPairing) isOutlived(s *liveSpan) bool {
	return s.What == "" && s.Traits.Any(Kills|Pauses) && len(s.Targets) == 1 && p.electedAt[s.Targets[0]] > s.Start
}

type liveSpan struct {
	FaultSpan
	starts, stops int      // events so far
	healed        []string // targets
}

// describedBy reports whether nothing in an event's fault contradicts the span.
func (s *liveSpan) describedBy(f Fault) bool {
	return (s.What == "" || f.What == "" || s.What == f.What) &&
		(len(s.Targets) == 0 || len(f.Targets) == 0 || (len(s.Targets) == len(f.Targets) && s.targetsWithin(f.Targets)))
}

func (s *liveSpan) hits(node string) bool { return slices.Contains(s.Targets, node) }

// targetsWithin reports whether all targets are among the nodes.
func (s *liveSpan) targetsWithin(nodes []string) bool {
	return !slices.ContainsFunc(s.Targets, func(t string) bool { return !slices.Contains(nodes, t) })
}

// mostUnderWay is how many faults of one name may begin between the two records of another. Without a limit, faults
// whose ends are not recorded would take quadratic time.
const mostUnderWay = 64

func (p *spanPairing) startFault(f Fault, e *Event) {
	// If a fault begins again, its earlier end was recorded only once.
	older := max(0, len(p.live[f.Name])-mostUnderWay)
	live := slices.DeleteFunc(p.live[f.Name][older:], func(s *liveSpan) bool { return s.stops > 0 && s.describedBy(f) })
	i := slices.IndexFunc(live, func(s *liveSpan) bool {
		return s.describedBy(f) && (s.starts == 1 || (f.What == "" && len(s.Targets) == 0)) && !p.isOutlived(s)
	})
	if i < 0 {
		s := &liveSpan{FaultSpan: FaultSpan{Fault: f, From: e.Time, To: OpenTime, Start: int32(e.Index), Stop: Open}}
		i = len(live)
		live = append(live, s)
		p.all = append(p.all, s)
	}
	s := live[i]
	if s.starts == 1 && s.From != UnknownTime && e.Time != UnknownTime {
		s.Beginning = max(0, e.Time-s.From)
	}
	if s.starts == 1 && s.ShutsDown {
		s.Exited = int32(e.Index)
	}
	s.starts++
	if len(s.Targets) == 0 {
		s.Targets = f.Targets
	}
	if f.Declared && !s.Declared {
		s.Traits = f.Traits
		s.Declared = true
	} else if !s.Declared {
		s.Traits |= f.Traits
	}
	s.NoEffect = cmp.Or(s.NoEffect, e.Error)
	s.Failed = s.Failed || e.Error != ""
	if e.Error != "" && f.What != "" && len(f.Targets) == 0 { // there was no target, and nothing to heal
		s.To, s.Stop = e.Time, int32(e.Index)
		live = slices.Delete(live, i, i+1)
	}
	p.live[f.Name] = append(p.live[f.Name][:older], live...)
}

func (p *spanPairing) stopFault(f Fault, e *Event) {
	for _, s := range endedBy(f, p.live[f.Name]) {
		if s.stops == 1 && s.To != UnknownTime && e.Time != UnknownTime {
			s.Healing = e.Time - s.To
		}
		s.To = e.Time
		s.Stop = int32(e.Index)
		s.NoEffect = cmp.Or(s.NoEffect, f.NoEffect)
		s.Leaked = s.Leaked || f.Leaked
		if f.Disks != nil {
			s.Disks = f.Disks
		}
		s.stops++
	}
	p.live[f.Name] = slices.DeleteFunc(p.live[f.Name], func(s *liveSpan) bool { return s.stops >= min(s.starts, 2) })
}

// healUnnamed ends faults without a name to go by. To heal mostly means to repair the network, so processes
// count as running again only if nothing else is broken.
func (p *spanPairing) healUnnamed(e *Event) {
	var ofProcesses, others []string
	for name, live := range p.live {
		if slices.ContainsFunc(live, func(s *liveSpan) bool { return s.Traits.Any(Kills | Pauses | CutsPower) }) {
			ofProcesses = append(ofProcesses, name)
		} else if len(live) > 0 {
			others = append(others, name)
		}
	}
	names := others
	if (len(others) == 0 && e.F == "heal") || e.F == "heal-all" || e.F == "stop-all" || e.F == "stop" {
		names = append(names, ofProcesses...)
	}
	for _, name := range names {
		p.stopFault(faultOf(name, e, p.guessed), e)
	}
}

// endedBy returns the spans that an event ends. An event that describes its fault ends only
// that one. Any other heals the nodes that it names, or all if it names none.
func endedBy(f Fault, live []*liveSpan) (ended []*liveSpan) {
	if i := slices.IndexFunc(live, func(s *liveSpan) bool { return f.What != "" && s.describedBy(f) }); i >= 0 {
		return live[i : i+1]
	}
	for _, s := range live {
		if s.stops > 0 && len(f.Targets) > 0 && len(s.Targets) > 0 && !slices.ContainsFunc(f.Targets, s.hits) {
			continue // the end of another fault is not the second record of its own
		}
		if s.healed = append(s.healed, f.Targets...); len(f.Targets) == 0 || s.targetsWithin(s.healed) {
			ended = append(ended, s)
		}
	}
	return ended
}
