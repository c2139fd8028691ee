package serverlog

import (
	"time"

	"github.com/stalemate-io/stalemate/internal/machine/crash"
	"github.com/stalemate-io/stalemate/internal/text/shorten"
)

// A shape stands for the lines that differ only in words with digits, such as times, ports and
// epochs. "term 3: n1 steps down" and "term 7: n2 steps down" have the same shape.
type shape uint64

// shapeOf is an FNV-1a hash of the other words. It is cruder than crash.Gist, whose regular
// expressions would take many seconds for a large log.
func shapeOf(text string) shape {
	const basis, prime = 14695981039346656037, 1099511628211
	kept := shape(basis)
	word := kept
	hasDigit := false
	for i := range len(text) + 1 {
		c := byte(' ')
		if i < len(text) {
			c = text[i]
		}
		switch {
		case '0' <= c && c <= '9':
			hasDigit = true
		case ('a' <= c|0x20 && c|0x20 <= 'z') || c >= 0x80:
			word = (word ^ shape(c)) * prime
		case hasDigit:
			word = kept
			hasDigit = false
		default:
			kept = word
		}
	}
	return kept
}

// nodeShape is a shape as one node prints it.
type nodeShape struct {
	node  string
	shape shape
}

// frequency is how often a run's logs have a shape, once the history has begun.
type frequency struct {
	lines int
	// seconds counts the seconds in which there was such a line, of which latest is the last.
	seconds, latest int
	fatal           bool
}

// maxShapes limits the memory for logs whose lines all differ. Later shapes count as seen once.
const maxShapes = 1 << 18

// shapeCounts knows how rare each line of a log is.
type shapeCounts struct {
	shapes map[shape]*frequency
	length time.Duration
}

// maxShapesTriedAsFatal limits the time for logs whose lines all differ.
const maxShapesTriedAsFatal = 20_000

func (g Log) countShapes() (*shapeCounts, error) {
	c := &shapeCounts{shapes: map[shape]*frequency{}}
	err := g.Each(func(l Line) bool {
		if l.At < 0 || l.isContinuation() {
			return true
		}
		c.length = l.At
		s := shapeOf(l.Text)
		f := c.shapes[s]
		if f == nil {
			if len(c.shapes) == maxShapes {
				return true
			}
			f = &frequency{latest: -1, fatal: len(c.shapes) < maxShapesTriedAsFatal && crash.IsFatal(shorten.ToBytes(l.Text, maxQuoteBytes))}
			c.shapes[s] = f
		}
		f.lines++
		if second := int(l.At / time.Second); second != f.latest {
			f.seconds++
			f.latest = second
		}
		return true
	})
	return c, err
}

func (c *shapeCounts) frequencyOf(l Line) frequency {
	if f := c.shapes[shapeOf(l.Text)]; f != nil {
		return *f
	}
	return frequency{lines: 1, seconds: 1}
}

// isRare reports whether a shape is no routine: it comes in few of the run's seconds, and not in
// floods. A line of every election is rare, and one of every request or heartbeat is not.
func (c *shapeCounts) isRare(f frequency) bool {
	const fewSeconds, maxPerSecond = 4, 20
	return f.seconds <= max(fewSeconds, int(c.length/time.Second)/3) && f.lines <= maxPerSecond*f.seconds
}
