package grid

import (
	"strings"

	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/troubles"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// Story tells the example of a cell.
type Story struct {
	Run
	// Subject is the system with its guards, and Word the verdict.
	Subject, Word string
	// Text says what happened. Cause and MomentText are a sentence each, or empty.
	Text, Cause, MomentText string
	// DeposedText says what a deposed leader answered on another read path, or is empty.
	DeposedText string
	// Copies is nil if there is nothing to draw.
	Copies *divergence.Copies
}

// StoryOf tells the example of a cell that has one.
func StoryOf(c *Cell) Story {
	s := Story{Run: *c.Example, Subject: Subject(c.System, strings.Join(c.Off, ","))}
	s.Verdict = ShownClass(c.Example.Verdict)
	s.Word = ClassWord(s.Verdict)
	if c.System == push && len(c.Off) == 0 {
		s.Subject = "push with all guards"
	}
	if c.Example.Verdict == verdicts.ClassLinearizable {
		s.Text = "No broker happened to give a stale answer in this run, although their caches can lag."
	}
	if e := s.Episode; e != nil {
		s.Text = e.Text
		s.Copies = e.Copies
		if e.Proof != nil && e.Proof.Cause != "" {
			s.Cause = withFullStop("Cause: " + e.Proof.Cause)
		}
	}
	if e := s.DeposedLeader; e != nil {
		s.DeposedText = "A deposed leader also served stale reads, on a path that the table leaves out. " + e.Text
	}
	switch m := s.Moment; {
	case m == nil:
	case m.MomentCame && s.Episode != nil:
		// A run triggers its trouble many times. The text is about the first time, and would
		// name another partition than the story.
	case m.MomentCame:
		s.MomentText = withFullStop("The trouble was triggered: " + m.Text)
	default:
		s.MomentText = withFullStop("The trouble was not triggered: " + m.Text)
	}
	return s
}

func withFullStop(clause string) string { return strings.TrimSuffix(clause, ".") + "." }

// Sentences says what the row's trouble does to each design.
func (r Row) Sentences() []string {
	if t, ok := troubles.Named(r.Trouble); ok {
		return []string{t.WithZooKeeper, t.WithKRaft}
	}
	return []string{"Faults of all kinds hit at random, and aim at no moment."}
}

// Stories returns the stories that a report shows side by side. If a system ran both with and
// without a guard, it returns the story without the guard.
func (r Row) Stories() []Story { return r.selectStories(false) }

// FurtherStories returns the stories that Stories leaves out.
func (r Row) FurtherStories() []Story { return r.selectStories(true) }

func (r Row) selectStories(further bool) (all []Story) {
	for _, e := range r.Entries {
		if e.Cell != nil && e.Example != nil && r.hasUnguardedTwin(e.Cell) == further {
			all = append(all, StoryOf(e.Cell))
		}
	}
	return all
}

func (r Row) hasUnguardedTwin(c *Cell) bool {
	for _, e := range r.Entries {
		if e.Cell != nil && e.System == c.System && len(e.Off) > len(c.Off) && e.Example != nil {
			return true
		}
	}
	return false
}
