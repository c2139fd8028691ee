package narrate

import (
	"cmp"
	"fmt"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/words"
)

// This file fills in the rows of the table that illustrates an anomaly (see table.go). The rows are
// called lanes:
//
//	           1.0 s   2.0 s   3.0 s
//	written    1       2       2        laneOfWrites
//	n1                 2       2        laneOfCopy
//	n2                 2       1        laneOfCopy
//
// A copy is one node as seen through one read path. An access is one read or write of one key. The
// accesses in b.shown are the ones that the anomaly is about, and each has a cell of its own. Above,
// these might be the write of 2, and n2's reads of 2 and 1. The other cells give context: what the
// key should have held at that time, or what the copy last returned.
//
// In this file, n is always the index of a column.

func (b *tableBuilder) newLane(name string, k *keyView) divergence.Lane {
	lane := divergence.Lane{Name: name, Cells: make([]divergence.Cell, len(b.columns))}
	if !k.value.IsNil() {
		lane.Key = k.name()
	}
	return lane
}

// laneOfWrites returns the lane of what was written to a key. A column without a write of its own
// shows the state that the earlier writes have left.
func (b *tableBuilder) laneOfWrites(k *keyView) divergence.Lane {
	lane := b.newLane("written", k)
	lane.OfWrites = true
	namesLeader := func(a *access) bool {
		_, _, ok := a.leaderAndEpoch()
		return ok && a.key == k
	}
	// Kafka's changes of leader are committed to a metadata store, so the lane gets that store's name.
	if b.Names.Store != "" && slices.ContainsFunc(b.shown, namesLeader) {
		lane.Name = b.Names.Store
		lane.Part = "committed"
	}
	for n, col := range b.columns {
		if i := slices.IndexFunc(col.accesses, func(a *access) bool { return a.isWrite && a.key == k && !a.isMissingFromLog() }); i >= 0 {
			lane.Cells[n] = b.cellOfWrite(col.accesses[i])
		} else {
			lane.Cells[n] = b.cellOfWrittenState(k, n)
		}
	}
	return lane
}

// isMissingFromLog reports whether an access is an acknowledged write, outside a transaction, that
// the system's own log lacks.
func (a *access) isMissingFromLog() bool {
	isPlainWrite := a.isWrite && !a.F.HasSteps()
	return isPlainWrite && a.key.Losses.ByLog && a.isListedAsLost()
}

// laneOfLosses returns the lane of the writes that the system's own log lacks. In the lane of the
// other writes, they would seem to have taken effect and been overwritten.
func (b *tableBuilder) laneOfLosses(k *keyView) divergence.Lane {
	lane := b.newLane("lost", k)
	lane.OfWrites = true
	lane.Part = "not in the system's log"
	for n, col := range b.columns {
		if i := slices.IndexFunc(col.accesses, func(a *access) bool { return a.key == k && a.isMissingFromLog() }); i >= 0 {
			lane.Cells[n] = b.cellOfWrite(col.accesses[i])
		}
	}
	return lane
}

// cellOfWrite returns the cell of a write. Its note says if the write failed, was not acknowledged,
// or overlapped another write in the table.
func (b *tableBuilder) cellOfWrite(write *access) divergence.Cell {
	cell := b.cellOf(write)
	switch b.Data {
	case Sets:
		cell.Text = "add " + cell.Text
	case Counters:
		cell.Text = "add " + cell.Text
		if !b.isDatedBySending(write) {
			// The cell is at the time of the acknowledgement, so the sum so far includes this write.
			sum, _ := write.key.semantics.(*counter).sumAcknowledgedBy(write.Completed)
			cell.Text += fmt.Sprint(", sum ", sum)
		}
	case Lists:
		cell.Text = "append " + cell.Text
	case Registers, Leaderships, Logs:
	}
	overlaps := func(other *access) bool {
		isOtherAcknowledgedWrite := other.isWrite && other.Operation != write.Operation && other.Outcome == histories.Happened
		return isOtherAcknowledgedWrite && !other.Precedes(write.Operation) && !write.Precedes(other.Operation)
	}
	switch {
	case write.Outcome == histories.Failed:
		cell.Note = "failed"
	case write.Outcome == histories.Unknown:
		cell.Note = cmp.Or(cell.Note, "not acknowledged")
	case slices.ContainsFunc(b.shown, overlaps): // the columns would suggest an order
		cell.Note = cmp.Or(cell.Note, "concurrent"+words.Prefixed(", through ", write.node()))
	}
	return cell
}

