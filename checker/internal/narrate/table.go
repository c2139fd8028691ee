package narrate

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/histories"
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
//
// The accesses come from two sources. The proof has the operations that show the anomaly. The story is
// a few steps about the anomaly, and cites the accesses that it mentions. A proof that matches no
// known pattern still gets a table, but no steps, and Story.IsTold then returns false.
//
// Histories of Kafka's metadata have some rules of their own. Their values name the leaders of
// partitions, and their nodes are controllers and brokers.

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
	maxCopies      = 3 // not counting controllers
	maxLanes       = 4 // a copy has one lane for each key
	maxBrokers     = 7 // replaces both limits in a table that shows how far each broker is behind
	maxControllers = 2
)

// BuildTable returns the table of the story and of its proof, or nil if they have no reads or writes. causes are
// the faults that may have caused the divergence, which get columns of their own.
func (sb *StoryBuilder) BuildTable(proof Proof, causes []histories.FaultSpan) *divergence.Copies {
	sb.storyFinder = sb.newStoryFinder(proof)
	b := &tableBuilder{StoryBuilder: sb}
	b.chooseAccesses()
	if len(b.shown) == 0 {
		return nil
	}
	b.addAccessColumns()
	b.chooseCopies()
	b.addEventColumns(causes)

	return &divergence.Copies{Moments: b.buildMoments(), Lanes: b.buildLanes()}
}

// buildMoments returns the headings of the columns. A column is optional, so that a report may omit
// it, if it has neither an event nor an access that the story needs.
func (b *tableBuilder) buildMoments() (moments []divergence.Moment) {
	for i, col := range b.columns {
		isNeeded := col.event != "" || !b.Story.IsTold() || slices.ContainsFunc(col.accesses, b.isNeeded)
		// The final reads are made at the end of the run, after the system has had time to settle.
		beginsFinalReads := col.from > b.finalReadsFrom && (i == 0 || b.columns[i-1].from <= b.finalReadsFrom)
		if b.IsSettled && beginsFinalReads {
			col.event = cmp.Or(col.event, "the system had settled")
		}
		moments = append(moments, divergence.Moment{Label: b.TimeFormat.Text(col.Instant), Event: col.event, IsOptional: !isNeeded})
	}
	return moments
}

