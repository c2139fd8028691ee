package html

import (
	"fmt"
	"image"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/stalemate-io/stalemate/internal/text/inert"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
	"github.com/stalemate-io/stalemate/internal/text/shorten"
)

// svg builds a picture from shapes that carry their own colours, so that it looks the same in the page,
// in a README and in any viewer. Only its texts come from a history, and these are escaped.
type svg struct {
	strings.Builder
	width float64
	// taken has the places of the texts so far, which later labels avoid.
	taken []image.Rectangle
}

// The measures of all pictures, in pixels.
const (
	figureWidth  = 1000
	phoneWidth   = 360
	figureMargin = 12
)

// atBothWidths returns two SVG elements: the picture for a desk, and then the one for a phone. The style shows one of them.
func atBothWidths(draw func(*svg) string) string {
	return draw(&svg{width: figureWidth}) + draw(&svg{width: phoneWidth})
}

// forDesk returns the first picture of atBothWidths. The end tag cannot occur in a text, since texts are escaped.
func forDesk(both string) string { return strings.SplitAfter(both, "</svg>\n")[0] }

func (p *svg) isForPhone() bool { return p.width <= phoneWidth }

func (p *svg) right() float64 { return p.width - figureMargin }

// The colours of the page in daylight.
const (
	paperColor      = "#ffffff"
	inkColor        = "#1d2126"
	softColor       = "#5d646d"
	hairColor       = "#dcd9d1"
	faultColor      = "#e9ebee"
	deadColor       = "#454b53"
	writesColor     = "#f5f3ee"
	lagColor        = "#e0a100"
	lagTintColor    = "#fbeec6"
	lagTextColor    = "#7d5900"
	divergenceColor = "#b0186a"
	leaderColor     = "#2f6f9f"
	leaderTintColor = "#d7e6f2"
)

// calmColors alternate, so that one value can be told from the next.
var calmColors = [2]string{"#aab7c5", "#ccd6df"}

// textStyle is how a text is set.
type textStyle struct {
	size   float64
	color  string
	bold   bool
	anchor string // start, middle or end; "" is start
}

// estimatedWidth estimates how wide a text is, generously, since the viewer chooses the font.
func (s textStyle) estimatedWidth(text string) float64 {
	perRune := 0.6
	if s.bold {
		perRune = 0.68
	}
	return float64(utf8.RuneCountInString(text)) * s.size * perRune
}

// in returns the style in another colour.
func (s textStyle) in(color string) textStyle {
	s.color = color
	return s
}

func (s textStyle) lineHeight() float64 { return 1.25 * s.size }

// charactersPerWidth returns how many characters fit into a width.
func (s textStyle) charactersPerWidth(width float64) int {
	return max(1, int(width/s.estimatedWidth("x")))
}

// cutToWidth cuts a text that need not be told from another, such as a title.
func (s textStyle) cutToWidth(text string, width float64) string {
	return shorten.Text(text, s.charactersPerWidth(width))
}

// labelsFor shortens names to a width, and keeps the places where they differ.
func (s textStyle) labelsFor(names []string, width float64) *shorten.Labels {
	return shorten.Among(names, s.charactersPerWidth(width))
}

// wrap breaks a text into lines of a width. It breaks before a parenthesis if it can, and within a word if it must: at best after a hyphen.
func (s textStyle) wrap(text string, width float64) (lines []string) {
	text = secrets.Hide(text) // a part of a password could not be recognized later
	perLine := s.charactersPerWidth(width)
	for utf8.RuneCountInString(text) > perLine {
		runes := []rune(text)
		text = string(runes)
		head := string(runes[:perLine+1])
		end := strings.LastIndex(head, " (")
		if end <= 0 || strings.Contains(head[end:], ") ") {
			end = strings.LastIndex(head, " ")
		}
		if end <= 0 {
			end = strings.LastIndex(string(runes[:perLine]), "-") + 1
		}
		if end <= 0 {
			end = len(string(runes[:perLine]))
		}
		lines = append(lines, text[:end])
		text = strings.TrimPrefix(text[end:], " ")
	}
	if text != "" {
		lines = append(lines, text)
	}
	return lines
}

// boxAt returns the place that a text would take, if its baseline were at y.
func (s textStyle) boxAt(x, y float64, text string) image.Rectangle {
	width := s.estimatedWidth(text)
	x -= width * map[string]float64{"middle": 0.5, "end": 1}[s.anchor]
	return image.Rect(int(x), int(y-s.size), int(x+width), int(y+3))
}

// isFree reports whether a place is within the picture, and has no text yet.
func (p *svg) isFree(box image.Rectangle) bool {
	return box.Min.X >= 0 && box.Max.X <= int(p.width) && !slices.ContainsFunc(p.taken, box.Overlaps)
}

// drawTextIfFree writes a text that the picture can do without.
func (p *svg) drawTextIfFree(x, y float64, style textStyle, text string) {
	if p.isFree(style.boxAt(x, y, text)) {
		p.drawText(x, y, style, text)
	}
}

