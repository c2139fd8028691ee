package recorded

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// Other tools' nemeses have events such as "crash" or "leave", whose names say neither what they do nor what ends them.
// A result should name such a fault. But the event may as well be a repair or a remark, so it must excuse nothing, such
// as a node that stays behind. Faults therefore lacks these events, and only code that a fault cannot make more lenient
// calls WithUnfamiliarFaults.

// WithUnfamiliarFaults is like Faults, but also has a fault without traits for each unfamiliar event of the nemesis.
// Such a fault ends at the first of these events:
//
//	restart, resume, stop-x, heal    any repair, unless it belongs to a familiar fault that is in force
//	start                            which is Jepsen's word for a restart
//	join                             an unfamiliar event with another name, which may be its repair
//	final-reads
func WithUnfamiliarFaults(h *histories.History) []Fault {
	faults := Faults(h)
	unfamiliar := unfamiliarSpans(h, faults)
	if len(unfamiliar) == 0 {
		return faults
	}
	for _, s := range unfamiliar {
		faults = append(faults, Fault{s, s.Stop})
	}
	slices.SortStableFunc(faults, func(a, b Fault) int { return int(a.Start - b.Start) })
	for i := 1; i < len(faults); i++ {
		faults[i].Reach = max(faults[i].Reach, faults[i-1].Reach)
	}
	return faults
}

func unfamiliarSpans(h *histories.History, familiar []Fault) (spans []histories.FaultSpan) {
	familiarUntil := map[string]int32{} // by name: where the familiar faults that have begun so far end
	firstOpen := 0                      // spans[firstOpen:] are in force, and have one name
	endOpenSpans := func(e *histories.Event) {
		for ; firstOpen < len(spans); firstOpen++ {
			spans[firstOpen].To = e.Time
			spans[firstOpen].Stop = int32(e.Index)
		}
	}
	for i := range h.Faults {
		e := &h.Faults[i]
		for ; len(familiar) > 0 && int(familiar[0].Start) <= e.Index; familiar = familiar[1:] {
			familiarUntil[familiar[0].Name] = max(familiarUntil[familiar[0].Name], familiar[0].Stop)
		}
		name, isRepair := lexicon.FaultMoment(e.F)
		switch {
		case e.F == "final-reads", e.F == "start", lexicon.HealsAny(e.F):
			endOpenSpans(e)
		case isRepair && int(familiarUntil[name]) < e.Index:
			endOpenSpans(e)
		case e.Process == histories.Nemesis && lexicon.IsUnfamiliarEvent(e.F):
			if firstOpen < len(spans) && spans[firstOpen].Name != e.F {
				endOpenSpans(e)
			}
			spans = addUnfamiliarEvent(spans, firstOpen < len(spans), e, h.TargetsOf(e))
		}
	}
	return spans
}

// addUnfamiliarEvent begins a fault, unless the event repeats the last one while that is in force. Jepsen records each
// event twice, and often names the targets only in the second.
func addUnfamiliarEvent(spans []histories.FaultSpan, isLastOpen bool, e *histories.Event, targets []string) []histories.FaultSpan {
	if isLastOpen {
		last := &spans[len(spans)-1]
		if len(last.Targets) == 0 {
			last.Targets = targets
		}
		if len(targets) == 0 || slices.Equal(last.Targets, targets) {
			return spans
		}
	}
	fault := histories.Fault{Name: e.F, Targets: targets}
	return append(spans, histories.FaultSpan{Fault: fault, From: e.Time, To: histories.OpenTime, Start: int32(e.Index), Stop: histories.Open})
}
