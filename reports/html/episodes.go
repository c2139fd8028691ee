package html

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/reports"
)

// episode is an episode with the part of the picture that shows it.
type episode struct {
	Text     string
	From, To int64 // microseconds
	Path     int   // index into the history's paths, or -1
	Number   int   // among the listed ones
}

// maxListed is how many episodes, and how many faults, a page lists.
const maxListed = 50

func listedEpisodes(v *checker.Verdict) []checker.Episode {
	all := reports.Episodes(v)
	return all[:min(len(all), maxListed)]
}

// episodeMark is an episode in the form that the script outlines.
type episodeMark struct {
	Node string `json:"node"`
	Path int    `json:"path"`
	// From and To are when its first and last read returned, and Faults when its possible causes began.
	From      float64       `json:"from"`
	To        float64       `json:"to"`
	Faults    []float64     `json:"faults"`
	Successor *leaderChange `json:"successor"`
}

func (c *clock) episodeMark(e checker.Episode) episodeMark {
	m := episodeMark{
		Node: e.Node, Path: slices.Index(c.h.Paths, e.Path), Faults: []float64{},
		From: float64(e.FirstEvent) * perPosition, To: float64(e.LastEvent) * perPosition,
	}
	if !c.timed || e.FromMS == nil || e.ToMS == nil {
		return m
	}
	m.From, m.To = *e.FromMS*1000, *e.ToMS*1000
	for _, f := range e.Faults() {
		if f.FromMS != nil {
			m.Faults = append(m.Faults, *f.FromMS*1000)
		}
	}
	if next := e.Successor; next != nil && next.FromMS != nil {
		m.Successor = &leaderChange{*next.FromMS * 1000, next.Node, "is seen to lead " + cmp.Or(e.Key, "the cluster")}
	}
	return m
}

func (p *picture) episodeMarks() []episodeMark {
	marks := []episodeMark{}
	for _, e := range listedEpisodes(p.in.Verdict) {
		marks = append(marks, p.episodeMark(e))
	}
	return marks
}

func newEpisodes(v *checker.Verdict, c *clock) (list []episode) {
	for n, e := range listedEpisodes(v) {
		m := c.episodeMark(e)
		from, to := slices.Min(append(m.Faults, m.From)), m.To
		margin := max((to-from)/5, c.end/100)
		list = append(list, episode{e.Text, int64(max(0, from-margin)), int64(to + margin), m.Path, n})
	}
	return list
}

// termBand is a leader's term in the form that the script draws. Between To and Resigned the node
// was deposed and had not noticed.
type termBand struct {
	Text     string  `json:"text"`
	From     float64 `json:"from"`
	To       float64 `json:"to"`
	Resigned float64 `json:"resigned"`
}

// at returns when something was noticed.
func (c *clock) at(m histories.Moment) float64 {
	if !c.timed {
		return float64(m.Position) * perPosition
	}
	return float64(m.Latest) / 1000
}

// leaderChange is a node that was seen to begin or cease to lead the cluster or a key.
type leaderChange struct {
	At   float64 `json:"at"`
	Node string  `json:"node"`
	Text string  `json:"text"`
}

func (c *clock) leaderChanges() []leaderChange {
	changes := []leaderChange{}
	for _, t := range histories.Terms(c.h.Faults) {
		led := "the cluster"
		if !t.Key.IsNil() {
			led = show(t.Key)
		}
		if epoch, known := t.Epoch.Get(); known {
			led += fmt.Sprintf(", epoch %d", epoch)
		}
		changes = append(changes, leaderChange{c.at(t.Began), t.Node, "is seen to lead " + led})
		if t.Resigned != nil {
			changes = append(changes, leaderChange{c.at(*t.Resigned), t.Node, "is seen to lead no more: " + led})
		}
	}
	return changes
}

func (c *clock) terms() []termBand {
	at := c.at
	bands := []termBand{}
	for _, t := range histories.Terms(c.h.Faults) {
		if !t.Key.IsNil() {
			continue
		}
		b := termBand{Text: t.Node, From: at(t.Began), To: c.end}
		if epoch, known := t.Epoch.Get(); known {
			b.Text += fmt.Sprintf(", epoch %d", epoch)
		}
		if r := t.Resigned; r != nil {
			b.To = at(*r)
			b.Resigned = at(histories.Moment{Latest: r.Earliest, Position: r.Position})
		}
		if n := len(bands); n > 0 {
			bands[n-1].To = min(bands[n-1].To, b.From)
		}
		bands = append(bands, b)
	}
	return bands
}
