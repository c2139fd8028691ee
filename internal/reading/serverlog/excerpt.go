package serverlog

import (
	"math"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// An Entry is a line together with the lines that continue it, such as a stack trace.
type Entry struct {
	Line
	More []string
	Rare bool
	// Folded is set for a RepeatedProbe.
	Folded bool
}

// Excerpt is as much of a log as fits into some room.
type Excerpt struct {
	Entries []Entry
	// Lines counts all lines. LeftOut counts the lines that did not fit, by the second in which they
	// arrived.
	Lines   int
	LeftOut map[int]int
	// Quotes has the quotes for each focus of the request.
	Quotes [][]verdicts.Quote
}

// Request says what an Excerpt should have.
type Request struct {
	// Bytes is the room.
	Bytes int
	// Moments are the times around which lines matter most.
	Moments []time.Duration
	Focuses []Focus
}

// overhead is the room that a line takes besides its text.
const overhead = 24

// Excerpt returns the whole log if it fits. Otherwise it leaves out first what is folded, then what is far
// from the moments, and what a node repeats within a second. A flood of one line hides no other.
func (g Log) Excerpt(r Request) (*Excerpt, error) {
	c, err := g.countShapes()
	if err != nil {
		return nil, err
	}
	x := &Excerpt{LeftOut: map[int]int{}}
	if x.Quotes, err = g.selectQuotes(c, r.Focuses); err != nil {
		return nil, err
	}
	moments := slices.Sorted(slices.Values(r.Moments))
	folded, err := g.computeFolds()
	if err != nil {
		return nil, err
	}
	var sizes [ranks]int
	if err := g.forEachRanked(folded, moments, func(l Line, _ Fold, rank int) { sizes[rank] += len(l.Text) + overhead }); err != nil {
		return nil, err
	}
	last, room := lastRankWithRoom(sizes, r.Bytes)
	open := map[string]int{} // the entry that each node's next line may continue
	err = g.forEachRanked(folded, moments, func(l Line, fold Fold, rank int) {
		x.Lines++
		if rank == last {
			room -= len(l.Text) + overhead
		}
		i, isOpen := open[l.Node]
		switch {
		case rank > last || (rank == last && room < 0):
			x.LeftOut[int(math.Floor(l.At.Seconds()))]++
			delete(open, l.Node)
		case l.isContinuation() && isOpen && l.At-x.Entries[i].At <= sameEntry:
			x.Entries[i].More = append(x.Entries[i].More, l.Text)
		default:
			open[l.Node] = len(x.Entries)
			rare := l.mayBeQuoted() && c.isRare(c.frequencyOf(l))
			x.Entries = append(x.Entries, Entry{Line: l, Rare: rare, Folded: fold == RepeatedProbe})
		}
	})
	return x, err
}

// sameEntry is how long a stack trace may take to arrive.
const sameEntry = 50 * time.Millisecond
