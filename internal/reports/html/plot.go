package html

import (
	"fmt"
	"math"
	"slices"
	"strings"
)

// plot is an SVG drawing of numbers: bars or lines over time or over another axis,
// with the faults in the background.
type plot struct {
	Title, XLabel, YLabel    string
	Width, Height            float64
	Left, Right, Top, Bottom float64 // of the area
	XTicks, YTicks           []tick
	Bands                    []band // faults, over the whole height of the area
	Series                   []series
	// Summary describes the plot in words, for people who cannot see it.
	Summary string
}

// band is a fault in the background of a plot, with its text for a tooltip.
type band struct {
	X, W float64
	Text string
}

// series is one line or area; Class is its CSS class.
type series struct{ Name, Class, Path string }

// newPlot returns a plot over the time of the run, with the faults in its background.
func (d *picture) newPlot(title, yLabel string) *plot {
	p := &plot{Title: title, XLabel: "time, s", YLabel: yLabel, Width: 920, Height: 206, Left: 58, Right: 894, Top: 22, Bottom: 164}
	if !d.timed {
		p.XLabel = "event"
	}
	x := func(us float64) float64 { return p.Left + us/d.end*(p.Right-p.Left) }
	for _, s := range steps(d.end/d.unit(), 10) {
		p.XTicks = append(p.XTicks, tick{x(s * d.unit()), number(s)})
	}
	for _, f := range d.line.Faults {
		from, to := d.window(&f)
		p.Bands = append(p.Bands, band{x(from), max(x(to)-x(from), 1.5), f.Text})
	}
	return p
}

// linear sets the vertical axis from 0 to top.
func (p *plot) linear(top float64) func(v float64) float64 {
	y := func(v float64) float64 { return p.Bottom - v/top*(p.Bottom-p.Top) }
	for _, s := range steps(top, 4) {
		p.YTicks = append(p.YTicks, tick{y(s), number(s)})
	}
	return y
}

// logarithmic sets the vertical axis to the powers of ten from the one at or below low to the one at or above high.
func (p *plot) logarithmic(low, high float64) func(v float64) float64 {
	from := math.Floor(math.Log10(low))
	to := max(math.Ceil(math.Log10(high)), from+1)
	y := func(v float64) float64 { return p.Bottom - (max(math.Log10(v), from)-from)/(to-from)*(p.Bottom-p.Top) }
	for e := from; e <= to; e++ {
		v := math.Pow(10, e)
		p.YTicks = append(p.YTicks, tick{y(v), number(v)})
	}
	return y
}

// bars draws values as columns from the bottom, which divide the axis into equal
// parts.
func (p *plot) bars(name, class string, values []float64, y func(float64) float64) {
	w := (p.Right - p.Left) / float64(len(values))
	var b strings.Builder
	for n, v := range values {
		if v > 0 {
			fmt.Fprintf(&b, "M%.1f %.1fV%.1fh%.2fV%.1fz", p.Left+float64(n)*w, p.Bottom, y(v), max(w-0.4, 0.6), p.Bottom)
		}
	}
	p.Series = append(p.Series, series{name, class, b.String()})
}

// line draws values that divide the axis into equal parts; NaN leaves a gap.
func (p *plot) line(name, class string, values []float64, y func(float64) float64) {
	w := (p.Right - p.Left) / float64(len(values))
	var b strings.Builder
	command := "M"
	for n, v := range values {
		if math.IsNaN(v) {
			command = "M"
			continue
		}
		fmt.Fprintf(&b, "%s%.1f %.1f", command, p.Left+(float64(n)+0.5)*w, y(v))
		command = "L"
	}
	p.Series = append(p.Series, series{name, class, b.String()})
}

// quantile returns a quantile by nearest rank; values are sorted in place.
func quantile(values []float64, q float64) float64 {
	if len(values) == 0 {
		return math.NaN()
	}
	slices.Sort(values)
	return values[min(max(int(math.Ceil(q*float64(len(values))))-1, 0), len(values)-1)]
}
