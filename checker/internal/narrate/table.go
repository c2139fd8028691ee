package narrate

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker/divergence"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// tableBuilder makes the Copies of a tale.
type tableBuilder struct {
	*StoryBuilder
	// shown are the accesses of the story and its proof.
	shown     []*access
	shownKeys []*keyView
	columns   []column
	// copyReads has one read of each copy that gets lanes.
	copyReads []*access
}

// Copies that the story and its proof do not need are added only up to these limits.
const (
	maxCopies      = 3
	maxLanes       = 4
	maxBrokers     = 7
	maxControllers = 2
)

// BuildTable returns what was written and what the copies answered during a tale, or nil if its proof has no reads or
// writes. causes are faults that get a moment.
func (sb *StoryBuilder) BuildTable(causes []histories.FaultSpan) *divergence.Copies {
	b := &tableBuilder{StoryBuilder: sb}
	b.chooseAccesses()
	if len(b.shown) == 0 {
		return nil
	}
	b.addAccessColumns()
	b.chooseCopies()
	b.addEventColumns(causes)

	c := &divergence.Copies{}
	for i, col := range b.columns {
		isNeeded := col.event != "" || !sb.Story.IsTold() || slices.ContainsFunc(col.accesses, b.isNeeded)
		if sb.IsSettled && col.from > sb.finalReadsFrom && (i == 0 || b.columns[i-1].from <= sb.finalReadsFrom) {
			col.event = cmp.Or(col.event, "the system had settled")
		}
		c.Moments = append(c.Moments, divergence.Moment{Label: sb.instantText(col.instant), Event: col.event, IsOptional: !isNeeded})
	}
	for _, k := range b.shownKeys {
		c.Lanes = append(c.Lanes, b.laneOfWrites(k))
	}
	for _, k := range b.shownKeys {
		if slices.ContainsFunc(b.shown, func(a *access) bool { return a.key == k && a.isMissingFromLog() }) {
			c.Lanes = append(c.Lanes, b.laneOfLosses(k))
		}
	}
	for _, read := range b.copyReads {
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
func (sb *StoryBuilder) AddProofToTable(p Proof) {
	other := sb.newStoryFinder(p)
	sb.reads = slices.Concat(sb.reads, other.reads)
	sb.writes = slices.Concat(sb.writes, other.writes)
}

func (b *tableBuilder) isNeeded(a *access) bool {
	c := b.citationOf(a)
	return c.access != nil && (c.role != divergence.PeerRead || b.Story.Kind == divergence.Lost)
}

func (b *tableBuilder) citationOf(a *access) citation {
	if n := slices.IndexFunc(b.cited, func(c citation) bool { return c.access == a }); n >= 0 {
		return b.cited[n]
	}
	return citation{}
}

func (b *tableBuilder) chooseAccesses() {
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
func (b *tableBuilder) chooseCopies() {
	for _, a := range b.shown {
		if !a.isWrite && !b.hasCopyOf(a) {
			b.copyReads = append(b.copyReads, a)
		}
	}
	own := slices.Clone(b.copyReads)
	controllers := 0
	for _, read := range b.readsOfOtherCopies() {
		hasNode := func(other *access) bool { return other.Node == read.Node }
		hasPath := func(other *access) bool { return other.Path == read.Path }
		others := len(b.copyReads) - controllers
		hasRoom := others < maxCopies && (others+1)*len(b.shownKeys) <= maxLanes
		if b.LogLag != nil && !b.Story.IsTold() { // each broker shows how far it is behind
			hasRoom = others < maxBrokers
		}
		_, _, namesLeader := read.leaderAndEpoch()
		switch {
		case b.hasCopyOf(read):
		case b.isOfController(read):
			if controllers < maxControllers && !slices.ContainsFunc(b.copyReads, hasNode) {
				b.copyReads = append(b.copyReads, read)
				controllers++
			}
		case namesLeader && slices.ContainsFunc(own, hasNode) && len(own) <= maxCopies: // a broker has a cache, and roles
			b.copyReads = append(b.copyReads, read)
		case hasRoom && (len(own) == 0 || slices.ContainsFunc(own, hasPath) || b.isOfController(own[0])):
			b.copyReads = append(b.copyReads, read)
		}
	}
	slices.SortStableFunc(b.copyReads, func(x, y *access) int {
		if b.isOfController(x) || b.isOfController(y) {
			return recorded.TrueFirst(b.isOfController(x), b.isOfController(y))
		}
		return cmp.Or(cmp.Compare(len(x.node()), len(y.node())), strings.Compare(x.node(), y.node()))
	})
}

func (b *tableBuilder) hasCopyOf(read *access) bool {
	return slices.ContainsFunc(b.copyReads, func(other *access) bool { return other.observer() == read.observer() })
}

// readsOfOtherCopies returns the first read of each node and path during the table. A controller that died before it
// could answer has its last read instead.
func (b *tableBuilder) readsOfOtherCopies() (reads []*access) {
	if b.Data == Logs { // other consumers are at other offsets
		return nil
	}
	from := b.columns[0].from
	for _, k := range b.shownKeys {
		for _, o := range k.observers() {
			isInTable := func(read *access) bool { return read.Completed >= from && b.hasEndedBy(read, len(b.columns)-1) }
			isOfDead := func(read *access) bool { return b.isOfController(read) && b.diesInTable(read.node()) }
			if read := cmp.Or(k.readAround(o, from, isInTable), k.readAround(o, from, isOfDead)); read != nil && read.Node != 0 {
				reads = append(reads, read)
			}
		}
	}
	slices.SortStableFunc(reads, byCompletion)
	return reads
}
