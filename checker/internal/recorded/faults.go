package recorded

import (
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file describes the faults that a test injected, as the history records them. A position is the
// index of an event in the history. A fault has both positions (Start, Stop) and times in nanoseconds
// (From, To).

// Fault is one fault, such as a kill or a network partition, from its start to its end.
type Fault struct {
	histories.FaultSpan
	// Reach is the highest Stop among this fault and all that began before it. It never decreases, so a
	// binary search can skip the faults that had ended by some position. See also maxEndlessRepeats.
	Reach int32
}

// Faults returns the faults of a history, in the order in which they began.
func Faults(h *histories.History) (faults []Fault) {
	endless := map[string][]int{} // the indexes of the faults without an end, by title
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

// maxEndlessRepeats keeps searches fast if a history never records the end of its faults. Each such
// fault would be in force forever, so no search could skip it. Once the same fault has begun this
// many more times, its Reach ends, and the repeats stand for it.
const maxEndlessRepeats = 8

// String describes the fault: pause-leader zk3, 8.000 s - 11.500 s.
func (f *Fault) String() string { return f.Title() + words.Prefixed(", ", f.Times()) }

// Title returns the name of the fault followed by its targets, such as "pause-leader zk3".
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

// Phrase is like String, with an article in front, for use within a sentence.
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

// DeadFrom returns the position from which the targets of a killing fault may be dead. That may be
// later than Start: a node that is being shut down is alive until it exits, and may go on serving as
// a leader meanwhile.
func (f *Fault) DeadFrom() int32 { return max(f.Start, f.Exited) }

// MayKill is like Kills, and also true of a fault about which nothing is known.
func (f *Fault) MayKill() bool { return f.Kills() || f.Traits == 0 }

// Verb says what happened to a target, such as "was paused", if the fault takes the target out of the
// cluster at once. For any other fault it is empty.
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

// PlainVerb is like Verb, but describes an orderly shutdown as such.
func (f *Fault) PlainVerb() string {
	if f.ShutsDown {
		return "was shut down with SIGTERM"
	}
	return f.Verb()
}

// Effect is like PlainVerb, but also names the store from which a target was cut off, if that is
// recorded.
func (f *Fault) Effect() string {
	if f.CutFrom != "" {
		return "was cut off from " + f.CutFrom
	}
	return f.PlainVerb()
}

// MaxSpanOfMoment is how many nanoseconds apart two bounds may be and still be told as one time. The
// value is a judgement: "at 4.0 s" is easier to read than a range, but less exact.
const MaxSpanOfMoment = int64(250 * time.Millisecond)

// Step returns the beginning of the fault as a step of a story, such as "n1 was killed". nodes is
// History.Nodes, or nil if they are not known.
func (f *Fault) Step(nodes []string) words.Step {
	subject, predicate := f.subjectAndPredicate(nodes)
	step := words.NewStep(words.Fault, words.Instant{Time: f.From, Position: f.Start}, subject, predicate)
	if f.Beginning > MaxSpanOfMoment {
		return step.Spanning(words.Between, words.Instant{Time: f.From + f.Beginning})
	}
	return step
}

func (f *Fault) subjectAndPredicate(nodes []string) (subject, predicate string) {
	name := "the fault " + f.Name
	if f.Unnamed() {
		name = "a fault"
	}
	effect := f.Effect()
	if f.Traits == histories.Cuts && f.CutFrom == "" {
		effect += " from the other nodes"
	}
	switch {
	case len(f.Targets) == 0:
		return name, "began"
	case f.OfMessage():
		return name, "hit a message from " + words.Node(f.Targets[0]) + " to " + words.Node(f.Targets[1])
	case effect == "":
		return name, "hit " + words.Nodes(f.Targets)
	case len(f.Targets) == 1:
		return words.Node(f.Targets[0]), effect
	}
	effect = strings.Replace(effect, "was ", "were ", 1)
	isSpared := func(node string) bool { return node != "" && !f.Hits(node) }
	// If clients used only one node, the history does not show how large the cluster is.
	if len(nodes) > 2 && !slices.ContainsFunc(nodes, isSpared) && !f.Traits.Any(histories.Cuts) {
		return "all nodes", "(" + words.Nodes(f.Targets) + ") " + effect
	}
	return "the nodes", words.Nodes(f.Targets) + " " + effect
}

// Overlaps reports whether the fault was in force at some time between two positions.
func (f *Fault) Overlaps(from, to int32) bool { return f.Start < to && f.Stop > from }

// Lasts reports whether the fault was in force for at least a millisecond, unlike the loss of one
// message. It is true if the history has no times.
func (f *Fault) Lasts() bool { return f.From == histories.UnknownTime || f.To-f.From >= 1e6 }

// OfMessage reports whether the fault hit a single message, which was sent from the first target to
// the second.
func (f *Fault) OfMessage() bool { return !f.Lasts() && f.Traits == 0 && len(f.Targets) == 2 }

// Acted reports whether the fault did anything to its targets, even if it did not have its intended
// effect. A power loss that dropped no data has still killed them, and a partition that let some
// traffic through has still cut some links.
func (f *Fault) Acted() bool {
	hadSomeEffect := f.Leaked || f.Traits.Any(histories.CutsPower)
	return f.NoEffect == "" || (!f.Failed && hadSomeEffect)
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

// FinalReads returns the position from which reads are final: all faults are healed, and the system
// has had time to settle. That is the first event "final-reads", or the last one that is marked as a
// new attempt. The result is histories.Open if the history has no such event.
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