// drawLines writes lines below y, and returns where they end. They stand at x, or as far left of it as they need.
func (p *svg) drawLines(x, y float64, style textStyle, lines []string) float64 {
	for _, line := range lines {
		x -= max(0, float64(style.boxAt(x, y, line).Max.X)-p.right())
	}
	for _, line := range lines {
		y += style.lineHeight()
		p.drawText(x, y, style, line)
	}
	return y
}

// drawParagraph is drawLines for a text that may be wider than the picture.
func (p *svg) drawParagraph(x, y float64, style textStyle, text string) float64 {
	return p.drawLines(x, y, style, style.wrap(text, p.right()-figureMargin))
}

// legendEntry explains a symbol. drawSymbol gets the left end and the middle of a place that is 20 pixels wide.
type legendEntry struct {
	name       string
	drawSymbol func(x, y float64)
}

// drawLegend writes entries below y, in as many lines as they need, and returns where they end.
func (p *svg) drawLegend(y float64, entries []legendEntry) float64 {
	x := p.width
	for _, entry := range entries {
		width := 26 + smallStyle.estimatedWidth(entry.name)
		if x+width > p.right() {
			x = figureMargin
			y += 18
		}
		entry.drawSymbol(x, y-4)
		p.drawText(x+26, y, smallStyle, entry.name)
		x += width + 8
	}
	return y
}

func (p *svg) colorEntry(color, name string) legendEntry {
	return legendEntry{name, func(x, y float64) { p.drawRect(x, y-6, 20, 12, color) }}
}

func (p *svg) markEntry(mark readMark, name string) legendEntry {
	return legendEntry{name, func(x, y float64) { p.drawMark(mark, x+14, y) }}
}

// drawText writes a text whose baseline is at y.
func (p *svg) drawText(x, y float64, style textStyle, text string) {
	p.taken = append(p.taken, style.boxAt(x, y, text))
	fmt.Fprintf(p, `<text x="%.1f" y="%.1f" font-size="%g" fill="%s"`, x, y, style.size, style.color)
	if style.bold {
		p.WriteString(` font-weight="bold"`)
	}
	if style.anchor != "" {
		fmt.Fprintf(p, ` text-anchor="%s"`, style.anchor)
	}
	fmt.Fprintf(p, ">%s</text>\n", inert.XML(text))
}

func (p *svg) drawRect(x, y, width, height float64, color string) {
	fmt.Fprintf(p, `<rect x="%.1f" y="%.1f" width="%.1f" height="%.1f" fill="%s"/>`+"\n", x, y, max(width, 0), height, color)
}

func (p *svg) drawBox(x, y, width, height float64, fill, border string, borderWidth float64) {
	fmt.Fprintf(p, `<rect x="%.1f" y="%.1f" width="%.1f" height="%.1f" rx="4" fill="%s" stroke="%s" stroke-width="%g"/>`+"\n",
		x, y, width, height, fill, border, borderWidth)
}

// dashedLine draws a vertical line, which passes behind the texts so far.
func (p *svg) dashedLine(x, top, bottom float64, color string) {
	for y := top; y < bottom; y += 8 {
		if p.isFree(image.Rect(int(x)-1, int(y), int(x)+2, int(y)+5)) {
			p.drawRect(x-0.75, y, 1.5, 5, color)
		}
	}
}

// readMark is how a read is drawn.
type readMark int

const (
	freshMark readMark = iota
	failedMark
	staleMark
	contradictoryMark
	readMarks
)

func (p *svg) drawMark(m readMark, x, y float64) {
	switch m {
	case freshMark:
		fmt.Fprintf(p, `<circle cx="%.1f" cy="%.1f" r="2" fill="%s"/>`+"\n", x, y, softColor)
	case failedMark:
		fmt.Fprintf(p, `<path d="M%.1f %.1fl5 5m0 -5l-5 5" stroke="%s" stroke-opacity=".55"/>`+"\n", x-2.5, y-2.5, softColor)
	case staleMark:
		fmt.Fprintf(p, `<circle class="stale" cx="%.1f" cy="%.1f" r="4" fill="%s" stroke="%s" stroke-width=".8"/>`+"\n", x, y, lagColor, inkColor)
	case contradictoryMark:
		fmt.Fprintf(p, `<path class="contradictory" d="M%.1f %.1fl6 6l-6 6l-6 -6z" fill="%s" stroke="%s"/>`+"\n", x, y-6, divergenceColor, paperColor)
	}
}

// document returns the shapes as an SVG element on white paper.
func (p *svg) document(height float64, title string) string {
	return fmt.Sprintf(`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %[1]g %[2]g" width="%[1]g" height="%[2]g" role="img" font-family="Helvetica, Arial, sans-serif">
<title>%[3]s</title>
<rect width="%[1]g" height="%[2]g" fill="%[4]s"/>
%[5]s</svg>
`, p.width, height, inert.XML(title), paperColor, p.String())
}
