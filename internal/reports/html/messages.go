package html

import (
	"cmp"
	"errors"
	"fmt"
	"html/template"
	"io/fs"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/messagelog"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/text/inert"
	"github.com/stalemate-io/stalemate/internal/text/timetext"
)

// messagesView is the section about what the nodes sent each other.
type messagesView struct {
	Title  string
	Figure template.HTML
	Rows   []messageRow
	// Received has the last messages that a node read before its wrong answer or its crash.
	ReceivedTitle string
	Received      []messageRow
	// Notes say what is left out.
	Notes []string
}

// messageRow is a series, told by its first message. Without a Number, it is another event, such as a fault.
type messageRow struct {
	outlineRow
	Number           int
	Journey, Repeats string
	// Listed has a line for each message, as far as there is room.
	Listed []string
}

const (
	maxMessageSeries  = 100
	maxListedMessages = 1200
	// messagesBeforeEnd is for how many microseconds messages are shown if there is no incident.
	messagesBeforeEnd = 3e6
)

func inMicroseconds(d time.Duration) float64 { return float64(d.Microseconds()) }

// newMessagesView returns nil if the run has recorded no messages. The page must have its incident and its outline.
func newMessagesView(page *pageView, p *picture) *messagesView {
	if p.in.Files == nil || !p.timed {
		return nil
	}
	all, err := messagelog.Read(p.in.Files, "")
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	v := &messagesView{Title: "Messages"}
	if err != nil {
		v.Notes = append(v.Notes, fmt.Sprintf("Some messages are missing: %v.", err))
	} else if len(all) == 0 {
		v.Notes = append(v.Notes, "The nodes sent each other no messages.")
	}
	if len(all) == 0 {
		return v
	}
	f := &messagesFigure{incidentFigure: incidentFigure{clock: p.clock, line: p.line}}
	v.Title = f.chooseView(page, p.in.Info, all)
	if wrong := firstWrongStep(page, p.in.Info); wrong.Node != "" {
		v.ReceivedTitle = inert.Text(fmt.Sprintf("What %s last received before its %s", wrong.Node, wrong.Label))
		v.Received = p.lastReceived(all, wrong)
	}
	inView := f.messagesInView(all)
	series := f.seriesOf(inView)
	if more := len(series) - maxMessageSeries; more > 0 {
		series = nearestSeries(series, f.From)
		v.Notes = append(v.Notes, fmt.Sprintf("Left out: %d series, the farthest from %s.", more, p.text(f.From)))
	}
	v.Figure = template.HTML(atBothWidths(func(p *svg) string { return f.draw(p, series, v.Title) })) // it escapes its texts
	for _, e := range f.otherEvents(page.Outline) {
		v.Rows = append(v.Rows, messageRow{outlineRow: e})
	}
	for i, s := range series {
		v.Rows = append(v.Rows, p.seriesRow(s, i+1, maxListedMessages/len(series)))
	}
	slices.SortStableFunc(v.Rows, func(a, b messageRow) int { return cmp.Compare(a.At, b.At) })
	v.Notes = append(v.Notes, fmt.Sprintf(`This is the time from %s to %s, with %d of the run's %d messages. "stalemate logs --messages" prints all.`,
		p.text(f.ViewFrom), p.text(f.ViewTo), len(inView), len(all)))
	return v
}

// firstWrongStep returns the first wrong read of the outline, or else a crash. Without either, its Node is "".
func firstWrongStep(page *pageView, info *runs.Info) outlineRow {
	for _, row := range page.Outline {
		if row.Class == "stale" || row.Class == "broken" {
			return row
		}
	}
	if info != nil && len(info.Crashes) > 0 {
		return outlineRow{At: math.Inf(1), Node: info.Crashes[0].Node, Label: "crash"}
	}
	return outlineRow{}
}

// lastReceived goes by the time of delivery, so an old message that a heal has let through is among the last.
func (c *clock) lastReceived(all []messagelog.Message, before outlineRow) (rows []messageRow) {
	const maxReceived = 8
	var received []*messagelog.Message
	for i := range all {
		if m := &all[i]; m.To == before.Node && m.Fate == messagelog.Delivered && inMicroseconds(m.Ended) <= before.At {
			received = append(received, m)
		}
	}
	slices.SortStableFunc(received, func(a, b *messagelog.Message) int { return cmp.Compare(a.Ended, b.Ended) })
	for _, m := range received[max(0, len(received)-maxReceived):] {
		row := c.seriesRow(messageSeries{m}, 0, 0)
		row.Journey = "sent at " + row.Time + ", " + row.Journey
		row.Time = c.text(inMicroseconds(m.Ended))
		rows = append(rows, row)
	}
	return rows
}

