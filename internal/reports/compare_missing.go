package reports

import (
	"fmt"
	"io"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/reports/internal/grid"
	"github.com/stalemate-io/stalemate/internal/text/junit"
)

// CompareMissing is what a comparison has no result for, and why.
type CompareMissing struct {
	System string `json:"system"`
	// Seed is the seed of the run that failed. It is nil for a system that was skipped.
	Seed  *uint64 `json:"seed,omitempty"`
	Error string  `json:"error"`
	// Trouble is set if only that is missing, and WithoutGuard if it had switched off a guard.
	Trouble      string `json:"trouble,omitempty"`
	WithoutGuard bool   `json:"without_guard,omitempty"`
}

func (m CompareMissing) name() string {
	name := grid.Column(m.System, m.WithoutGuard) + prefixed(" under ", m.Trouble)
	if m.Seed == nil {
		return name
	}
	return fmt.Sprintf("%s, seed %d", name, *m.Seed)
}

// describeMissing returns a sentence for each run that failed and each system that was skipped,
// and the notes.
func (c *Comparison) describeMissing() (lines []string) {
	lines = xslices.ConvertAll(c.Failed, func(m CompareMissing) string { return "ERROR " + m.name() + ": " + m.Error })
	for _, m := range c.Skipped {
		lines = append(lines, "skipped "+m.name()+": "+m.Error)
	}
	return append(lines, c.Notes...)
}

// missingCases returns the same as test cases.
func (c *Comparison) missingCases() (cases []junit.Case) {
	const suite = "without a result"
	for _, m := range c.Failed {
		cases = append(cases, junit.Case{Class: suite, Name: clean(m.name()), Error: &junit.Result{Type: "failed", Message: clean(m.Error)}})
	}
	for _, m := range c.Skipped {
		cases = append(cases, junit.Case{Class: suite, Name: clean(m.name()), Skipped: &junit.Result{Message: clean(m.Error)}})
	}
	return cases
}

// CompareErrors writes which runs of a comparison failed, which systems were skipped, and the notes.
func CompareErrors(w io.Writer, c *Comparison, o TextOptions) error {
	p := newPrinter(o)
	for _, line := range c.describeMissing() {
		p.WriteByte('\n')
		p.wrap("", 2, line)
	}
	return p.flush(w)
}
