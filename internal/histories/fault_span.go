package histories

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// This file pairs the events that start and stop faults into spans. Our own runs record each start
// and each stop twice, before and after the action (see Fault). These four events become one span
// from 1.0 s to 5.8 s:
//
//	1.0 s  start-kill n1    n1 is about to be killed
//	1.1 s  start-kill n1    n1 is dead, so Beginning is 0.1 s
//	5.0 s  stop-kill n1     n1 is about to be restarted
//	5.8 s  stop-kill n1     n1 runs again, so Healing is 0.8 s
//
// Other tools may record each start and stop only once, and often do not say which fault a stop
// belongs to. So their events need more guessing. The code recognizes them by an empty Fault.What,
// since normally only our own events have a description.

// FaultSpan is a fault together with its duration: from the first event that reports its start to
// the last event that reports its end. The fault was certainly not in force outside this span.
type FaultSpan struct {
	Fault
	// From and To are times in nanoseconds, or UnknownTime if the history has no times. To is
	// OpenTime if the fault never ended.
	From, To int64
	// Start and Stop are the positions of the same two events in the history. Stop is Open if the
	// fault never ended.
	Start, Stop int32
	// Healing is the length of the last part of the span, in which the fault was being undone, for
	// example by a restart. It is 0 unless the end was recorded twice.
	Healing int64
	// Failed is true if the fault could not begin. NoEffect then has the error.
	Failed bool
	// Beginning is the length of the first part of the span, in which the fault was being injected.
	// It is 0 unless the start was recorded twice.
	Beginning int64
	// Exited is, for a fault with ShutsDown, the position of the second start event. By then the
	// targets had exited. It is 0 for other faults, and if the start was recorded only once.
	Exited int32
}

