package narrate

import (
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// collection implements semantics for a set or a list: it says which writes a read of the key
// includes or lacks. Each write adds one element, and nothing removes an element.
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
	if c.recentReads == nil || len(c.recentReads) > 2*maxAccesses {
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

// has requires that no other write, and not the initial value, can have supplied the write's element.
func (c *collection) has(read, write *access) bool {
	if !c.elementsOf(read)[write.value()] || c.isInitialElement(write.value()) {
		return false
	}
	return slices.Equal(c.key.sourcesOf(write.datum, read), []*access{write})
}

func (c *collection) lacks(read, write *access) bool { return !c.elementsOf(read)[write.value()] }

// firstMissingElement returns the first element of the read b that the read a lacks.
func (c *collection) firstMissingElement(a, b *access) (_ histories.Value, found bool) {
	has := c.elementsOf(a)
	elements, _ := b.value().Elements()
	for _, e := range elements {
		if !has[e] {
			return e, true
		}
	}
	return histories.Nil, false
}

func (c *collection) isOlder(a, b *access) bool {
	_, found := c.firstMissingElement(a, b)
	return found
}

func (c *collection) covers(a, b *access) bool { return !c.isOlder(a, b) }

func (c *collection) firstLackedWrite(read *access, fits func(*access) bool) *access {
	k := c.key
	has := c.elementsOf(read)
	for _, entry := range k.writes {
		isAcknowledged := entry.Outcome == histories.Happened
		if isAcknowledged && entry.Operation != read.Operation && !has[k.History.Data.Unpack(entry.Datum)] && fits(k.writeAccess(entry)) {
			return k.writeAccess(entry)
		}
	}
	return nil
}

func (c *collection) newestWriteIn(read *access) *access {
	k := c.key
	has := c.elementsOf(read)
	for _, entry := range slices.Backward(invokedBetween(k.writes, 0, read.Completed)) {
		if has[k.History.Data.Unpack(entry.Datum)] && read.has(k.writeAccess(entry)) {
			return k.writeAccess(entry)
		}
	}
	return nil
}

func (c *collection) findUnwrittenValue(read *access) (histories.Value, bool) {
	k := c.key
	added := elementSet{}
	for _, entry := range invokedBetween(k.writes, 0, read.Completed) {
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
