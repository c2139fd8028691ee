package serverlog

import (
	"math"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/checker"
)

// An Entry is a line together with those that continue it, such as a stack trace.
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
	// Lines counts all lines, and LeftOut those that did not fit, by the second in which they arrived.
	Lines   int
	LeftOut map[int]int
	// Quotes has the quotes for each focus of the request.
	Quotes [][]checker.Quote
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
	c, err := g.census()
	if err != nil {
		return nil, err
	}
	x := &Excerpt{LeftOut: map[int]int{}}
	if x.Quotes, err = g.quotes(c, r.Focuses); err != nil {
		return nil, err
	}
	moments := slices.Sorted(slices.Values(r.Moments))
	folded, err := g.folds()
	if err != nil {
		return nil, err
	}
	var sizes [ranks]int
	if err := g.ranked(folded, moments, func(l Line, _ Fold, rank int) { sizes[rank] += len(l.Text) + overhead }); err != nil {
		return nil, err
	}
	last, room := 0, r.Bytes // the last rank that gets any room, and how much
	for ; last < ranks-1 && sizes[last] <= room; last++ {
		room -= sizes[last]
	}
	open := map[string]int{} // the entry that each node's next line may continue
	err = g.ranked(folded, moments, func(l Line, fold Fold, rank int) {
		x.Lines++
		if rank == last {
			room -= len(l.Text) + overhead
		}
		i, isOpen := open[l.Node]
		switch {
		case rank > last || (rank == last && room < 0):
			x.LeftOut[int(math.Floor(l.At.Seconds()))]++
			delete(open, l.Node)
		case l.continues() && isOpen && l.At-x.Entries[i].At <= sameEntry:
			x.Entries[i].More = append(x.Entries[i].More, l.Text)
		default:
			open[l.Node] = len(x.Entries)
			rare := l.mayBeQuoted() && c.isRare(c.of(l))
			x.Entries = append(x.Entries, Entry{Line: l, Rare: rare, Folded: fold == RepeatedProbe})
		}
	})
	return x, err
}

// sameEntry is how long a stack trace may take to arrive.
const sameEntry = 50 * time.Millisecond

// ranks is the number of ranks. A line of a low rank is left out last. Only folded lines have the highest.
const ranks = 256

// ranked calls take with each line and its rank, which grows with the logarithms of its distance from
// the nearest moment and of how often its node has printed its shape in that second.
func (g Log) ranked(folded folds, moments []time.Duration, take func(l Line, fold Fold, rank int)) error {
	repeats := map[nodeShape]int{}
	second := time.Duration(math.MinInt64)
	return g.eachWith(folded, func(l Line, fold Fold) bool {
		if fold != Unfolded {
			take(l, fold, ranks-1)
			return true
		}
		if now := l.At.Truncate(time.Second); now != second {
			clear(repeats)
			second = now
		}
		k := nodeShape{l.Node, shapeOf(l.Text)}
		repeats[k]++
		rank := 6*math.Log2(float64(repeats[k])) + 4*math.Log2(1+distance(moments, l.At).Seconds()*100)
		if l.changesRole() && repeats[k] == 1 {
			rank = 0
		}
		take(l, fold, min(int(rank), ranks-2))
		return true
	})
}

// distance returns how far a time is from the nearest of some sorted moments, or 0 if there are none.
func distance(moments []time.Duration, at time.Duration) time.Duration {
	if len(moments) == 0 {
		return 0
	}
	i, _ := slices.BinarySearch(moments, at)
	return min((at - moments[max(0, i-1)]).Abs(), (at - moments[min(i, len(moments)-1)]).Abs())
}
