package verdicts

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file puts an episode into words, and decides nothing. Tell gives an episode its story. It keeps all steps in
// Episode.known, and stores the most important ones in Episode.Steps and Episode.Text. AddStep tells the story again with
// one more step. Summary, When and Age describe an episode in single clauses.

// Step is one line of an episode's story.
type Step struct {
	// When is the time as a label: "2.5 s", "2.5 s to 3.9 s", "by 2.5 s", or without times "event 12" or "events 11-12".
	When string `json:"when"`
	// AtMS is the first time in When. It is absent if the history has no times.
	AtMS  *float64 `json:"at_ms,omitempty"`
	Event int      `json:"event"` // The position of that time in the history.
	Text  string   `json:"text"`  // What happened, in one sentence.
}

// Story returns the steps of an episode, which may be nil. If an episode has only a text, as one from a
// server's log does, that text is the only step, and has no When.
func (e *Episode) Story() []Step {
	switch {
	case e == nil || e.Text == "":
		return nil
	case e.Steps == nil:
		return []Step{{AtMS: e.FromMS, Event: e.FirstEvent, Text: e.Text}}
	}
	return *e.Steps
}

// AddStep adds what a history cannot show, such as an event in a node's trace, to the story of an
// episode. The new step reads "subject predicate", as in "b2" and "missed epoch 5". Episode.Steps has room
// for five steps, so a less important one may be dropped. The step gets the position of a neighbouring step.
// AddStep does nothing if the episode was read from a stored verdict.
func (e *Episode) AddStep(at time.Duration, subject, predicate string) {
	if e.known == nil {
		return
	}
	instant := words.Instant{Time: int64(at), Position: positionNear(e.known, at)}
	story := *e.known
	story.Steps = slices.Clone(story.Steps)
	if e.Candidates != nil {
		// The story could only guess which of several faults was the cause. The new step explains more, so drop the guess.
		story.Steps = slices.DeleteFunc(story.Steps, func(step words.Step) bool { return step.Rank == words.Fault })
	}
	story.Steps = append(story.Steps, words.NewStep(words.Behaviour, instant, subject, predicate))
	e.Tell(story)
}

// positionNear returns a position in the history for a time that has no event of its own. That is the position of the
// last line of the story up to that time, or of the first line if all are later.
func positionNear(story *words.Story, at time.Duration) (position int32) {
	for i, line := range story.Lines() {
		if i == 0 || line.At.Time <= int64(at) {
			position = line.At.Position
		}
	}
	return position
}

// Tell sets the steps and the text of an episode, and the sentences of its Divergence if it has one.
func (e *Episode) Tell(story words.Story) {
	var steps []Step
	var sentences []string
	for _, line := range story.Lines() {
		sentences = append(sentences, line.Sentence)
		steps = append(steps, Step{When: line.When, AtMS: words.KnownMS(line.At.Time), Event: int(line.At.Position), Text: line.Text})
	}
	e.known = &story
	e.Steps = &steps
	e.Text = strings.Join(sentences, " ")
	if e.Divergence != nil {
		e.Divergence = e.divergenceWithSentences(story)
	}
}

// divergenceWithSentences returns a copy of e.Divergence that repeats the steps of story as sentences, for programs that
// read those and not Episode.Steps. The faults and takeovers go into its field Before, and the other steps into Sentences.
func (e *Episode) divergenceWithSentences(story words.Story) *divergence.Story {
	told := *e.Divergence
	isContext := func(step words.Step) bool { return step.Rank == words.Fault || step.Rank == words.Takeover }
	context := story
	context.Steps = slices.DeleteFunc(slices.Clone(story.Steps), func(step words.Step) bool { return !isContext(step) })
	story.Steps = slices.DeleteFunc(slices.Clone(story.Steps), isContext)
	told.Before = strings.Join(context.Sentences(), " ")
	if told.IsTold() { // a story of the kind "other" has no sentences
		told.Sentences = story.Sentences()
	}
	if e.ContradictoryReads > 0 {
		told.After = "The episode has " + english.Count(e.ContradictoryReads, "contradictory read") + "."
	}
	return &told
}

