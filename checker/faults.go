package checker

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
)

// Fault is a fault as a verdict names it.
type Fault struct {
	Name    string   `json:"name"`
	Targets []string `json:"targets,omitempty"`
	// FromMS and ToMS are absent if the history has no times, ToMS also if the fault never
	// ended.
	FromMS *float64 `json:"from_ms,omitempty"`
	ToMS   *float64 `json:"to_ms,omitempty"`
}

// Label returns the name of the fault and its targets.
func (f *Fault) Label() string {
	return strings.Join(append([]string{f.Name}, f.Targets...), " ")
}

// fault is one fault in the system.
type fault struct {
	histories.FaultSpan
	reach int32 // the last Stop of this fault and those before it
}

// findFaults returns the faults of a history, in the order in which they began.
func findFaults(h *histories.History) (faults []fault) {
	var reach int32
	for _, s := range h.FaultSpans() {
		reach = max(reach, s.Stop)
		faults = append(faults, fault{s, reach})
	}
	return faults
}

func (f *fault) public() *Fault { return &Fault{f.Name, f.Targets, knownMS(f.From), knownMS(f.To)} }

// String describes the fault: pause-leader zk3, 8.000 s - 11.500 s.
func (f *fault) String() string { return f.title() + prefixed(", ", f.times()) }

// title is the name of the fault, and its targets.
func (f *fault) title() string {
	words := []string{f.Name}
	if f.unnamed() && len(f.Targets) > 0 {
		words = append(words, "on")
	}
	return strings.Join(append(words, f.Targets...), " ")
}

// times says when the fault was in force. It is empty if the history has no times.
func (f *fault) times() string {
	switch {
	case f.From == histories.UnknownTime:
		return ""
	case f.To == histories.OpenTime:
		return "from " + seconds(f.From) + " on"
	case seconds(f.From) == seconds(f.To):
		return seconds(f.From)
	}
	return seconds(f.From) + " - " + seconds(f.To)
}

// unnamed reports whether the history says only that some fault began, as Jepsen's :start does.
func (f *fault) unnamed() bool { return f.Name == "fault" }

// phrase describes the fault within a sentence.
func (f *fault) phrase() string {
	if f.unnamed() {
		return "a " + f.String()
	}
	return "the fault " + f.String()
}

// kills reports whether the fault ends the processes of its targets, or their membership.
func (f *fault) kills() bool {
	return f.Traits.Any(histories.Restarts | histories.Kills | histories.CutsPower | histories.Wipes | histories.Removes)
}

// mayKill is like kills, and also true of a fault about which nothing is known.
func (f *fault) mayKill() bool { return f.kills() || f.Traits == 0 }

// verb says what happened to a target, if the fault takes it out of the cluster.
func (f *fault) verb() string {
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

// overlaps reports whether the fault was in force at some time between two positions.
func (f *fault) overlaps(from, to int32) bool { return f.Start < to && f.Stop > from }

// lasts reports whether the fault took time, unlike the loss of one message.
func (f *fault) lasts() bool { return f.From == histories.UnknownTime || f.To-f.From >= 1e6 }

// ofMessage reports whether the fault befell one message, from the first target to the second.
func (f *fault) ofMessage() bool { return !f.lasts() && f.Traits == 0 && len(f.Targets) == 2 }

// acted reports whether the fault did anything to its targets. A power loss that dropped nothing has
// still killed them, and a partition that leaked has still cut some links.
func (f *fault) acted() bool {
	return f.NoEffect == "" || (!f.Failed && (f.Leaked || f.Traits.Any(histories.CutsPower)))
}

// hits reports whether a node is among the targets.
func (f *fault) hits(node string) bool { return slices.Contains(f.Targets, node) }

// mayHit reports whether the fault hit a node, or does not say which nodes it hit.
func (f *fault) mayHit(node string) bool { return len(f.Targets) == 0 || f.hits(node) }

// A stretch is a part of a history: its first and last position, and their times.
type stretch struct {
	from, to     int32
	since, until int64
}

// share returns for which part of a stretch the fault was in force, from 0 to 1.
func (f *fault) share(s stretch) float64 {
	from, to, start, stop := s.since, s.until, f.From, f.To
	if start == histories.UnknownTime || to == histories.UnknownTime {
		from, to, start, stop = int64(s.from), int64(s.to), int64(f.Start), int64(f.Stop)
	}
	switch {
	case !f.lasts():
		return 0
	case from < to:
		return float64(max(0, min(to, stop)-max(from, start))) / float64(to-from)
	case f.overlaps(s.to, s.to):
		return 1
	}
	return 0
}

// weightiest returns the fault, among those that fit, that a node felt most in a stretch; nil if none
// fits. That is one that takes a node out of the cluster, if it was in force at the end or for most of
// the stretch, and otherwise the one that was in force for longest. It says for how long a deposed
// leader may have been away, and is never named as a cause: see cause.go.
func weightiest(faults []fault, node string, s stretch, fits func(*fault) bool) (found *fault) {
	takesOut := func(f *fault) bool { return f.kills() || f.verb() != "" }
	toTheEnd := func(f *fault) bool { return takesOut(f) && f.overlaps(s.to, s.to) }
	mostly := func(f *fault) bool { return takesOut(f) && f.share(s) >= 0.5 }
	for i := range faults {
		f := &faults[i]
		if !f.acted() || !fits(f) {
			continue
		}
		if found == nil || cmp.Or(
			trueFirst(f.mayHit(node), found.mayHit(node)),
			trueFirst(f.lasts(), found.lasts()),
			trueFirst(toTheEnd(f), toTheEnd(found)),
			trueFirst(mostly(f), mostly(found)),
			cmp.Compare(found.share(s), f.share(s)),
			trueFirst(found.Stop < f.Start, false), // one that had healed gives way
			trueFirst(f.hits(node), found.hits(node)),
		) < 0 {
			found = f
		}
	}
	return found
}

// nextStart returns where the first fault after a position begins, or histories.Open.
func nextStart(faults []fault, after int32) int32 {
	if k := sort.Search(len(faults), func(k int) bool { return faults[k].Start > after }); k < len(faults) {
		return faults[k].Start
	}
	return histories.Open
}

// finalReads returns the position from which reads are final: the nemesis has healed
// everything and the system has had time to settle; histories.Open if the history does
// not record this.
func finalReads(h *histories.History) int32 {
	for i := range h.Faults {
		if h.Faults[i].F == "final-reads" {
			return int32(h.Faults[i].Index)
		}
	}
	return histories.Open
}

// seconds formats a time since the start of a run: to the millisecond, but more precisely
// within the first second, where whole in-memory runs may lie.
func seconds(ns int64) string {
	switch {
	case ns >= 1_000_000_000 || ns%1_000_000 == 0:
		return fmt.Sprintf("%.3f s", float64(ns)/1e9)
	case ns >= 1_000_000:
		return strings.TrimRight(fmt.Sprintf("%.6f", float64(ns)/1e9), "0") + " s"
	case ns >= 1_000:
		return fmt.Sprintf("%.4g µs", float64(ns)/1e3)
	}
	return fmt.Sprintf("%d ns", ns)
}
