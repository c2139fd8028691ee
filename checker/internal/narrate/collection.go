package narrate

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/histories"
)

// collection implements the interface semantics for a set or a list: it says which writes a read of
// the key includes or lacks. Each write adds one element, and nothing removes an element. An access
// is one read or write of the key.
type collection struct {
	key *keyView
	// recentReads caches the elements of the reads that were examined last. It is emptied when it
	// is full, because the elements of all reads may not fit into memory.
	recentReads     map[*access]elementSet
	initialElements elementSet
}

type elementSet map[histories.Value]bool

func newElementSet(v histories.Value) elementSet {
	all := elementSet{}
	v.EachElement(func(e histories.Value) { all[e] = true })
	return all
}

func (c *collection) elementsOf(read *access) elementSet {
	if all, ok := c.recentReads[read]; ok {
		return all
	}
	const maxCachedReads = 2 * maxAccesses // twice the reads that are examined of one proof
	if c.recentReads == nil || len(c.recentReads) > maxCachedReads {
		c.recentReads = map[*access]elementSet{}
	}
	c.recentReads[read] = newElementSet(read.value())
	return c.recentReads[read]
}

func (c *collection) isInitialElement(element histories.Value) bool {
	if c.initialElements == nil {
		c.initialElements = newElementSet(c.key.History.Data.Unpack(c.key.initial))
	}
	return c.initialElements[element]
}

// has reports whether a read certainly includes a write. The read must have the write's element, and
// neither another write nor the initial value can have supplied that element.
func (c *collection) has(read, write *access) bool {
	if !c.elementsOf(read)[write.value()] || c.isInitialElement(write.value()) {
		return false
	}
	return slices.Equal(c.key.sourcesOf(write.datum, read), []*access{write})
}

func (c *collection) lacks(read, write *access) bool { return !c.elementsOf(read)[write.value()] }

// firstMissingElement returns the first element that read lacks and the other read has.
func (c *collection) firstMissingElement(read, other *access) (_ histories.Value, found bool) {
	present := c.elementsOf(read)
	elements, _ := other.value().Elements()
	for _, e := range elements {
		if !present[e] {
			return e, true
		}
	}
	return histories.Nil, false
}

// isOlder reports whether read lacks an element that the other read has. Two reads that have diverged
// are each older than the other.
func (c *collection) isOlder(read, other *access) bool {
	_, found := c.firstMissingElement(read, other)
	return found
}

// covers reports whether read has every element of the other read.
func (c *collection) covers(read, other *access) bool { return !c.isOlder(read, other) }

// firstLackedWrite returns the first acknowledged write of another operation whose element a read
// lacks, and for which fits returns true. It returns nil if there is none.
func (c *collection) firstLackedWrite(read *access, fits func(*access) bool) *access {
	k := c.key
	present := c.elementsOf(read)
	for _, entry := range k.writes {
		isOthersAcknowledgedWrite := entry.Outcome == histories.Happened && entry.Operation != read.Operation
		if isOthersAcknowledgedWrite && !present[k.History.Data.Unpack(entry.Datum)] && fits(k.writeAccess(entry)) {
			return k.writeAccess(entry)
		}
	}
	return nil
}

// newestWriteIn returns the last write, in order of invocation, that a read certainly includes, or
// nil.
func (c *collection) newestWriteIn(read *access) *access {
	k := c.key
	present := c.elementsOf(read)
	for _, entry := range slices.Backward(written.InvokedBetween(k.writes, 0, read.Completed)) {
		if present[k.History.Data.Unpack(entry.Datum)] && read.has(k.writeAccess(entry)) {
			return k.writeAccess(entry)
		}
	}
	return nil
}

// findUnwrittenValue returns an element of a read that was not there initially, and that no write had
// begun to add when the read ended.
func (c *collection) findUnwrittenValue(read *access) (histories.Value, bool) {
	k := c.key
	added := elementSet{}
	for _, entry := range written.InvokedBetween(k.writes, 0, read.Completed) {
		added[k.History.Data.Unpack(entry.Datum)] = true
	}
	elements, _ := read.value().Elements()
	for _, e := range elements {
		if !added[e] && !c.isInitialElement(e) {
			return e, true
		}
	}
	return histories.Nil, false
}

// additionOf returns the write that supplied an element of a read, or nil unless exactly one write
// can have done so.
func (c *collection) additionOf(element histories.Value, read *access) *access {
	datum, isKnown := c.key.History.Data.Find(element)
	if !isKnown || c.isInitialElement(element) {
		return nil
	}
	if sources := c.key.sourcesOf(datum, read); len(sources) == 1 {
		return sources[0]
	}
	return nil
}
