package words

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
)

// Several packages know a part of what happened in an episode: the fault, the takeover, the reads.
// Each offers its part as steps, in any order. Story.Lines alone decides which of them are told.

// A story has this many steps, unless fewer are known.
const (
	minSteps = 3
	maxSteps = 5
)

// Instant is the time, in nanoseconds, and the position of an event in the history.
type Instant struct {
	Time     int64
	Position int32
	// SinceInvocation is how many events earlier the operation was invoked, if the event completes one.
	SinceInvocation int32
}

// CompletionOf returns the instant at which an operation returned.
func CompletionOf(op *histories.Operation) Instant {
	return Instant{Time: op.Return, Position: op.Completed, SinceInvocation: op.Completed - op.Invoked}
}

// Rank says how much a story needs a step. If there are too many, the lowest ranks are left out.
type Rank int

// The ranks, from lowest to highest.
const (
	Detail    Rank = iota + 1 // The story can be understood without it.
	Ending                    // It says whether the node recovered.
	Takeover                  // Another node became the leader.
	Fault                     // It is the fault that caused the episode.
	Behaviour                 // It sums up the wrong reads, or says what went on inside a node.
	Essential                 // The contradiction cannot be seen without it.
)

// Timing says how the time of a step is meant.
type Timing int

// The timings. During and Between need Step.Until.
const (
	At      Timing = iota + 1 // It happened then.
	By                        // It happened then or earlier.
	During                    // It lasted for the whole span.
	Between                   // It happened at some moment of the span.
)

// Step is one thing that happened.
type Step struct {
	Rank      Rank
	Timing    Timing
	At, Until Instant
	// Clause says what happened, without the time, a capital letter or a full stop.
	Clause string
	// StartsWithName is set if Clause begins with a name such as "b2", which is never capitalized.
	StartsWithName bool
}

// NewStep returns a step that happened at one instant. A subject of one word is taken to be a name.
func NewStep(rank Rank, at Instant, subject, predicate string) Step {
	return Step{Rank: rank, Timing: At, At: at, Clause: subject + " " + predicate, StartsWithName: !strings.Contains(subject, " ")}
}

// Spanning returns the step with a span of time, which ends at until.
func (s Step) Spanning(timing Timing, until Instant) Step {
	s.Timing = timing
	s.Until = until
	return s
}

// TimeFormat says how the times of one story are printed. The zero value prints them as Moment does.
type TimeFormat struct {
	Decimals       int
	InMilliseconds bool
	// log is the history if it was converted from a log, and otherwise nil.
	log *histories.History
}

// TimeFormatOf returns the default format for a history.
func TimeFormatOf(h *histories.History) TimeFormat {
	if h.Origins == nil {
		return TimeFormat{}
	}
	return TimeFormat{log: h}
}

// Text formats an instant: "6.3 s", "61 ms", or "event 12" if the history has no times.
func (f TimeFormat) Text(at Instant) string {
	switch {
	case at.Time == histories.UnknownTime || f.Decimals == 0:
		return MomentIn(f.log, at.Time, at.Position)
	case f.InMilliseconds:
		return timetext.Milliseconds(time.Duration(at.Time), f.Decimals)
	}
	return timetext.Seconds(time.Duration(at.Time), f.Decimals)
}

// Story has all the steps that are known of an episode.
type Story struct {
	Steps  []Step
	Format TimeFormat
	Nouns  Nouns
}

// Line is a step as it is told. When and Text are its two columns in a list, and Sentence has both.
type Line struct {
	At                   Instant
	When, Text, Sentence string
}

// chosenSteps returns up to maxSteps steps of the highest ranks, in the order of time.
func (s Story) chosenSteps() (steps []Step) {
	for _, step := range s.Steps {
		// Two packages may offer the same fault, one of them with a remark.
		isRepeated := func(other Step) bool { return other.At == step.At && strings.HasPrefix(step.Clause, other.Clause) }
		if step.Rank != Fault || !slices.ContainsFunc(steps, isRepeated) {
			steps = append(steps, step)
		}
	}
	slices.SortStableFunc(steps, earlierFirst)
	// A story should begin with its cause, and not with a detail from before that.
	hasFault := slices.ContainsFunc(steps, func(step Step) bool { return step.Rank == Fault })
	for len(steps) > minSteps && steps[0].Rank == Detail && hasFault {
		steps = steps[1:]
	}
	for len(steps) > maxSteps {
		lowest := slices.Index(steps, slices.MinFunc(steps, func(a, b Step) int { return cmp.Compare(a.Rank, b.Rank) }))
		steps = slices.Delete(steps, lowest, lowest+1)
	}
	return steps
}

// Lines returns the steps that are told.
func (s Story) Lines() (lines []Line) {
	introduced := map[string]bool{}
	for _, step := range s.chosenSteps() {
		clause := s.Nouns.introduce(step.Clause, introduced)
		firstWord, _, _ := strings.Cut(step.Clause, " ")
		startsWithNoun := !strings.HasPrefix(clause, firstWord+" ")
		text := clause
		if !step.StartsWithName || startsWithNoun {
			text = english.Capitalized(clause)
		}
		label, phrase := s.timeOf(step)
		lines = append(lines, Line{At: step.At, When: label, Text: text + ".", Sentence: phrase + " " + clause + "."})
	}
	return lines
}

// Sentences returns the steps that are told, each as a sentence that begins with its time.
func (s Story) Sentences() (sentences []string) {
	for _, line := range s.Lines() {
		sentences = append(sentences, line.Sentence)
	}
	return sentences
}

func earlierFirst(a, b Step) int {
	byPosition := cmp.Compare(a.At.Position, b.At.Position)
	if a.At.Time == histories.UnknownTime || b.At.Time == histories.UnknownTime {
		return byPosition
	}
	return cmp.Or(cmp.Compare(a.At.Time, b.At.Time), byPosition)
}

// timeOf returns the time of a step as a label, "2.5 s to 3.9 s", and as the beginning of a sentence.
func (s Story) timeOf(step Step) (label, phrase string) {
	from := s.Format.Text(step.At)
	to := s.Format.Text(step.Until)
	isUntimedOperation := step.Timing == At && step.At.Time == histories.UnknownTime && step.At.SinceInvocation > 0
	switch {
	case step.Timing == By:
		return "by " + from, "By " + from
	case isUntimedOperation && s.Format.log == nil:
		// A proof names an operation by its first event, so the label has both.
		return fmt.Sprintf("events %d-%d", step.At.Position-step.At.SinceInvocation, step.At.Position), "At " + from
	case step.Timing == At || from == to:
		return from, "At " + from
	case step.Timing == Between:
		return from + " to " + to, "Between " + from + " and " + to
	}
	return from + " to " + to, "From " + from + " to " + to
}

// Nouns says what names stand for: "b2" is a "broker".
type Nouns map[string]string

// Introduce puts the noun before the first mention of each name in a text.
func (n Nouns) Introduce(text string) string { return n.introduce(text, map[string]bool{}) }

func (n Nouns) introduce(text string, introduced map[string]bool) string {
	all := strings.Split(text, " ")
	for i, word := range all {
		name := strings.TrimRight(word, ",:)")
		// A name without a digit may be an ordinary word, and one of only digits may be any number.
		isDistinct := strings.ContainsAny(name, digits) && strings.Trim(name, digits) != ""
		if n[name] != "" && isDistinct && !introduced[name] {
			all[i] = n[name] + " " + word
			introduced[name] = true
		}
	}
	return strings.Join(all, " ")
}

const digits = "0123456789"