// FaultSpans pairs the events that start and stop faults, and returns the faults in the order in
// which they began. events is usually History.Faults, which despite its name holds every event that
// is not from a client, such as changes of leader and the marker for final reads.
//
// Besides the events that Fault describes, it understands Jepsen's pairs: start and stop, kill and
// start, pause and resume, and bump-clock or strobe-clock and reset-clock. Each may be recorded
// once or twice. A general event such as "heal", which names no active fault, may end several
// faults.
func FaultSpans(events []Event) []FaultSpan {
	// An event named just "start" is ambiguous. In Jepsen's simple tests it begins a fault, which
	// "stop" ends. In tests that name their faults, such as "kill", it restarts the killed nodes.
	// So first look at all events, to see which kind of test this is.
	var hasStart, hasStop, hasNamedFault bool
	for i := range events {
		name, _ := lexicon.FaultMoment(events[i].F)
		hasStart = hasStart || events[i].F == "start"
		hasStop = hasStop || events[i].F == "stop"
		hasNamedFault = hasNamedFault || (name != "" && name != lexicon.UnnamedFault && !lexicon.HealsAny(events[i].F))
	}
	startMeansRestart := hasNamedFault && !hasStop
	p := spanPairing{pending: map[string][]*pendingSpan{}, electedAt: map[string]int32{}, guesses: traitGuessCache{}}
	for i := range events {
		e := &events[i]
		name, ends := lexicon.FaultMoment(e.F) // the fault that the event begins or ends, or ""
		// In either kind of test, "start" is a restart while some node is killed.
		if e.F == "start" && (startMeansRestart || len(p.pending["kill"]) > 0) {
			name = "kill"
			ends = true
		}
		isLoneStop := e.F == "stop" && !hasStart
		switch {
		case len(p.pending[name]) == 0 && (isLoneStop || lexicon.HealsAny(e.F)): // it heals, but names no active fault
			p.healUnnamed(e)
		case e.F == fLeads:
			// An election shows that the node is running. See wasElectedSince.
			p.electedAt[e.Node] = int32(e.Index)
		case name == "": // the event is not about a fault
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

// spanPairing is the state of FaultSpans while it goes through the events.
type spanPairing struct {
	all     []*pendingSpan
	pending map[string][]*pendingSpan // by fault name: the spans that later events may still belong to
	// electedAt has the position of each node's last "leads" event.
	electedAt map[string]int32
	guesses   traitGuessCache
}

// wasElectedSince reports whether the node that s killed or paused has been elected leader since s
// began. Consider "kill n1, n1 leads, kill n1" from another tool. n1 must have been running again,
// perhaps restarted by a supervisor. So the second kill is a new fault, and not the second start
// event of the first.
//
// The result is always false for our own faults, whose start is always recorded twice.
func (p *spanPairing) wasElectedSince(s *pendingSpan) bool {
	return s.What == "" && s.Traits.Any(Kills|Pauses) && len(s.Targets) == 1 && p.electedAt[s.Targets[0]] > s.Start
}

// pendingSpan is a span while its events are being collected. A span is pending as long as a later
// start or stop event may still belong to it.
type pendingSpan struct {
	FaultSpan
	startEvents, stopEvents int      // how many of each have been seen
	healedNodes             []string // the nodes that stop events have named so far
}

// matches reports whether f, which was parsed from an event, can be the same fault as s. Their
// descriptions and targets must be equal, as far as both have them.
func (s *pendingSpan) matches(f Fault) bool {
	if s.What != "" && f.What != "" && s.What != f.What {
		return false
	}
	if len(s.Targets) == 0 || len(f.Targets) == 0 {
		return true
	}
	return len(s.Targets) == len(f.Targets) && s.targetsWithin(f.Targets)
}

func (s *pendingSpan) hasTarget(node string) bool { return slices.Contains(s.Targets, node) }

// targetsWithin reports whether nodes includes all targets of s.
func (s *pendingSpan) targetsWithin(nodes []string) bool {
	return !slices.ContainsFunc(s.Targets, func(t string) bool { return !slices.Contains(nodes, t) })
}

// maxPendingSpans limits how many recent spans of the same name startFault searches. Without a
// limit, a history that never records the ends of its faults would take quadratic time.
const maxPendingSpans = 64

// startFault handles a start event e, which describes the fault f. The event either is the second
// start event of a pending span, or begins a new span.
func (p *spanPairing) startFault(f Fault, e *Event) {
	numOlder := max(0, len(p.pending[f.Name])-maxPendingSpans)
	// Drop the spans that this event shows to be complete. After "start, start, stop", a span still
	// waits for a second stop event. If the same fault starts again instead, that stop event will
	// never come.
	recent := slices.DeleteFunc(p.pending[f.Name][numOlder:], func(s *pendingSpan) bool { return s.stopEvents > 0 && s.matches(f) })
	// Look for a span that this event continues. If there is none, begin a new span.
	i := slices.IndexFunc(recent, func(s *pendingSpan) bool {
		awaitsSecondStart := s.startEvents == 1
		// If the event has no description and the span has no targets, a new fault could not be
		// told from the one in force. So even a third start event continues the span.
		isIndistinct := f.What == "" && len(s.Targets) == 0
		return (awaitsSecondStart || isIndistinct) && s.matches(f) && !p.wasElectedSince(s)
	})
	if i < 0 {
		s := &pendingSpan{FaultSpan: FaultSpan{Fault: f, From: e.Time, To: OpenTime, Start: int32(e.Index), Stop: Open}}
		i = len(recent)
		recent = append(recent, s)
		p.all = append(p.all, s)
	}
	s := recent[i]
	s.addStartEvent(f, e)
	// If one of our faults fails without a target, there is nothing to heal, so the span ends here.
	failedWithoutTarget := e.Error != "" && f.What != "" && len(f.Targets) == 0
	if failedWithoutTarget {
		s.To = e.Time
		s.Stop = int32(e.Index)
		recent = slices.Delete(recent, i, i+1)
	}
	p.pending[f.Name] = append(p.pending[f.Name][:numOlder], recent...)
}

// addStartEvent updates s with its start event e, which describes the fault f. A later start event
// may add what the first did not know yet: the targets, the traits, and an error.
func (s *pendingSpan) addStartEvent(f Fault, e *Event) {
	isSecond := s.startEvents == 1
	if isSecond && s.From != UnknownTime && e.Time != UnknownTime {
		s.Beginning = max(0, e.Time-s.From)
	}
	if isSecond && s.ShutsDown {
		s.Exited = int32(e.Index)
	}
	s.startEvents++
	if len(s.Targets) == 0 {
		s.Targets = f.Targets
	}
	// Traits that an event states replace the guessed ones. Guesses add up.
	if f.Declared && !s.Declared {
		s.Traits = f.Traits
		s.Declared = true
	} else if !s.Declared {
		s.Traits |= f.Traits
	}
	s.NoEffect = cmp.Or(s.NoEffect, e.Error)
	s.Failed = s.Failed || e.Error != ""
}

// stopFault handles a stop event e, which describes the fault f. A span whose start was recorded
// twice stays pending until its stop has been recorded twice too.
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

// healUnnamed handles an event such as "heal" or "stop-all", which does not say which fault it
// ends. Every such event ends the faults that leave processes running, such as partitions. Whether
// it also ends kills, pauses and power losses depends on the event:
//
//   - "heal-all", "stop-all" and "stop" do.
//   - "heal" usually means repairing the network. So it does only if no other kind of fault is
//     active.
//   - Any other event does not.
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
	endsEverything := e.F == "heal-all" || e.F == "stop-all" || e.F == "stop"
	if endsEverything || (e.F == "heal" && len(otherFaults) == 0) {
		names = append(names, processFaults...)
	}
	for _, name := range names {
		p.stopFault(parseFault(name, e, p.guesses), e)
	}
}

// spansEndedBy returns the pending spans that a stop event for f ends.
//
// One of our own events, which has a description, ends the first span that matches it. Any other
// stop event heals the nodes that it names, or all nodes if it names none. A span ends once all its
// targets are healed. For example, after "kill n1 n2" and "restart n1", the span goes on until
// "restart n2". The nodes that have been healed so far are remembered in the span.
func spansEndedBy(f Fault, pending []*pendingSpan) (ended []*pendingSpan) {
	if i := slices.IndexFunc(pending, func(s *pendingSpan) bool { return f.What != "" && s.matches(f) }); i >= 0 {
		return pending[i : i+1]
	}
	for _, s := range pending {
		bothHaveTargets := len(f.Targets) > 0 && len(s.Targets) > 0
		if s.stopEvents > 0 && bothHaveTargets && !slices.ContainsFunc(f.Targets, s.hasTarget) {
			continue // the event is about other nodes, so it is not the second stop event of s
		}
		s.healedNodes = append(s.healedNodes, f.Targets...)
		if len(f.Targets) == 0 || s.targetsWithin(s.healedNodes) {
			ended = append(ended, s)
		}
	}
	return ended
}
