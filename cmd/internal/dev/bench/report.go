//go:build unix

package main

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/median"
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/reports"
)

// The targets. A figure above its target is marked, and the rows that exceed one by the largest factor come first.
const (
	maxTimesPlain   = 5
	maxGrowth       = 13
	maxBytesPerLine = 500
)

// A result has the measurements of a row at the smaller size and, if that had the right answer, at the larger one.
type result struct {
	row
	sizes []measurement
}

func (r result) last() measurement { return r.sizes[len(r.sizes)-1] }

func (r result) isRight() bool {
	if r.fails {
		return r.last().exitCode == exitFail
	}
	return r.last().exitCode == exitPass
}

// isWrong reports whether the check gave the opposite answer, or refused its input.
func (r result) isWrong() bool {
	code := r.last().exitCode
	return !r.isRight() && code != exitUndecided && code != exitStopped
}

// problem says why a row has no right answer. It is empty if the row has one.
func (r result) problem() string {
	size := choose(len(r.sizes) == 1, " at the smaller size", "")
	switch {
	case r.isRight():
		return ""
	case r.isWrong():
		return "WRONG" + size
	case r.last().exitCode == exitStopped:
		return "stopped" + size
	}
	return "undecided" + size
}

// A report has the results of a run, and the results of plain registers from all parts of it.
type report struct {
	size           int
	results, plain []result
}

// ratios are the figures that have targets. growth and bytesPerLine are 0 if only one size was measured.
type ratios struct{ timesPlain, growth, bytesPerLine float64 }

func (p report) ratiosOf(r result) ratios {
	last := len(r.sizes) - 1
	figures := ratios{timesPlain: ratio(r.last().cpu, p.typicalPlain().sizes[last].cpu)}
	if last > 0 {
		small, large := r.sizes[0], r.sizes[1]
		figures.growth = ratio(large.cpu, small.cpu)
		figures.bytesPerLine = ratio(large.bytes-small.bytes, large.input.lines-small.input.lines)
	}
	return figures
}

func (p report) typicalPlain() result {
	return median.By(p.plain, func(a, b result) int { return cmp.Compare(a.last().cpu, b.last().cpu) })
}

// badness is the largest factor by which a row exceeds a target.
func (p report) badness(r result) float64 {
	if !r.isRight() {
		return math.Inf(1)
	}
	figures := p.ratiosOf(r)
	return max(figures.timesPlain/maxTimesPlain, figures.growth/maxGrowth, figures.bytesPerLine/maxBytesPerLine)
}

func (p report) String() string {
	worstFirst := slices.Clone(p.results)
	slices.SortStableFunc(worstFirst, func(a, b result) int { return cmp.Compare(p.badness(b), p.badness(a)) })
	table := reports.NewTable("workload / interface / answer", "input MB", "CPU s", "memory MB", "x plain", "growth", "bytes/line", "x other", "")
	onTarget := 0
	for _, r := range worstFirst {
		m, figures := r.last(), p.ratiosOf(r)
		table.Row(r.name(), formatMegabytes(m.input.bytes), fmt.Sprintf("%.2f", m.cpu.Seconds()), formatMegabytes(m.bytes),
			formatFigure("%.1f", figures.timesPlain, maxTimesPlain), formatFigure("%.1f", figures.growth, maxGrowth),
			formatFigure("%.0f", figures.bytesPerLine, maxBytesPerLine), formatOther(m), r.problem())
		if p.badness(r) <= 1 {
			onTarget++
		}
	}
	plain := p.typicalPlain().last()
	hashCPU := median.Of(xslices.ConvertAll(p.plain, func(r result) time.Duration { return r.last().input.hashCPU }))
	return table.String() + fmt.Sprintf(legend, onTarget, len(p.results), maxTimesPlain, formatSeconds(plain.cpu), p.size,
		ratio(plain.cpu, hashCPU), maxGrowth, maxBytesPerLine)
}

const legend = `
%d of %d rows have the right answer and meet all targets. A ! marks a figure above its target.
x plain     CPU time against plain registers in our format; the target is %d. They take %s for %d operations,
            which is %.1f times as long as computing the SHA-256 of their file.
growth      CPU time against a tenth of the size; the target is %d.
bytes/line  further memory for each further line of the larger input; the target is %d.
x other     CPU time against porcupine's CheckOperationsVerbose for an own model, and otherwise against -against.
            A ? says that the other program had another answer, or was stopped.
`

func (p report) errIfWrong() error {
	var wrong []error
	for _, r := range p.results {
		if r.isWrong() {
			wrong = append(wrong, fmt.Errorf("%s: exit code %d: %s", r.name(), r.last().exitCode, r.last().headline))
		}
	}
	return errors.Join(wrong...)
}

func ratio[N ~int64](n, base N) float64 { return float64(n) / float64(max(base, 1)) }

func formatFigure(format string, figure, target float64) string {
	return choose(figure > target, "!", "") + fmt.Sprintf(format, figure)
}

func formatOther(m measurement) string {
	if m.otherCPU == 0 {
		return ""
	}
	return fmt.Sprintf("%.2f", ratio(m.cpu, m.otherCPU)) + choose(m.otherDiffers, "?", "")
}

func formatSeconds(d time.Duration) string { return fmt.Sprintf("%.2f s", d.Seconds()) }

func formatMegabytes(bytes int64) string { return fmt.Sprint(bytes >> 20) }
