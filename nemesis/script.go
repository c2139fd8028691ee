package nemesis

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/suggest"
	"github.com/stalemate-io/stalemate/systems"
)

// Script is a schedule as data. Its faults may overlap, name their targets and wait for events.
// ParseScript reads one.
type Script []Step

// Step is one fault of a script.
type Step struct {
	fault Fault
	// at is when it begins, or begins to wait for on. If length is 0, it lasts until the end.
	at, length  time.Duration
	amount      string
	nodes       []string // names and roles; if there are none, the fault chooses
	event       *eventCondition
	awaits      State  // instead of a fault; length is then a limit
	position    string // file and line
	line        int
	description string // it did, if it was carried out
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
		words = append(words, "on", s.event.node, s.event.kind, s.event.key, fmt.Sprint("#", s.event.nth))
		if s.event.timeout > 0 {
			words = append(words, withinWord, s.event.timeout.String())
		}
	}
	return strings.Join(words, " ")
}

// String returns the text of the script, in order of time.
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

// Fault returns the step's fault. If the step awaits a state, that has no name and cannot be planned.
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

// Length returns when the last fault ends, if none is late.
func (s Script) Length() (length time.Duration) {
	for _, step := range s {
		length = max(length, step.at)
		if step.awaits == "" {
			length = max(length, step.at+step.length)
		}
	}
	return length
}

// CheckNodes returns an error if the script names a node that is not among these.
func (s Script) CheckNodes(nodes []string) error {
	for _, step := range s {
		words := step.nodes
		if step.event != nil && !isGroupWord(step.event.node) {
			words = append(slices.Clip(words), step.event.node)
		}
		for _, word := range words {
			if rank, ok := parseRank(word); !slices.Contains(nodes, word) && (!ok || rank >= len(nodes)) {
				expected := "expected " + strings.Join(nodes, ", ") + ", leader or follower-N"
				return fmt.Errorf("%s: no node %q: %s", step.position, word, suggest.Or(word, []string{"leader"}, expected))
			}
		}
	}
	return nil
}

// checkOverlaps refuses a fault that has to be alone and is not. The steps are in order of time.
func (s Script) checkOverlaps() error {
	for i, first := range s {
		for _, next := range s[i+1:] {
			if first.event != nil || first.awaits != "" || (first.length > 0 && next.at >= first.at+first.length) {
				break
			}
			if next.event == nil && next.awaits == "" && (first.fault.action.exclusive || next.fault.action.exclusive) {
				return fmt.Errorf("%s: %s cannot begin while %s is in force", next.position, next.fault.name, first.fault.name)
			}
		}
	}
	return nil
}

// Overlapping returns a script with the windows, and with more faults within each: they begin in
// its first half and end in its second.
func Overlapping(windows []Window, faults []Fault, more int, shape systems.Shape, rng *rand.Rand) (s Script, err error) {
	for _, f := range faults {
		if f.action.exclusive || shape.OneFault {
			return nil, fmt.Errorf("%s cannot overlap with other faults", f.name)
		}
	}
	for _, w := range windows {
		s = append(s, w.toStep())
		randomUpToHalf := func() time.Duration { return time.Duration(rng.Int64N(int64(w.End-w.Start+1) / 2)) }
		for range more {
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
