package narrate

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker/divergence"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// table makes the Copies of a tale.
type table struct {
	*StoryBuilder
	// shown are the accesses of the story and its proof.
	shown     []*access
	shownKeys []*key
	moments   []moment
	// copies has one read of each copy that gets lanes.
	copies []*access
}

// Copies that the story and its proof do not need are added only up to these limits.
const (
	mostCopies      = 3
	mostLanes       = 4
	mostBrokers     = 7
	mostControllers = 2
)

// BuildTable returns what was written and what the copies answered during a tale, or nil if its proof has no reads or
// writes. causes are faults that get a moment.
func (t *StoryBuilder) BuildTable(causes []histories.FaultSpan) *divergence.Copies {
	b := &table{StoryBuilder: t}
	b.chooseAccesses()
	if len(b.shown) == 0 {
		return nil
	}
	b.setAccessMoments()
	b.chooseCopies()
	b.addEventMoments(causes)

	c := &divergence.Copies{}
	for i, m := range b.moments {
		isNeeded := m.event != "" || !t.Story.IsTold() || slices.ContainsFunc(m.accesses, b.isNeeded)
		if t.IsSettled && m.from > t.final && (i == 0 || b.moments[i-1].from <= t.final) {
			m.event = cmp.Or(m.event, "the system had settled")
		}
		c.Moments = append(c.Moments, divergence.Moment{Label: t.label(m.instant), Event: m.event, IsOptional: !isNeeded})
	}
	for _, k := range b.shownKeys {
		c.Lanes = append(c.Lanes, b.laneOfWrites(k))
	}
	for _, k := range b.shownKeys {
		if slices.ContainsFunc(b.shown, func(a *access) bool { return a.key == k && a.isUnlogged() }) {
			c.Lanes = append(c.Lanes, b.laneOfLosses(k))
		}
	}
	for _, read := range b.copies {
		for _, k := range b.shownKeys {
			c.Lanes = append(c.Lanes, b.laneOfCopy(read, k))
		}
	}
	c.Lanes = slices.DeleteFunc(c.Lanes, func(l divergence.Lane) bool {
		return !l.OfWrites && !slices.ContainsFunc(l.Cells, func(c divergence.Cell) bool { return c.Text != "" || c.State == divergence.Dead })
	})
	return c
}

// AddProofToTable adds the operations of another proof to the table of a tale.
func (t *StoryBuilder) AddProofToTable(p Proof) {
	other := t.newScene(p)
	t.reads = slices.Concat(t.reads, other.reads)
	t.writes = slices.Concat(t.writes, other.writes)
}

func (b *table) isNeeded(a *access) bool {
	c := b.citationOf(a)
	return c.access != nil && (c.role != divergence.PeerRead || b.Story.Kind == divergence.Lost)
}

func (b *table) citationOf(a *access) citation {
	if n := slices.IndexFunc(b.cited, func(c citation) bool { return c.access == a }); n >= 0 {
		return b.cited[n]
	}
	return citation{}
}

func (b *table) chooseAccesses() {
	show := func(a *access) {
		if !slices.Contains(b.shown, a) {
			b.shown = append(b.shown, a)
		}
		if !slices.Contains(b.shownKeys, a.key) {
			b.shownKeys = append(b.shownKeys, a.key)
		}
	}
	for _, c := range b.cited {
		show(c.access)
	}
	for _, a := range slices.Concat(b.writes, b.reads) {
		// A transaction also touches keys that have nothing to do with the story.
		isBystander := a.F == histories.Txn && b.Story.IsTold() && len(b.Keys) == 0 && !slices.Contains(b.shownKeys, a.key)
		if !isBystander {
			show(a)
		}
	}
	// The proof may be about another key than the story. Each of its transactions still needs a cell.
	for _, a := range slices.Concat(b.reads, b.writes) {
		if !slices.ContainsFunc(b.shown, func(other *access) bool { return other.Operation == a.Operation }) {
			show(a)
		}
	}
}

// chooseCopies lists the copies in the order in which a change reaches them: controllers, and then all others.
func (b *table) chooseCopies() {
	for _, a := range b.shown {
		if !a.isWrite && !b.hasCopyOf(a) {
			b.copies = append(b.copies, a)
		}
	}
	own := slices.Clone(b.copies)
	controllers := 0
	for _, read := range b.bystanders() {
		hasNode := func(other *access) bool { return other.Node == read.Node }
		hasPath := func(other *access) bool { return other.Path == read.Path }
		others := len(b.copies) - controllers
		hasRoom := others < mostCopies && (others+1)*len(b.shownKeys) <= mostLanes
		if b.LogLag != nil && !b.Story.IsTold() { // each broker shows how far it is behind
			hasRoom = others < mostBrokers
		}
		_, _, namesLeader := read.leadership()
		switch {
		case b.hasCopyOf(read):
		case b.isOfController(read):
			if controllers < mostControllers && !slices.ContainsFunc(b.copies, hasNode) {
				b.copies = append(b.copies, read)
				controllers++
			}
		case namesLeader && slices.ContainsFunc(own, hasNode) && len(own) <= mostCopies: // a broker has a cache, and roles
			b.copies = append(b.copies, read)
		case hasRoom && (len(own) == 0 || slices.ContainsFunc(own, hasPath) || b.isOfController(own[0])):
			b.copies = append(b.copies, read)
		}
	}
	slices.SortStableFunc(b.copies, func(x, y *access) int {
		if b.isOfController(x) || b.isOfController(y) {
			return recorded.TrueFirst(b.isOfController(x), b.isOfController(y))
		}
		return cmp.Or(cmp.Compare(len(x.node()), len(y.node())), strings.Compare(x.node(), y.node()))
	})
}

func (b *table) hasCopyOf(read *access) bool {
	return slices.ContainsFunc(b.copies, func(other *access) bool { return other.observer() == read.observer() })
}

// bystanders returns the first read of each node and path during the table. A controller that died before it
// could answer has its last read instead.
func (b *table) bystanders() (reads []*access) {
	if b.Data == Logs { // other consumers are at other offsets
		return nil
	}
	from := b.moments[0].from
	for _, k := range b.shownKeys {
		for _, o := range k.observers() {
			isInTable := func(read *access) bool { return read.Completed >= from && b.isBy(read, len(b.moments)-1) }
			isOfDead := func(read *access) bool { return b.isOfController(read) && b.diesInTable(read.node()) }
			if read := cmp.Or(k.readAround(o, from, isInTable), k.readAround(o, from, isOfDead)); read != nil && read.Node != 0 {
				reads = append(reads, read)
			}
		}
	}
	slices.SortStableFunc(reads, byCompletion)
	return reads
}
