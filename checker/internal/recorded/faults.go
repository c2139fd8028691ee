package recorded

import (
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/lexicon"
)

// Fault is one fault in the system.
type Fault struct {
	histories.FaultSpan
	Reach int32 // the last Stop of this fault and those before it, but see maxEndlessRepeats
}

// Faults returns the faults of a history, in the order in which they began.
func Faults(h *histories.History) (faults []Fault) {
	endless := map[string][]int{} // by title
	for i, s := range h.FaultSpans() {
		faults = append(faults, Fault{s, s.Stop})
		if s.Stop != histories.Open {
			continue
		}
		title := faults[i].Title()
		if repeats := endless[title]; len(repeats) >= maxEndlessRepeats {
			faults[repeats[len(repeats)-maxEndlessRepeats]].Reach = s.Start
		}
		endless[title] = append(endless[title], i)
	}
	for i := 1; i < len(faults); i++ {
		faults[i].Reach = max(faults[i].Reach, faults[i-1].Reach)
	}
	return faults
}

// maxEndlessRepeats is how often a fault without an end has to begin again before searches skip it. Its repeats stand for it.
const maxEndlessRepeats = 8

// String describes the fault: pause-leader zk3, 8.000 s - 11.500 s.
func (f *Fault) String() string { return f.Title() + words.Prefixed(", ", f.Times()) }

// Title is the name of the fault, and its targets.
func (f *Fault) Title() string {
	parts := []string{f.Name}
	if f.Unnamed() && len(f.Targets) > 0 {
		parts = append(parts, "on")
	}
	return strings.Join(append(parts, f.Targets...), " ")
}

// Times says when the fault was in force. It is empty if the history has no times.
func (f *Fault) Times() string {
	switch {
	case f.From == histories.UnknownTime:
		return ""
	case f.To == histories.OpenTime:
		return "from " + words.Seconds(f.From) + " on"
	case words.Seconds(f.From) == words.Seconds(f.To):
		return words.Seconds(f.From)
	}
	return words.Seconds(f.From) + " - " + words.Seconds(f.To)
}

// Unnamed reports whether the history says only that some fault began, as Jepsen's :start does.
func (f *Fault) Unnamed() bool { return f.Name == "fault" }

// Phrase describes the fault within a sentence.
func (f *Fault) Phrase() string {
	if f.Unnamed() {
		return "a " + f.String()
	}
	return "the fault " + f.String()
}

// Kills reports whether the fault ends the processes of its targets, or their membership.
func (f *Fault) Kills() bool {
	return f.Traits.Any(histories.Restarts | histories.Kills | histories.CutsPower | histories.Wipes | histories.Removes)
}

// DeadFrom returns the position from which the targets of a fault that Kills may be dead. A node that is being shut
// down is alive until it exits, and may go on serving as a leader meanwhile.
func (f *Fault) DeadFrom() int32 { return max(f.Start, f.Exited) }

// MayKill is like Kills, and also true of a fault about which nothing is known.
func (f *Fault) MayKill() bool { return f.Kills() || f.Traits == 0 }

// Verb says what happened to a target, if the fault takes it out of the cluster.
func (f *Fault) Verb() string {
	switch {
	case f.Traits.Any(histories.CutsPower):
		return "lost power"
	case f.Traits.Any(histories.Kills):
		return "was killed"
	case f.Traits.Any(histories.Pauses):
		return "was paused"
	case f.Traits.Any(histories.Cuts):
		return "was cut off"
	}
	return ""
}

// PlainVerb is like Verb, and also describes a shutdown. That takes no node out at once, so Verb has no word for it.
func (f *Fault) PlainVerb() string {
	if f.ShutsDown {
		return "was shut down with SIGTERM"
	}
	return f.Verb()
}

// Effect is like PlainVerb, and names the store from which a target was cut off.
func (f *Fault) Effect() string {
	if f.CutFrom != "" {
		return "was cut off from " + f.CutFrom
	}
	return f.PlainVerb()
}

// Overlaps reports whether the fault was in force at some time between two positions.
func (f *Fault) Overlaps(from, to int32) bool { return f.Start < to && f.Stop > from }

// Lasts reports whether the fault took time, unlike the loss of one message.
func (f *Fault) Lasts() bool { return f.From == histories.UnknownTime || f.To-f.From >= 1e6 }

// OfMessage reports whether the fault befell one message, from the first target to the second.
func (f *Fault) OfMessage() bool { return !f.Lasts() && f.Traits == 0 && len(f.Targets) == 2 }

// Acted reports whether the fault did anything to its targets. A power loss that dropped nothing has
// still killed them, and a partition that leaked has still cut some links.
func (f *Fault) Acted() bool {
	return f.NoEffect == "" || (!f.Failed && (f.Leaked || f.Traits.Any(histories.CutsPower)))
}

// Hits reports whether a node is among the targets.
func (f *Fault) Hits(node string) bool { return slices.Contains(f.Targets, node) }

// MayHit reports whether the fault hit a node, or does not say which nodes it hit.
func (f *Fault) MayHit(node string) bool { return len(f.Targets) == 0 || f.Hits(node) }

// NextFaultStart returns where the first fault after a position begins, or histories.Open.
func NextFaultStart(faults []Fault, after int32) int32 {
	if k := sort.Search(len(faults), func(k int) bool { return faults[k].Start > after }); k < len(faults) {
		return faults[k].Start
	}
	return histories.Open
}

// FinalReads returns the position from which reads are final: the nemesis has healed
// everything and the system has had time to settle; histories.Open if the history does
// not record this.
func FinalReads(h *histories.History) int32 {
	position := histories.Open
	for i := range h.Faults {
		if e := &h.Faults[i]; e.F == "final-reads" && (position == histories.Open || HasFlag(e, lexicon.Again)) {
			position = int32(e.Index)
		}
	}
	return position
}

// HasFlag reports whether a field of an event is true.
func HasFlag(e *histories.Event, name string) bool {
	return slices.Contains(e.Extra, histories.Field{Name: name, Value: histories.Bool(true)})
}

// Reaction is about how long nodes take to feel that a fault has begun or ended.
const Reaction = int64(100 * time.Millisecond)
