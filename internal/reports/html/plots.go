package html

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// slots is the number of parts of a time axis.
const slots = 150

func (d *picture) slot(us float64) int {
	return min(max(int(us/d.end*slots), 0), slots-1)
}

// staleness draws the lag over time of each path that had more than a few stale reads whose staleness is known.
func (d *picture) staleness() (all []*plot) {
	for _, p := range pathsOf(d.in) {
		stale := 0
		worst := make([]float64, slots)
		for i := range d.line.Seen {
			s, op := &d.line.Seen[i], &d.in.History.Operations[i]
			if s.Missed == checker.NoPlace || s.Lag < 0 || p.Name != "" && d.in.History.Paths[op.Path] != historyPath(p.Name) {
				continue
			}
			call, _, _ := d.span(op)
			stale++
			worst[d.slot(call)] = max(worst[d.slot(call)], float64(s.Lag)/1e6)
		}
		if stale >= minStalePlotted {
			all = append(all, d.lagOverTime("Lag of "+cmp.Or(p.Name, "all reads"), worst))
		}
	}
	return all
}

func (d *picture) lagOverTime(title string, worst []float64) *plot {
	p := d.newPlot(title, "ms behind")
	top := slices.Max(worst)
	y := p.linear(max(top, 0.001) * 1.05)
	p.bars("worst stale read", "lag", worst, y)
	p.Summary = fmt.Sprintf("the worst stale read in each part of the run; the worst of all has %s ms", number(round(top)))
	return p
}

// latency draws how long operations took.
func (d *picture) latency() *plot {
	p := d.newPlot("Latency", "ms (logarithmic)")
	var reads, others [slots][]float64
	name := "writes"
	low, high := math.Inf(1), 0.0
	for i := range d.in.History.Operations {
		op := &d.in.History.Operations[i]
		call, ret, over := d.span(op)
		// An operation that took no time was not a client's: the system did it, or it was merged in afterwards.
		if !d.timed || !over || ret <= call || op.Outcome != histories.Happened {
			continue
		}
		ms := (ret - call) / 1000
		low, high = min(low, ms), max(high, ms)
		if op.F == histories.Txn { // may read, write or both
			name = "operations"
		}
		if n := d.slot(call); op.F == histories.Read {
			reads[n] = append(reads[n], ms)
		} else {
			others[n] = append(others[n], ms)
		}
	}
	if high == 0 {
		return nil
	}
	y := p.logarithmic(low, high)
	for _, s := range []struct {
		name, class string
		of          *[slots][]float64
		q           float64
	}{
		{"reads, slowest", "line faint", &reads, 1}, {"reads, median", "line", &reads, 0.5},
		{name + ", slowest", "line second faint", &others, 1}, {name + ", median", "line second", &others, 0.5},
	} {
		values := make([]float64, slots)
		for n := range values {
			values[n] = quantile(s.of[n], s.q)
		}
		if slices.ContainsFunc(values, func(v float64) bool { return !math.IsNaN(v) }) {
			p.line(s.name, s.class, values, y)
		}
	}
	p.Summary = fmt.Sprintf("between %s and %s ms", number(round(low)), number(round(high)))
	return p
}

// rate draws how many operations per second ended, and how.
func (d *picture) rate() *plot {
	if !d.timed {
		return nil
	}
	p := d.newPlot("Rate", "operations per second")
	per := d.end / slots / 1e6
	var done, failed, unknown [slots]float64
	top := 0.0
	for i := range d.in.History.Operations {
		op := &d.in.History.Operations[i]
		call, ret, over := d.span(op)
		n := d.slot(call)
		switch {
		case over && ret == call: // not a client's
		case op.Outcome == histories.Happened:
			done[n] += 1 / per
		case op.Outcome == histories.Failed:
			failed[n] += 1 / per
		default:
			unknown[n] += 1 / per
		}
		top = max(top, done[n], failed[n], unknown[n])
	}
	if top == 0 {
		return nil
	}
	y := p.linear(top * 1.05)
	p.line("done", "line", done[:], y)
	p.line("failed", "line second", failed[:], y)
	p.line("unknown", "line third", unknown[:], y)
	p.Summary = fmt.Sprintf("up to %s operations per second", number(math.Round(top)))
	return p
}

// round rounds to about three digits.
func round(x float64) float64 {
	if x >= 100 {
		return math.Round(x)
	}
	return math.Round(x*100) / 100
}
