package html

import (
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
}

// maxListed is how many episodes, and how many faults, a page lists.
const maxListed = 50

func newEpisodes(v *checker.Verdict, c *clock) (list []episode) {
	all := reports.Episodes(v)
	for _, e := range all[:min(len(all), maxListed)] {
		from, to := float64(e.FirstEvent)*perPosition, float64(e.LastEvent)*perPosition
		if c.timed && e.FromMS != nil && e.ToMS != nil {
			from, to = *e.FromMS*1000, *e.ToMS*1000
			if e.Fault != nil && e.Fault.FromMS != nil {
				from = min(from, *e.Fault.FromMS*1000)
			}
		}
		margin := max((to-from)/5, c.end/100)
		list = append(list, episode{e.Text, int64(max(0, from-margin)), int64(to + margin), slices.Index(c.h.Paths, e.Path)})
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

func (c *clock) terms() []termBand {
	at := func(m histories.Moment) float64 {
		if !c.timed {
			return float64(m.Position) * perPosition
		}
		return float64(m.Latest) / 1000
	}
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