// KnownStory returns every step that is known of an episode, including those that Steps has no room for. It must not be
// called for an episode of a stored verdict.
func (e *Episode) KnownStory() words.Story { return *e.known }

// FitsNoOrder describes a node whose contradictory reads have no more specific explanation.
const FitsNoOrder = "gave answers that no single order explains"

// Subject names what an episode is about in a sentence: its node, or the client's cache that this node fed.
func (e *Episode) Subject() string {
	if e.ClientCache {
		return words.ClientCache(e.Node)
	}
	return words.Node(e.Node)
}

// Summary says in one clause what the node did, such as "the deposed leader b2 served stale reads
// of t-4".
func (e *Episode) Summary() string {
	if e.Takeover != nil {
		return e.Takeover.Summary()
	}
	node := e.Subject()
	key := cmp.Or(e.KeyName, e.Key)
	switch e.Kind {
	case EpisodeDeposedLeader:
		reads := "stale reads"
		if e.StaleReads == 0 {
			reads = "contradictory reads"
		}
		served := " served " + reads + words.Prefixed(" of ", key)
		if e.ClientCache {
			return words.ClientCache("the deposed leader "+words.Node(e.Node)) + served
		}
		return "the deposed leader " + node + served
	case EpisodeRolledBack:
		return node + " showed writes" + words.Prefixed(" to ", key) + " that appear to have been rolled back"
	case EpisodeContradiction:
		if e.Divergence != nil {
			return e.Divergence.Summary
		}
		return node + " " + FitsNoOrder
	case EpisodeFormerLeader:
		return node + " named former leaders"
	}
	if e.Open != nil && e.ClientCache {
		return node + " served stale reads, and " + words.Node(e.Node) + " may have been a deposed leader"
	}
	if e.Open != nil {
		return node + " served stale reads, and may have been a deposed leader"
	}
	return node + " served stale reads"
}

// When returns "from 8.0 s to 10.0 s", or "at 8.0 s". It uses lines or event numbers if the history has no times.
func (e *Episode) When() string {
	format := cmp.Or(e.known, &words.Story{}).Format
	at := func(ms *float64, position int) string {
		if ms == nil {
			return format.Text(words.Instant{Time: histories.UnknownTime, Position: int32(position)})
		}
		return words.Moment(int64(math.Round(*ms*1e6)), 0)
	}
	from, to := at(e.FromMS, e.FirstEvent), at(e.ToMS, e.LastEvent)
	if from == to {
		return "at " + from
	}
	return "from " + from + " to " + to
}

// Age returns a clause about the staleness of the reads, such as ", up to 1200 ms old". It is empty
// if the staleness is zero or unknown. If e.LowerBounds is set, the true staleness may be greater.
func (e *Episode) Age() string {
	if e.StalenessMS == nil || *e.StalenessMS == 0 {
		return ""
	}
	age := formatAsInTables(*e.StalenessMS) + " ms"
	switch {
	case e.LowerBounds && e.StaleReads == 1:
		return ", at least " + age + " old"
	case e.LowerBounds:
		return ", the oldest at least " + age + " old"
	case e.StaleReads == 1:
		return ", " + age + " old"
	}
	return ", up to " + age + " old"
}

// formatAsInTables formats milliseconds with the precision that the tables of reports use, so that a reader finds the
// same figure there.
func formatAsInTables(ms float64) string {
	switch {
	case ms == math.Trunc(ms) || ms >= 100:
		return fmt.Sprintf("%.0f", ms)
	case ms < 1:
		return fmt.Sprintf("%.2f", ms)
	}
	return fmt.Sprintf("%.1f", ms)
}
