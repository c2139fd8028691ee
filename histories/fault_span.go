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
	var hasStart, hasStop, hasNamedFault bool
	for i := range events {
		name, _ := lexicon.FaultMoment(events[i].F)
		hasStart = hasStart || events[i].F == "start"
		hasStop = hasStop || events[i].F == "stop"
		hasNamedFault = hasNamedFault || (name != "" && name != lexicon.UnnamedFault && !lexicon.HealsAny(events[i].F))
	}
	p := spanPairing{pending: map[string][]*pendingSpan{}, electedAt: map[string]int32{}, guesses: traitGuessCache{}}
	for i := range events {
		e := &events[i]
		name, ends := lexicon.FaultMoment(e.F)
		if e.F == "start" && ((hasNamedFault && !hasStop) || len(p.pending["kill"]) > 0) {
			name = "kill"
			ends = true
		}
		switch {
		case len(p.pending[name]) == 0 && (lexicon.HealsAny(e.F) || (e.F == "stop" && !hasStart)):
			p.healUnnamed(e)
		case e.F == fLeads:
			p.electedAt[e.Node] = int32(e.Index)
		case name == "":
		case ends:
			p.stopFault(parseFault(name, e, p.guesses), e)
		default:
			p.startFault(parseFault(name, e, p.guesses), e)
		}
	}
	spans := make([]FaultSpan, len(p.all))
	for i, s := range p.all {
		spans[i] = s.FaultSpan
	}
	return spans
}

type spanPairing struct {
	all     []*pendingSpan
	pending map[string][]*pendingSpan // by name: those that further events may belong to
	// electedAt has the position of each node's last event "leads".
	electedAt map[string]int32
	guesses   traitGuessCache
}

// wasElectedSince reports whether a node was elected after a fault had killed or paused it. A supervisor has then restarted
// it, and the next kill is another fault, not the second record of this one. A fault that describes itself is always
// recorded twice.
func (p *spanPairing) wasElectedSince(s *pendingSpan) bool {
	return s.What == "" && s.Traits.Any(Kills|Pauses) && len(s.Targets) == 1 && p.electedAt[s.Targets[0]] > s.Start
}

type pendingSpan struct {
	FaultSpan
	startEvents, stopEvents int      // events so far
	healedNodes             []string // targets
}

// matches reports whether nothing in an event's fault contradicts the span.
func (s *pendingSpan) matches(f Fault) bool {
	return (s.What == "" || f.What == "" || s.What == f.What) &&
		(len(s.Targets) == 0 || len(f.Targets) == 0 || (len(s.Targets) == len(f.Targets) && s.targetsWithin(f.Targets)))
}

func (s *pendingSpan) hasTarget(node string) bool { return slices.Contains(s.Targets, node) }

// targetsWithin reports whether all targets are among the nodes.
func (s *pendingSpan) targetsWithin(nodes []string) bool {
	return !slices.ContainsFunc(s.Targets, func(t string) bool { return !slices.Contains(nodes, t) })
}

// maxPendingSpans is how many faults of one name may begin between the two records of another. Without a limit, faults
// whose ends are not recorded would take quadratic time.
const maxPendingSpans = 64

func (p *spanPairing) startFault(f Fault, e *Event) {
	// If a fault begins again, its earlier end was recorded only once.
	older := max(0, len(p.pending[f.Name])-maxPendingSpans)
	recent := slices.DeleteFunc(p.pending[f.Name][older:], func(s *pendingSpan) bool { return s.stopEvents > 0 && s.matches(f) })
	i := slices.IndexFunc(recent, func(s *pendingSpan) bool {
		return s.matches(f) && (s.startEvents == 1 || (f.What == "" && len(s.Targets) == 0)) && !p.wasElectedSince(s)
	})
	if i < 0 {
		s := &pendingSpan{FaultSpan: FaultSpan{Fault: f, From: e.Time, To: OpenTime, Start: int32(e.Index), Stop: Open}}
		i = len(recent)
		recent = append(recent, s)
		p.all = append(p.all, s)
	}
	s := recent[i]
	if s.startEvents == 1 && s.From != UnknownTime && e.Time != UnknownTime {
		s.Beginning = max(0, e.Time-s.From)
	}
	if s.startEvents == 1 && s.ShutsDown {
		s.Exited = int32(e.Index)
	}
	s.startEvents++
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
		recent = slices.Delete(recent, i, i+1)
	}
	p.pending[f.Name] = append(p.pending[f.Name][:older], recent...)
}

func (p *spanPairing) stopFault(f Fault, e *Event) {
	for _, s := range spansEndedBy(f, p.pending[f.Name]) {
		if s.stopEvents == 1 && s.To != UnknownTime && e.Time != UnknownTime {
			s.Healing = e.Time - s.To
		}
		s.To = e.Time
		s.Stop = int32(e.Index)
		s.NoEffect = cmp.Or(s.NoEffect, f.NoEffect)
		s.Leaked = s.Leaked || f.Leaked
		if f.Disks != nil {
			s.Disks = f.Disks
		}
		s.stopEvents++
	}
	p.pending[f.Name] = slices.DeleteFunc(p.pending[f.Name], func(s *pendingSpan) bool { return s.stopEvents >= min(s.startEvents, 2) })
}

// healUnnamed ends faults without a name to go by. To heal mostly means to repair the network, so processes
// count as running again only if nothing else is broken.
func (p *spanPairing) healUnnamed(e *Event) {
	var processFaults, otherFaults []string
	for name, spans := range p.pending {
		if slices.ContainsFunc(spans, func(s *pendingSpan) bool { return s.Traits.Any(Kills | Pauses | CutsPower) }) {
			processFaults = append(processFaults, name)
		} else if len(spans) > 0 {
			otherFaults = append(otherFaults, name)
		}
	}
	names := otherFaults
	if (len(otherFaults) == 0 && e.F == "heal") || e.F == "heal-all" || e.F == "stop-all" || e.F == "stop" {
		names = append(names, processFaults...)
	}
	for _, name := range names {
		p.stopFault(parseFault(name, e, p.guesses), e)
	}
}

// spansEndedBy returns the spans that an event ends. An event that describes its fault ends only
// that one. Any other heals the nodes that it names, or all if it names none.
func spansEndedBy(f Fault, pending []*pendingSpan) (ended []*pendingSpan) {
	if i := slices.IndexFunc(pending, func(s *pendingSpan) bool { return f.What != "" && s.matches(f) }); i >= 0 {
		return pending[i : i+1]
	}
	for _, s := range pending {
		if s.stopEvents > 0 && len(f.Targets) > 0 && len(s.Targets) > 0 && !slices.ContainsFunc(f.Targets, s.hasTarget) {
			continue // the end of another fault is not the second record of its own
		}
		if s.healedNodes = append(s.healedNodes, f.Targets...); len(f.Targets) == 0 || s.targetsWithin(s.healedNodes) {
			ended = append(ended, s)
		}
	}
	return ended
}
