package narrate

import (
	"cmp"
	"fmt"
	"slices"
	"sort"

	"github.com/stalemate-io/stalemate/checker/divergence"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/checker/internal/written"
	"github.com/stalemate-io/stalemate/histories"
)

// This file fills in the rows of a story's table, which are called lanes (see table.go). Each key has a lane
// with what was written, and a lane for each copy with what that copy returned. A copy is one node as seen
// through one read path. An access is one read or write of one key, and n is always the index of a column.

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
	return a.isWrite && !a.F.HasSteps() && a.key.Losses.ByLog && a.isListedAsLost()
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

func (b *tableBuilder) cellOfWrite(write *access) divergence.Cell {
	cell := b.cellOf(write)
	switch b.Data {
	case Sets:
		cell.Text = "add " + cell.Text
	case Counters:
		cell.Text = "add " + cell.Text
		if !b.isDatedBySending(write) {
			sum, _ := write.key.semantics.(*counter).sumAcknowledgedBy(write.Completed)
			cell.Text += fmt.Sprint(", sum ", sum)
		}
	case Lists:
		cell.Text = "append " + cell.Text
	case Registers, Leaderships, Logs:
	}
	overlaps := func(other *access) bool {
		isOther := other.isWrite && other.Operation != write.Operation && other.Outcome == histories.Happened
		return isOther && !other.Precedes(write.Operation) && !write.Precedes(other.Operation)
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
		sum, _ := c.sumAcknowledgedBy(b.columns[n].position)
		return divergence.Cell{Text: fmt.Sprint("sum ", sum)}
	}
	if !b.holdsOneValue() {
		return divergence.Cell{}
	}
	candidates := b.lastWritesBy(k, n)
	if len(candidates) == 0 {
		return divergence.Cell{}
	}
	newest := candidates[0]
	for _, write := range candidates[1:] {
		if k.isOlder(newest, write) {
			newest = write
		}
	}
	if slices.ContainsFunc(candidates, func(other *access) bool { return other != newest && !k.isOlder(other, newest) }) {
		return divergence.Cell{}
	}
	return b.plainCell(newest)
}

// lastWritesBy returns the acknowledged writes that may be the newest at column n. These are the
// few that began last, and every earlier write that was still running when the last one began. A
// slow write may take effect after any number of writes that began after it.
func (b *tableBuilder) lastWritesBy(k *keyView, n int) (writes []*access) {
	const minWrites = 8
	for i, entry := range slices.Backward(k.writes[:b.countBegunBy(k.writes, n)]) {
		if len(writes) >= minWrites {
			if k.lastAcknowledgedUpTo(i) < writes[0].Invoked {
				break
			}
			if entry.Precedes(writes[0].Operation) {
				continue
			}
		}
		write := k.writeAccess(entry)
		if write.Outcome != histories.Happened || (write.isListedAsLost() && b.Losses.ByLog) {
			continue
		}
		// A shown write may be placed at the time of its request, before it ended (see isDatedBySending).
		if b.hasEndedBy(write, n) || (slices.Contains(b.shown, write) && b.instantOf(write).position <= b.columns[n].position) {
			writes = append(writes, write)
		}
	}
	return writes
}

// countBegunBy counts the entries that began early enough that they may have ended by column n.
func (b *tableBuilder) countBegunBy(all []written.Entry, n int) int {
	col := &b.columns[n]
	return sort.Search(len(all), func(i int) bool {
		op := all[i]
		isAfterNext := n+1 < len(b.columns) && op.Invoked > b.columns[n+1].from
		return op.Invoked > col.position && (isAfterNext || b.instantText(instant{op.Call, op.Invoked}) != b.instantText(col.instant))
	})
}

// laneOfCopy returns the lane of a key for the copy that served copyRead.
func (b *tableBuilder) laneOfCopy(copyRead *access, k *keyView) divergence.Lane {
	lane := b.newLane(words.Node(copyRead.observer().Name(b.History)), k)
	path := b.History.Paths[copyRead.Path]
	lane.Part = cmp.Or(b.Names.Paths[path], words.Prefixed("path ", path))
	for n, col := range b.columns {
		state := b.stateAt(copyRead.node(), col.position)
		own := slices.IndexFunc(col.accesses, func(a *access) bool { return !a.isWrite && a.key == k && a.observer() == copyRead.observer() })
		read := b.lastReadInColumn(copyRead, k, n)
		if own >= 0 {
			read = col.accesses[own]
		}
		// A fault is recorded from before the kill until after the restart, so a node may answer
		// during it. The node is then not shown as dead.
		answersInFault := read != nil && col.event == "" && b.stateAt(copyRead.node(), read.Invoked) == divergence.Dead
		if state == divergence.Dead && (own >= 0 || answersInFault) {
			state = ""
		}
		if read != nil && state != divergence.Dead {
			lane.Cells[n] = b.cellOf(read)
			if b.timeText(read) != b.instantText(col.instant) {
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
		return nil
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

// cellOf returns the cell of an access, marked as wrong, behind or evidence by its role in the story.
func (b *tableBuilder) cellOf(a *access) divergence.Cell {
	cell := b.plainCell(a)
	c := b.citationOf(a)
	cell.Note = c.note
	if !a.isWrite && b.Losses.Any && b.holdsLostValue(a) {
		cell.Note = cmp.Or(cell.Note, "this value was lost")
	}
	isMissed := func(c citation) bool {
		return c.role == divergence.MissedWrite && c.knownAt() < a.Invoked && a.lacks(c.access)
	}
	// If the story blames one of two conflicting reads, the other is not marked as wrong.
	mayBeWrong := b.blamedAccess == nil || b.blamedAccess == a || (c.role == divergence.LastRead && b.blamedAccess.observer() == a.observer())
	switch {
	case b.Story.Kind == divergence.SplitBrain: // the nodes that lack the write are right
		if c.role == divergence.MissedWrite {
			cell.Mark = divergence.Wrong
		} else if slices.Contains(b.shown, a) {
			cell.Mark = divergence.Evidence
		}
	case c.role == divergence.WrongRead, c.role == divergence.MissedWrite && b.Story.Kind == divergence.Lost:
		cell.Mark = divergence.Wrong
	case mayBeWrong && (c.role == divergence.Conflicting || c.role == divergence.LastRead):
		cell.Mark = divergence.Wrong
	case !a.isWrite && a.isFinal() && slices.ContainsFunc(b.cited, isMissed):
		cell.Mark = divergence.Wrong
		cell.Note = cmp.Or(cell.Note, "lacks the change too")
	case !a.isWrite && a.isFinal() && b.holdsOneValue() && !b.Losses.ByLog && c.access == nil && b.lacksWriteItShouldHave(a):
		cell.Mark = divergence.Wrong
		cell.Note = "stale in the end"
	case !a.isWrite && slices.ContainsFunc(b.cited, isMissed):
		cell.Mark = divergence.Behind
	case slices.Contains(b.shown, a):
		cell.Mark = divergence.Evidence
	}
	return cell
}