// buildLanes returns the rows: the writes of each key, then the lost writes, and then the copies. It
// omits the lane of a copy if that shows neither a value nor that the node was dead.
func (b *tableBuilder) buildLanes() (lanes []divergence.Lane) {
	for _, k := range b.shownKeys {
		lanes = append(lanes, b.laneOfWrites(k))
	}
	for _, k := range b.shownKeys {
		if slices.ContainsFunc(b.shown, func(a *access) bool { return a.key == k && a.isMissingFromLog() }) {
			lanes = append(lanes, b.laneOfLosses(k))
		}
	}
	for _, read := range b.copyReads {
		for _, k := range b.shownKeys {
			lanes = append(lanes, b.laneOfCopy(read, k))
		}
	}
	hasContent := func(c divergence.Cell) bool { return c.Text != "" || c.State == divergence.Dead }
	return slices.DeleteFunc(lanes, func(l divergence.Lane) bool { return !l.OfWrites && !slices.ContainsFunc(l.Cells, hasContent) })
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

// chooseAccesses sets shown and shownKeys: first the accesses that the story cites, and then the
// accesses of the proof.
func (b *tableBuilder) chooseAccesses() {
	show := func(a *access) {
		b.shown = xslices.AppendNew(b.shown, a)
		b.shownKeys = xslices.AppendNew(b.shownKeys, a.key)
	}
	for _, c := range b.cited {
		show(c.access)
	}
	for _, a := range slices.Concat(b.writes, b.reads) {
		// A transaction also touches keys that have nothing to do with the story. If the proof names
		// its keys (b.Keys), the others are already gone. Otherwise the story's own keys decide.
		mayBeUnrelated := a.F == histories.Txn && b.Story.IsTold() && len(b.Keys) == 0
		if !mayBeUnrelated || slices.Contains(b.shownKeys, a.key) {
			show(a)
		}
	}
	// The loop above skips a whole transaction if it touches none of the story's keys. Every operation of
	// the proof needs a cell, so show one access of such a transaction.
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
	b.addCopiesForComparison()
	slices.SortStableFunc(b.copyReads, func(x, y *access) int {
		if b.isControllerRead(x) || b.isControllerRead(y) {
			return xslices.TrueFirst(b.isControllerRead(x), b.isControllerRead(y))
		}
		// Shorter names come first, so that n2 comes before n10.
		return cmp.Or(cmp.Compare(len(x.node()), len(y.node())), strings.Compare(x.node(), y.node()))
	})
}

// addCopiesForComparison adds further copies to copyReads, which so far has only the copies that
// the story or its proof needs.
func (b *tableBuilder) addCopiesForComparison() {
	needed := slices.Clone(b.copyReads)
	controllers := 0
	for _, read := range b.readsOfOtherCopies() {
		isAtSameNode := func(other *access) bool { return other.Node == read.Node }
		isOnSamePath := func(other *access) bool { return other.Path == read.Path }
		_, _, namesLeader := read.leaderAndEpoch()
		// A Kafka broker may give different answers on its read paths, so all of them are shown.
		isOtherPathOfBroker := namesLeader && slices.ContainsFunc(needed, isAtSameNode) && len(needed) <= maxCopies
		// Other nodes are compared on the same path. A controller is compared with brokers on any path.
		isComparable := len(needed) == 0 || slices.ContainsFunc(needed, isOnSamePath) || b.isControllerRead(needed[0])
		switch {
		case b.hasCopyOf(read):
			// The copy is in the table already.
		case b.isControllerRead(read):
			if controllers < maxControllers && !slices.ContainsFunc(b.copyReads, isAtSameNode) {
				b.copyReads = append(b.copyReads, read)
				controllers++
			}
		case isOtherPathOfBroker, isComparable && b.hasRoomForCopy(len(b.copyReads)-controllers):
			b.copyReads = append(b.copyReads, read)
		}
	}
}

// hasRoomForCopy reports whether a table with the given number of copies has room for one more.
func (b *tableBuilder) hasRoomForCopy(copies int) bool {
	if b.LogLag != nil && !b.Story.IsTold() { // the table shows how far each broker is behind
		return copies < maxBrokers
	}
	return copies < maxCopies && (copies+1)*len(b.shownKeys) <= maxLanes
}

// hasCopyOf reports whether the copy that served a read is in the table.
func (b *tableBuilder) hasCopyOf(read *access) bool {
	return slices.ContainsFunc(b.copyReads, func(other *access) bool { return other.observer() == read.observer() })
}

// readsOfOtherCopies returns the reads from which addCopiesForComparison chooses. It picks at most one
// read for each shown key and each copy, from the beginning of the time that the table covers. A
// controller that dies in that time may have no such read, and is then represented by its last earlier
// read. Reads that name no node (Node is 0) are skipped.
func (b *tableBuilder) readsOfOtherCopies() (reads []*access) {
	if b.Data == Logs { // other consumers are at other offsets
		return nil
	}
	from := b.columns[0].from
	for _, k := range b.shownKeys {
		for _, observer := range k.observers() {
			isInTable := func(read *access) bool { return read.Completed >= from && b.hasEndedBy(read, len(b.columns)-1) }
			isAtDyingController := func(read *access) bool { return b.isControllerRead(read) && b.diesInTable(read.node()) }
			if read := cmp.Or(k.readAround(observer, from, isInTable), k.readAround(observer, from, isAtDyingController)); read != nil && read.Node != 0 {
				reads = append(reads, read)
			}
		}
	}
	slices.SortStableFunc(reads, byCompletion)
	return reads
}
