package reports

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/stalemate-io/stalemate/internal/reports/internal/grid"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file tells why a comparison found a divergence, in the formats that have no pictures: the
// terminal and JUnit. Each story is about the example run of one cell in the table of troubles.

// CompareConclusion writes the status of a comparison's requirements, if it has any, and then the
// story of each divergence that it found. With o.Brief it writes only the notes on the requirements,
// and a line for each divergence.
func CompareConclusion(w io.Writer, c *Comparison, o TextOptions) error {
	p := newPrinter(o)
	if c.Ruling != nil && o.Brief {
		p.wrap("", 2, c.Ruling.Notes...)
	} else if c.Ruling != nil {
		p.title("", "Requirements:")
		p.compareRequirements(c)
	}
	heading := "\nAn example of each divergence:\n"
	for _, row := range grid.Of(c.Troubles).Rows {
		for _, entry := range row.Entries {
			story := divergenceStory(entry.Cell)
			if story == nil {
				continue
			}
			if o.Brief {
				p.WriteString(heading)
				heading = ""
				summary := cmp.Or(story.Episode.Divergence.Summary, "it diverged")
				p.wrap("  ", 4, fmt.Sprintf("%s, %s, seed %d: %s", row.Trouble, grid.Column(entry.System, len(entry.Off) > 0), story.Seed, summary))
				continue
			}
			p.WriteByte('\n')
			p.wrap("", 0, fmt.Sprintf("How %s diverged under %s:", story.Subject, row.Trouble))
			p.wrap("  ", 2, story.Text+prefixed(" ", story.Cause))
			p.WriteString("  To repeat it: " + clean(story.Command) + "\n")
		}
	}
	return p.flush(w)
}

// divergenceStory returns the story of a cell's example run, or nil if that run did not diverge
// or has no story. The cell may be nil.
func divergenceStory(cell *CompareCell) *grid.Story {
	if cell == nil || cell.Example == nil || cell.Example.Verdict != verdicts.ClassDivergent || cell.Example.Episode == nil {
		return nil
	}
	return new(grid.StoryOf(cell))
}

// divergenceStoryFor returns the story of the runs that a requirement was judged on. It returns
// nil unless these runs broke the requirement by diverging.
func (c *Comparison) divergenceStoryFor(a *CompareAnswer) *grid.Story {
	if a.About != verdicts.AboutDivergence || a.Broken == 0 {
		return nil
	}
	return c.divergenceStoryOf(a.Trouble, a.System, a.GuardOff)
}

// divergenceStoryOf returns the story of one cell in the table of troubles, or nil.
func (c *Comparison) divergenceStoryOf(trouble, system, guardOff string) *grid.Story {
	for i := range c.Troubles {
		cell := &c.Troubles[i]
		if cell.Trouble == trouble && cell.System == system && strings.Join(cell.Off, ",") == guardOff {
			return divergenceStory(cell)
		}
	}
	return nil
}

// explainUnmet says in a sentence why a requirement did not hold, starting with the
// seed of a run that shows it. It returns "" for a requirement that held.
func (c *Comparison) explainUnmet(a *CompareAnswer) string {
	story := c.divergenceStoryFor(a)
	if story == nil || !story.Episode.Divergence.IsTold() {
		return a.worst()
	}
	return fmt.Sprintf("seed %d: %s.", story.Seed, story.Episode.Divergence.Summary)
}

// storyParagraphs returns a story as paragraphs to append to the text of a JUnit case. It returns
// "" for nil.
func storyParagraphs(story *grid.Story) string {
	if story == nil {
		return ""
	}
	var text strings.Builder
	for _, paragraph := range withoutEmpty(story.Text, story.Cause, "To repeat it: "+story.Command) {
		text.WriteString("\n\n" + clean(paragraph))
	}
	return text.String()
}
