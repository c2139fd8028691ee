package narrate

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker/divergence"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/histories"
)

// This file builds the table that accompanies a story, a divergence.Copies. It shows what was
// written, and what each copy returned. A copy is one node as seen through one read path. The
// table's rows are called lanes, and its columns are moments:
//
//	           1.0 s   2.0 s   3.0 s
//	written    1       2       2
//	n1                 2       2
//	n2                 2       1
//
// This file chooses the accesses (reads and writes of one key) and the copies to show.
// table_columns.go makes the columns, and table_lanes.go fills in the cells.

// tableBuilder builds the table of one story.
type tableBuilder struct {
	*StoryBuilder
	// shown are the accesses of the story and of its proof. Each gets a cell.
	shown     []*access
	shownKeys []*keyView
	columns   []column
	// copyReads identifies the copies that get lanes, by one read of each.
	copyReads []*access
}

// Copies that neither the story nor its proof needs are shown for comparison, up to these limits.
const (
	maxCopies      = 3
	maxLanes       = 4
	maxBrokers     = 7
	maxControllers = 2
)

// BuildTable returns the table of the story, or nil if its proof has no reads or writes. causes are
// the faults that may have caused the divergence, which get columns of their own.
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

// AddProofToTable makes BuildTable show the operations of another proof too.
func (sb *StoryBuilder) AddProofToTable(p Proof) {
	other := sb.newStoryFinder(p)
	sb.reads = slices.Concat(sb.reads, other.reads)
	sb.writes = slices.Concat(sb.writes, other.writes)
}

// isNeeded reports whether the story cannot be understood without an access. Reports may omit the
// other columns. A read of another node is only for comparison, except in the story of a lost write.
func (b *tableBuilder) isNeeded(a *access) bool {
	c := b.citationOf(a)
	return c.access != nil && (c.role != divergence.PeerRead || b.Story.Kind == divergence.Lost)
}

// citationOf returns how the story cites an access, or the zero value if it does not.
func (b *tableBuilder) citationOf(a *access) citation {
	if n := slices.IndexFunc(b.cited, func(c citation) bool { return c.access == a }); n >= 0 {
		return b.cited[n]
	}
	return citation{}
}

// chooseAccesses sets shown and shownKeys.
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

// chooseCopies sets copyReads to the copies of the shown reads, and adds other copies while there
// is room. It sorts them in the order in which a change reaches them: Kafka's controllers first,
// and then all other nodes by name.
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
		case b.isControllerRead(read):
			if controllers < maxControllers && !slices.ContainsFunc(b.copyReads, hasNode) {
				b.copyReads = append(b.copyReads, read)
				controllers++
			}
		case namesLeader && slices.ContainsFunc(own, hasNode) && len(own) <= maxCopies: // show the broker's other read paths too
			b.copyReads = append(b.copyReads, read)
		case hasRoom && (len(own) == 0 || slices.ContainsFunc(own, hasPath) || b.isControllerRead(own[0])):
			b.copyReads = append(b.copyReads, read)
		}
	}
	slices.SortStableFunc(b.copyReads, func(x, y *access) int {
		if b.isControllerRead(x) || b.isControllerRead(y) {
			return recorded.TrueFirst(b.isControllerRead(x), b.isControllerRead(y))
		}
		// Shorter names come first, so that n2 comes before n10.
		return cmp.Or(cmp.Compare(len(x.node()), len(y.node())), strings.Compare(x.node(), y.node()))
	})
}

func (b *tableBuilder) hasCopyOf(read *access) bool {
	return slices.ContainsFunc(b.copyReads, func(other *access) bool { return other.observer() == read.observer() })
}

// readsOfOtherCopies returns, for each shown key and each copy, a read from the beginning of the time that
// the table covers. For a controller that died before it could answer, it returns the last earlier read.
func (b *tableBuilder) readsOfOtherCopies() (reads []*access) {
	if b.Data == Logs { // other consumers are at other offsets
		return nil
	}
	from := b.columns[0].from
	for _, k := range b.shownKeys {
		for _, o := range k.observers() {
			isInTable := func(read *access) bool { return read.Completed >= from && b.hasEndedBy(read, len(b.columns)-1) }
			isOfDead := func(read *access) bool { return b.isControllerRead(read) && b.diesInTable(read.node()) }
			if read := cmp.Or(k.readAround(o, from, isInTable), k.readAround(o, from, isOfDead)); read != nil && read.Node != 0 {
				reads = append(reads, read)
			}
		}
	}
	slices.SortStableFunc(reads, byCompletion)
	return reads
}
