package narrate

import (
	"slices"

	"github.com/stalemate-io/stalemate/histories"
)

// collection is a set or a list. Each write adds an element, and nothing removes one.
type collection struct {
	key *key
	// recent has the elements of the last reads that were asked about. Those of all reads may not fit into memory.
	recent  map[*access]elementSet
	atFirst elementSet
}

type elementSet map[histories.Value]bool

func newElementSet(v histories.Value) elementSet {
	all := elementSet{}
	v.EachElement(func(e histories.Value) { all[e] = true })
	return all
}

func (c *collection) elementsOf(read *access) elementSet {
	if all, ok := c.recent[read]; ok {
		return all
	}
	if c.recent == nil || len(c.recent) > 2*mostAccesses {
		c.recent = map[*access]elementSet{}
	}
	c.recent[read] = newElementSet(read.value())
	return c.recent[read]
}

func (c *collection) wasThereAtFirst(element histories.Value) bool {
	if c.atFirst == nil {
		c.atFirst = newElementSet(c.key.History.Data.Unpack(c.key.initial))
	}
	return c.atFirst[element]
}

func (c *collection) has(read, write *access) bool {
	if !c.elementsOf(read)[write.value()] || c.wasThereAtFirst(write.value()) {
		return false
	}
	return slices.Equal(c.key.sourcesOf(write.datum, read), []*access{write})
}

func (c *collection) lacks(read, write *access) bool { return !c.elementsOf(read)[write.value()] }

// firstMissing returns the first element of the read b that the read a lacks.
func (c *collection) firstMissing(a, b *access) (_ histories.Value, found bool) {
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
	_, found := c.firstMissing(a, b)
	return found
}

func (c *collection) covers(a, b *access) bool { return !c.isOlder(a, b) }

func (c *collection) firstLacked(read *access, fits func(*access) bool) *access {
	k := c.key
	has := c.elementsOf(read)
	for _, p := range k.writes {
		isAcknowledged := p.Outcome == histories.Happened
		if isAcknowledged && p.Operation != read.Operation && !has[k.History.Data.Unpack(p.Datum)] && fits(k.write(p)) {
			return k.write(p)
		}
	}
	return nil
}

func (c *collection) newestHeld(read *access) *access {
	k := c.key
	has := c.elementsOf(read)
	for _, p := range slices.Backward(invokedBetween(k.writes, 0, read.Completed)) {
		if has[k.History.Data.Unpack(p.Datum)] && read.has(k.write(p)) {
			return k.write(p)
		}
	}
	return nil
}

func (c *collection) unwritten(read *access) (histories.Value, bool) {
	k := c.key
	added := elementSet{}
	for _, p := range invokedBetween(k.writes, 0, read.Completed) {
		added[k.History.Data.Unpack(p.Datum)] = true
	}
	elements, _ := read.value().Elements()
	for _, e := range elements {
		if !added[e] && !c.wasThereAtFirst(e) {
			return e, true
		}
	}
	return histories.Nil, false
}

// additionOf returns the only write that can have given a read an element, or nil.
func (c *collection) additionOf(element histories.Value, read *access) *access {
	datum, isKnown := c.key.History.Data.Find(element)
	if !isKnown || c.wasThereAtFirst(element) {
		return nil
	}
	if sources := c.key.sourcesOf(datum, read); len(sources) == 1 {
		return sources[0]
	}
	return nil
}
