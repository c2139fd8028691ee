package html

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reports/internal/naming"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// maxListed is how many episodes, and how many faults, a page lists.
const maxListed = 50

func listedEpisodes(in Input) []verdicts.Episode {
	all := in.judged().Episodes()
	return all[:min(len(all), maxListed)]
}

// episodeMark says where an episode is in a picture. Times are microseconds.
type episodeMark struct {
	// Path and Key are indexes into the history's paths and keys, or -1. keyOf chooses the key.
	Path int `json:"path"`
	Key  int `json:"key"`
	// From and To are when its first and last read returned.
	From float64 `json:"from"`
	To   float64 `json:"to"`
	// ViewFrom and ViewTo also include the start of its fault, and a margin.
	ViewFrom float64 `json:"viewFrom"`
	ViewTo   float64 `json:"viewTo"`
}

func (c *clock) episodeMark(e verdicts.Episode) episodeMark {
	m := episodeMark{Path: slices.Index(c.h.Paths, e.Path), Key: c.keyOf(e), From: float64(e.FirstEvent) * perPosition, To: float64(e.LastEvent) * perPosition}
	began := m.From
	if c.timed && e.FromMS != nil && e.ToMS != nil {
		m.From = *e.FromMS * 1000
		m.To = *e.ToMS * 1000
		began = m.From
		if e.StalenessMS != nil {
			began = min(began, m.To-*e.StalenessMS*1000)
		}
		if faults := e.Faults(); len(faults) > 0 && faults[0].FromMS != nil {
			began = min(began, *faults[0].FromMS*1000)
		}
		if e.Successor != nil && e.Successor.FromMS != nil {
			began = min(began, *e.Successor.FromMS*1000)
		}
	}
	margin := max((m.To-began)/6, c.end/100)
	m.ViewFrom = max(0, began-margin)
	m.ViewTo = max(m.To, min(m.To+margin, c.end)) + 1
	return m
}

// keyOf returns the index of the key that shows an episode best, or -1.
func (c *clock) keyOf(e verdicts.Episode) int {
	if e.Proof != nil {
		for _, w := range slices.Backward(e.Proof.Witness) {
			if i, found := operationAt(c.h, int32(w.Index)); found && c.h.Operations[i].F == histories.Read {
				return int(c.h.Operations[i].Key)
			}
		}
	}
	return slices.IndexFunc(c.h.Keys, func(key histories.Value) bool { return e.Key != "" && c.h.KeyLabel(key) == e.Key })
}

func (p *picture) episodeMarks() []episodeMark {
	marks := []episodeMark{}
	for _, e := range listedEpisodes(p.in) {
		marks = append(marks, p.episodeMark(e))
	}
	return marks
}

// termBand is a leader's term in the form that the script draws. Between To and Resigned the node
// was deposed and had not noticed.
type termBand struct {
	Text string `json:"text"`
	// Key is the index of the key that was led, or -1 for the cluster.
	Key      int     `json:"key"`
	From     float64 `json:"from"`
	To       float64 `json:"to"`
	Resigned float64 `json:"resigned"`

	node string
}

// noticedAt returns when something was noticed.
func (c *clock) noticedAt(m histories.Moment) float64 {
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

func (p *picture) leaderChanges() []leaderChange {
	c := p.clock
	changes := []leaderChange{}
	for _, t := range c.h.Terms() {
		led := "the cluster"
		if !t.Key.IsNil() {
			led = naming.Key(p.in.Verdict, c.h.KeyLabel(t.Key))
		}
		if epoch, known := t.Epoch.Get(); known {
			led += fmt.Sprintf(", epoch %d", epoch)
		}
		changes = append(changes, leaderChange{c.noticedAt(t.Began), t.Node, "is seen to lead " + led})
		if t.Resigned != nil {
			changes = append(changes, leaderChange{c.noticedAt(*t.Resigned), t.Node, "is seen to lead no more: " + led})
		}
	}
	return changes
}

func (c *clock) termBands() []termBand {
	at := c.noticedAt
	bands := []termBand{}
	keys := map[histories.Value]int{}
	for i, key := range c.h.Keys {
		keys[key] = i
	}
	keys[histories.Nil] = -1
	last := map[int]int{} // the band of each key
	for _, t := range c.h.Terms() {
		key, used := keys[t.Key]
		if !used {
			continue
		}
		b := termBand{Text: t.Node, Key: key, From: at(t.Began), To: c.end, node: t.Node}
		if epoch, known := t.Epoch.Get(); known {
			b.Text += fmt.Sprintf(", epoch %d", epoch)
		}
		if r := t.Resigned; r != nil {
			b.To = at(*r)
			b.Resigned = at(histories.Moment{Latest: r.Earliest, Position: r.Position})
		}
		if n, led := last[key]; led {
			bands[n].To = min(bands[n].To, b.From)
		}
		last[key] = len(bands)
		bands = append(bands, b)
	}
	return bands
}
