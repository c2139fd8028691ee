package nemesis

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/text/suggest"
)

// Script is a fault schedule, as in a file for --schedule. Unlike faults at random times, its
// faults may overlap, name their nodes and wait for events. ParseScript reads one, and describes
// the syntax.
type Script []Step

// Step is one line of a script: a fault, or a wait for a state of the cluster.
type Step struct {
	fault Fault
	// at is when the fault begins or, if it has an event, when it begins to wait for that. length
	// is how long it lasts; 0 means until the end of the run.
	at, length time.Duration
	// amount is the fault's argument, such as "200ms", or "" for the default.
	amount string
	// nodes has real names, or relative ones such as follower-1. If it is empty, the fault chooses.
	nodes []string
	// resolvedNodes has the real names of nodes while the step waits for them to run again, since the leader may change.
	resolvedNodes []string
	// event is the line's "on" clause, or nil.
	event *eventCondition
	// awaits is set in place of fault on an "await" line. length is then the time limit.
	awaits State
	// position is "file:line", for messages. line orders steps that have the same time.
	position string
	line     int
	// description says what the fault did, if the step was saved from a run.
	description string
}

// String returns the step as a line of a script.
func (s Step) String() string {
	words := []string{"at", s.at.Round(time.Millisecond).String()}
	if s.length > 0 {
		words = append(words, "for", max(time.Millisecond, s.length.Round(time.Millisecond)).String())
	}
	return strings.Join(append(words, s.What()), " ")
}

// What returns the step's line without its times.
func (s Step) What() string {
	if s.awaits != "" {
		return s.awaits.Await()
	}
	words := []string{s.fault.name}
	if s.amount != "" {
		words = append(words, s.amount)
	}
	if s.fault.key != "" {
		words = append(words, s.fault.key)
	}
	words = append(words, s.nodes...)
	if s.event != nil {
		words = append(words, "on", s.event.node, s.event.kind, s.event.key)
		if previous := s.event.previous; previous.Kind != "" {
			words = append(words, afterWord, strings.TrimSpace(string(previous.Kind)+" "+previous.Name))
		}
		words = append(words, fmt.Sprint("#", s.event.nth))
		if s.event.timeout > 0 {
			words = append(words, withinWord, s.event.timeout.String())
		}
	}
	return strings.Join(words, " ")
}

// String returns the text of the script, in order of time. A step that was saved from a run has its
// description as a comment.
func (s Script) String() string {
	var b strings.Builder
	s = slices.Clone(s)
	s.sort()
	for _, step := range s {
		if step.description == "" {
			fmt.Fprintln(&b, step)
		} else {
			fmt.Fprintf(&b, "%-44v # %s\n", step, step.description)
		}
	}
	return b.String()
}

// Fault returns the step's fault. For an "await" line it is the zero Fault, which has no name and
// cannot be planned.
func (s Step) Fault() Fault { return s.fault }

// At returns when the step begins, or begins to wait for its event.
func (s Step) At() time.Duration { return s.at }

// For returns how long the step lasts; 0 if it lasts until the end.
func (s Step) For() time.Duration { return s.length }

// Event returns the kind of event that the step waits for, or "".
func (s Step) Event() string {
	if s.event == nil {
		return ""
	}
	return s.event.kind
}

// Length returns when the last fault ends, if no step is delayed.
func (s Script) Length() (length time.Duration) {
	for _, step := range s {
		length = max(length, step.at)
		if step.awaits == "" {
			length = max(length, step.at+step.length)
		}
	}
	return length
}

// CheckNodes returns an error if the script names a node that is not among the given ones, or a
// follower-N for which there are too few.
func (s Script) CheckNodes(nodes []string) error {
	for _, step := range s {
		words := step.nodes
		if step.event != nil && !isGroupWord(step.event.node) {
			words = append(slices.Clip(words), step.event.node)
		}
		for _, word := range words {
			rank, isRelative := parseRank(word) // 0 for leader, and N for follower-N
			exists := slices.Contains(nodes, word) || (isRelative && rank < len(nodes))
			if !exists {
				expected := "expected " + strings.Join(nodes, ", ") + ", leader or follower-N"
				return fmt.Errorf("%s: no node %q: %s", step.position, word, suggest.Or(word, []string{"leader"}, expected))
			}
		}
	}
	return nil
}

// isTimedFault reports whether the step is a fault that begins at its time, and so neither waits
// for an event nor is an "await" line.
func (s Step) isTimedFault() bool { return s.event == nil && s.awaits == "" }

// checkOverlaps returns an error if two faults overlap although one of them is exclusive, which
// means that it must be the only fault in force. It cannot check faults that wait for an event. The
// script must be sorted.
func (s Script) checkOverlaps() error {
	for i, first := range s {
		if !first.isTimedFault() {
			continue
		}
		for _, next := range s[i+1:] {
			hasFirstEnded := first.length > 0 && next.at >= first.at+first.length
			if hasFirstEnded {
				break
			}
			if next.isTimedFault() && (first.fault.action.exclusive || next.fault.action.exclusive) {
				return fmt.Errorf("%s: %s cannot begin while %s is in force", next.position, next.fault.name, first.fault.name)
			}
		}
	}
	return nil
}

// Overlapping converts windows into a script in which faults overlap. A Window is a fault with a
// start and an end, and windows follow one another. To each window it adds extraPerWindow faults,
// chosen at random from faults. These begin in the first half of the window, and end in the second.
func Overlapping(windows []Window, faults []Fault, extraPerWindow int, rng *rand.Rand) (s Script, err error) {
	for _, f := range faults {
		if f.action.exclusive {
			return nil, fmt.Errorf("%s cannot overlap with other faults", f.name)
		}
	}
	for _, w := range windows {
		s = append(s, w.toStep())
		randomUpToHalf := func() time.Duration { return time.Duration(rng.Int64N(int64(w.End-w.Start+1) / 2)) }
		for range extraPerWindow {
			s = append(s, Window{faults[rng.IntN(len(faults))], w.Start + randomUpToHalf(), w.End - randomUpToHalf()}.toStep())
		}
	}
	s.sort()
	return s, nil
}

func (s Script) sort() {
	slices.SortStableFunc(s, func(a, b Step) int { return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.line, b.line)) })
}

func (w Window) toStep() Step { return Step{fault: w.Fault, at: w.Start, length: w.End - w.Start} }