// chooseView sets the time that is shown, and From to the moment that matters most. It returns a title.
func (f *messagesFigure) chooseView(page *pageView, info *runs.Info, all []messagelog.Message) string {
	const margin = messagesBeforeEnd / 10
	if page.Incident != nil && !page.Incident.IsOnlyStory() {
		f.incident = page.Incident
		f.episodeMark = f.clock.episodeMark(page.Incident.Episode)
		return "Messages around the incident"
	}
	failed := info != nil && info.Outcome == runs.Broken
	if len(page.Anomalies) > 0 && !failed {
		a := page.Anomalies[0]
		f.episodeMark = episodeMark{From: a.from, ViewFrom: min(a.from-margin, a.to-messagesBeforeEnd), ViewTo: a.to + margin}
		return "Messages around the first anomaly"
	}
	last := all[len(all)-1].Sent
	for i := range all {
		if all[i].Fate == messagelog.Delivered {
			last = max(last, all[i].Ended)
		}
	}
	f.showsEnd = true
	f.From = inMicroseconds(last)
	f.ViewFrom = max(f.From-messagesBeforeEnd, inMicroseconds(all[0].Sent)-margin)
	f.ViewTo = f.From + margin
	return "The last messages of the run"
}

func (f *messagesFigure) isInView(us float64) bool { return f.ViewFrom <= us && us <= f.ViewTo }

// messagesInView returns the messages that were sent or delivered in the time shown.
func (f *messagesFigure) messagesInView(all []messagelog.Message) (inView []*messagelog.Message) {
	for i := range all {
		m := &all[i]
		if f.isInView(inMicroseconds(m.Sent)) || (m.Fate == messagelog.Delivered && f.isInView(inMicroseconds(m.Ended))) {
			inView = append(inView, m)
		}
	}
	return inView
}

// seriesOf groups similar messages into series. The last few messages of a run stay separate,
// because one of them may have ended the run.
func (f *messagesFigure) seriesOf(messages []*messagelog.Message) []messageSeries {
	const lastUnfolded = 6
	folded := len(messages)
	if f.showsEnd {
		folded = max(0, folded-lastUnfolded)
	}
	series := foldMessages(messages[:folded], time.Duration(f.ViewTo-f.ViewFrom)*time.Microsecond/4)
	for _, m := range messages[folded:] {
		series = append(series, messageSeries{m})
	}
	return series
}

// nearestSeries returns as many as a page shows, in their order.
func nearestSeries(all []messageSeries, us float64) []messageSeries {
	distance := func(s messageSeries) float64 {
		return max(0, inMicroseconds(s[0].Sent)-us, us-inMicroseconds(max(s.last().Sent, s.last().Ended)))
	}
	slices.SortStableFunc(all, func(a, b messageSeries) int { return cmp.Compare(distance(a), distance(b)) })
	all = all[:maxMessageSeries]
	slices.SortStableFunc(all, func(a, b messageSeries) int { return cmp.Compare(a[0].Sent, b[0].Sent) })
	return all
}

// otherEvents returns the faults in view, and the takeover and the wrong reads of an outline.
func (f *messagesFigure) otherEvents(outline []outlineRow) (rows []outlineRow) {
	for _, fault := range f.line.Faults {
		from, to := f.window(&fault)
		if to < f.ViewFrom || from > f.ViewTo || len(rows) >= maxListed {
			continue
		}
		name := fault.Name + " " + strings.Join(fault.Targets, ", ")
		rows = append(rows, outlineRow{At: from, Time: f.clock.text(from), Text: "fault begins: " + name, Class: "fault"})
		if fault.To != histories.OpenTime && to > from && f.isInView(to) {
			rows = append(rows, outlineRow{At: to, Time: f.clock.text(to), Text: "fault ends: " + name, Class: "fault"})
		}
	}
	for _, row := range outline {
		if row.Class == "leader" || row.Class == "stale" || row.Class == "broken" {
			rows = append(rows, row)
		}
	}
	return rows
}

// seriesRow returns the row of a series. If that has too many messages, it lists the first and the last ones.
func (c *clock) seriesRow(s messageSeries, number, maxMessages int) messageRow {
	first := s[0]
	at := inMicroseconds(first.Sent)
	row := messageRow{Number: number, Journey: first.Journey(), outlineRow: outlineRow{
		At: at, Time: c.text(at), Node: inert.Text(first.From + " → " + first.To), Text: inert.Text(first.Content()), Class: lookOf(first).class,
	}}
	if len(s) > 1 {
		row.Repeats = fmt.Sprintf("×%d until %s", len(s), c.text(inMicroseconds(s.last().Sent)))
	}
	half := maxMessages / 2
	for i, m := range s {
		if i < half || i >= len(s)-half {
			row.Listed = append(row.Listed, describeMessage(m))
		} else if i == half {
			row.Listed = append(row.Listed, fmt.Sprintf("… %d left out …", len(s)-2*half))
		}
	}
	return row
}

func describeMessage(m *messagelog.Message) string {
	return inert.Text(fmt.Sprintf("%s  %s → %s %s (%s): %s", timetext.Seconds(m.Sent, 6), m.From, m.To, m.Service(), m.Journey(), m.Content()))
}