// cellOfWrittenState returns the value that a key should have at column n, given the acknowledged
// writes. The cell is empty for sets, lists and logs, and if concurrent writes leave the value open.
func (b *tableBuilder) cellOfWrittenState(k *keyView, n int) divergence.Cell {
	if c, isCounter := k.semantics.(*counter); isCounter {
		sum, _ := c.sumAcknowledgedBy(b.columns[n].Position)
		return divergence.Cell{Text: fmt.Sprint("sum ", sum)}
	}
	if !b.holdsOneValue() {
		return divergence.Cell{}
	}
	candidates := b.lastWritesBy(k, n)
	if len(candidates) == 0 {
		return divergence.Cell{}
	}
	// Find the newest write. Show it only if every other candidate is known to be older.
	newest := candidates[0]
	for _, write := range candidates[1:] {
		if k.isOlder(newest, write) {
			newest = write
		}
	}
	mayBeNewer := func(other *access) bool { return other != newest && !k.isOlder(other, newest) }
	if slices.ContainsFunc(candidates, mayBeNewer) {
		return divergence.Cell{}
	}
	return b.plainCell(newest)
}

// lastWritesBy returns the acknowledged writes that may be the newest at column n. The write that
// began last is not always the newest:
//
//	write 1  |--------------|
//	write 2     |--|
//
// The slow write of 1 may have taken effect after the write of 2.
//
// Comparing all writes of the key would be expensive. So the function goes backwards from the
// column, and takes the first minWrites writes that it finds. That number is a judgement. Of the
// earlier writes, it takes only those that were still running when the last write began.
func (b *tableBuilder) lastWritesBy(k *keyView, n int) (writes []*access) {
	const minWrites = 8
	for i, entry := range slices.Backward(k.writes[:b.countBegunBy(k.writes, n)]) {
		if len(writes) >= minWrites {
			lastBegun := writes[0]
			if k.lastAcknowledgedUpTo(i) < lastBegun.Invoked {
				break // this write and all earlier ones had ended before the last one began
			}
			if entry.Precedes(lastBegun.Operation) {
				continue
			}
		}
		write := k.writeAccess(entry)
		// A write that the system's own log lacks belongs in laneOfLosses.
		if write.Outcome != histories.Happened || (write.isListedAsLost() && b.Losses.ByLog) {
			continue
		}
		// A shown write may be placed at the time of its request, before it ended (see isDatedBySending).
		isAlreadyInTable := slices.Contains(b.shown, write) && b.instantOf(write).Position <= b.columns[n].Position
		if isAlreadyInTable || b.hasEndedBy(write, n) {
			writes = append(writes, write)
		}
	}
	return writes
}

// countBegunBy counts the entries that began by column n. all is in order of invocation, so only
// these first entries can have ended by that column.
//
// The column "2.0 s" also shows an operation at 2.04 s, unless that comes after the start of the next
// column (see hasEndedBy). So such an entry is counted too.
func (b *tableBuilder) countBegunBy(all []written.Entry, n int) int {
	col := &b.columns[n]
	return sort.Search(len(all), func(i int) bool {
		op := all[i]
		isAfterNext := n+1 < len(b.columns) && op.Invoked > b.columns[n+1].from
		return op.Invoked > col.Position && (isAfterNext || b.TimeFormat.Text(words.Instant{Time: op.Call, Position: op.Invoked}) != b.TimeFormat.Text(col.Instant))
	})
}

// laneOfCopy returns the lane of a key for the copy that served copyRead. Each cell has the copy's
// shown read in that column, or else its last read since the previous column. The cell also says
// whether the node was dead, paused or cut off.
func (b *tableBuilder) laneOfCopy(copyRead *access, k *keyView) divergence.Lane {
	lane := b.newLane(words.Node(copyRead.observer().Name(b.History)), k)
	path := b.History.Paths[copyRead.Path]
	lane.Part = cmp.Or(b.Names.Paths[path], words.Prefixed("path ", path))
	for n, col := range b.columns {
		state := b.stateAt(copyRead.node(), col.Position)
		shownAt := slices.IndexFunc(col.accesses, func(a *access) bool { return !a.isWrite && a.key == k && a.observer() == copyRead.observer() })
		read := b.lastReadInColumn(copyRead, k, n)
		hasShownRead := shownAt >= 0
		if hasShownRead {
			read = col.accesses[shownAt]
		}
		// A kill is recorded from before the node dies until after its restart, so a node may answer
		// while it counts as dead. The cell then shows the read instead of "dead", if the read is
		// one of b.shown, or began during the kill. But the column of an event, such as the kill
		// itself, always shows "dead".
		answersInFault := read != nil && col.event == "" && b.stateAt(copyRead.node(), read.Invoked) == divergence.Dead
		if state == divergence.Dead && (hasShownRead || answersInFault) {
			state = ""
		}
		if read != nil && state != divergence.Dead {
			lane.Cells[n] = b.cellOf(read)
			// If the read is older than its column, the cell gives the read's own time.
			if b.timeText(read) != b.TimeFormat.Text(col.Instant) {
				lane.Cells[n].Earlier = b.timeText(read)
			}
		}
		lane.Cells[n].State = state
	}
	return lane
}

