package html

import (
	"io"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/reports"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// twoDivergences returns a comparison in which both models have a picture.
func twoDivergences(t *testing.T) *reports.Comparison {
	c := &reports.Comparison{}
	for _, system := range []string{"push", "kraft"} {
		run := &reports.CompareRun{Verdict: verdicts.ClassDivergent, Episode: &skippedAmidReads(t, 10).Verdict.Incident.Episode}
		c.Troubles = append(c.Troubles, reports.CompareCell{
			Trouble: "lost-push", System: system, Place: systems.Simulator, Runs: 1, Verdicts: map[verdicts.Class]int{run.Verdict: 1}, Example: run,
		})
	}
	return c
}

func TestHostileTextStaysTextInAComparison(t *testing.T) {
	const hostile = "\"><script>\x1b[2J\u202e\n# heading"
	c := twoDivergences(t)
	c.Failed = []reports.CompareMissing{{System: hostile, Trouble: hostile, Error: hostile}}
	c.Rows = []reports.CompareRow{{Trouble: hostile, System: hostile}}
	c.Ruling = &reports.CompareRuling{Policy: hostile, Answers: []reports.CompareAnswer{{System: hostile, Broken: 1, Why: hostile}}}
	cell := &c.Troubles[0]
	cell.Trouble = hostile
	cell.System = hostile
	cell.Off = []string{hostile}
	run := cell.Example
	run.Command = hostile
	run.Dir = hostile
	run.Moment = &verdicts.TestedTrouble{Text: hostile}
	run.Episode.Text = hostile
	run.Episode.Copies.Lanes[0].Name = hostile
	for breakout, write := range map[string]func(io.Writer, *reports.Comparison) error{`"><script`: WriteComparison, "\n# heading": reports.CompareMarkdown} {
		var out strings.Builder
		if err := write(&out, c); err != nil {
			t.Fatal(err)
		}
		for _, raw := range []string{breakout, "<script", "\x1b", "\u202e"} {
			if strings.Contains(out.String(), raw) {
				t.Errorf("%q is in %.40q", raw, out.String())
			}
		}
	}
}

func TestStripsOfAnyWidthShowTheWrongAnswer(t *testing.T) {
	copies := skippedAmidReads(t, 10).Verdict.Incident.Copies
	for perStrip := 1; perStrip < 9; perStrip++ {
		drawn := string(drawComparedCopies(copies, float64(100+perStrip*narrowestColumn), perStrip, ""))
		if !strings.Contains(drawn, `stroke="`+markColors[divergence.Wrong]) || strings.Contains(drawn, " id=") {
			t.Errorf("with %d moments in a strip: %s", perStrip, drawn)
		}
	}
}