// lastReadInColumn returns the last read of a key, by the copy that served copyRead, that ended between
// columns n-1 and n. It skips reads that have a cell of their own, and returns nil if there is none.
func (b *tableBuilder) lastReadInColumn(copyRead *access, k *keyView, n int) (last *access) {
	if b.Data == Logs {
		return nil
	}
	all := k.readsOf(copyRead.observer())
	// The reads are in order of invocation, but a slow read may end after reads that began later.
	const maxOvertakingReads = 100
	begun := b.countBegunBy(all, n)
	for _, entry := range slices.Backward(all[max(0, begun-maxOvertakingReads):begun]) {
		if last != nil && entry.Completed <= last.Completed {
			continue
		}
		if read := k.readAccess(entry); b.hasEndedBy(read, n) && !slices.Contains(b.shown, read) {
			last = read
		}
	}
	if last == nil || b.hasEndedBy(last, n-1) || last.Completed < b.columns[0].from {
		return nil // there is no read, or it belongs to an earlier column, or it came before the table
	}
	return last
}

// plainCell returns the cell of an access without a mark or a note.
func (b *tableBuilder) plainCell(a *access) divergence.Cell {
	cell := divergence.Cell{Text: b.valueText(a), Index: new(int(a.Invoked))}
	if leader, epoch, ok := a.leaderAndEpoch(); ok {
		cell.Text = leader + " leads" + epochSuffix(epoch)
	}
	if a.isDeletion() {
		cell.Text = "deleted"
	}
	if records, ok := b.LogLag.RecordsBehind(a.Operation); ok {
		cell.RecordsBehind = &records
	}
	return cell
}

// cellOf returns the cell of an access with a note and a mark. The mark is Wrong if the access is
// part of the anomaly, Behind if it may only lag, and Evidence for any other shown access.
//
// The mark depends mainly on the story, which is the text that explains the anomaly. The story cites
// some accesses, each in a role. In "n2 returned 1, although 2 had been written", the read has the
// role WrongRead, and the write has the role MissedWrite. For an access that the story does not
// cite, citationOf returns the zero value.
func (b *tableBuilder) cellOf(a *access) divergence.Cell {
	cell := b.plainCell(a)
	c := b.citationOf(a)
	cell.Note = c.note
	if !a.isWrite && b.Losses.Any && b.holdsLostValue(a) {
		cell.Note = cmp.Or(cell.Note, "this value was lost")
	}
	isMissedWriteThatItLacks := func(cited citation) bool {
		return cited.role == divergence.MissedWrite && cited.knownAt() < a.Invoked && a.lacks(cited.access)
	}
	// lacksMissedWrite is set for any read that lacks the story's missed write, and began after that
	// write was known.
	lacksMissedWrite := !a.isWrite && slices.ContainsFunc(b.cited, isMissedWriteThatItLacks)
	isLostWrite := c.role == divergence.MissedWrite && b.Story.Kind == divergence.Lost
	switch {
	case b.Story.Kind == divergence.SplitBrain:
		// In a split brain, one side should not have accepted the missed write. So the write is
		// wrong, and the reads that lack it are right.
		if c.role == divergence.MissedWrite {
			cell.Mark = divergence.Wrong
		} else if slices.Contains(b.shown, a) {
			cell.Mark = divergence.Evidence
		}
	case c.role == divergence.WrongRead, isLostWrite, b.isWrongInConflict(a, c.role):
		cell.Mark = divergence.Wrong
	case lacksMissedWrite && a.isFinal():
		// A final read is made after the system has settled, so lag does not excuse it.
		cell.Mark = divergence.Wrong
		cell.Note = cmp.Or(cell.Note, "lacks the change too")
	case c.access == nil && b.isStaleFinalRead(a): // the story does not mention it, but it is wrong too
		cell.Mark = divergence.Wrong
		cell.Note = "stale in the end"
	case lacksMissedWrite: // before the final reads, that may be only lag
		cell.Mark = divergence.Behind
	case slices.Contains(b.shown, a):
		cell.Mark = divergence.Evidence
	}
	return cell
}

// isWrongInConflict reports whether to mark an access as wrong because of one of these roles:
//
//   - Conflicting: the access contradicts another one. If the story blames one of the two, only that
//     one is marked.
//   - LastRead: the access is the last read in which a copy was still wrong. If the story blames one
//     copy, only that copy's read is marked.
func (b *tableBuilder) isWrongInConflict(a *access, role divergence.Role) bool {
	blamed := b.blamedAccess
	if role == divergence.LastRead {
		return blamed == nil || blamed.observer() == a.observer()
	}
	return role == divergence.Conflicting && (blamed == nil || blamed == a)
}

// isStaleFinalRead reports whether an access is a final read of a register that lacks a write which
// its copy should have. It is false if lost writes were determined from the system's own log
// (Losses.ByLog).
func (b *tableBuilder) isStaleFinalRead(a *access) bool {
	isFinalReadOfRegister := !a.isWrite && a.isFinal() && b.holdsOneValue()
	return isFinalReadOfRegister && !b.Losses.ByLog && a.lacksWriteItShouldHave()
}
