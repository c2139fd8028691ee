package narrate

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/internal/divergence"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/words"
)

// A story is the explanation of one anomaly, and comes with a table. This file makes the columns of
// that table: one for each moment at which a shown access (a read or write of one key) happened, and
// a few for events, that is, for faults and changes of leader.
//
//	           1.0 s   1.5 s            2.0 s
//	                   n2 was killed
//	written    2       2                2
//	n1         2                        2
//	n2         2       dead             1
//
// Each row below the first is a copy, which is one node as seen through one read path. observer()
// identifies the copy that served a read, and b.copyReads has one read for each copy in the table. A
// position is the index of an event in the history. An access runs from the position Invoked to
// Completed, and a fault from Start to Stop.

// column is one moment of the table. Time is not to scale there: a proof may have a write at 8 s,
// and two reads at 38 s that are a millisecond apart.
type column struct {
	// Instant is the time and position of the column's last access, and from is the position of its first.
	words.Instant
	from     int32
	accesses []*access
	// event describes a fault or a change of leader. Such a column has no accesses.
	event string
}

// maxFaultColumns keeps the table narrow if there were many faults.
const maxFaultColumns = 2

// addAccessColumns puts each shown access into a column. Accesses whose times print the same share a
// column, unless needSeparateColumns says otherwise.
func (b *tableBuilder) addAccessColumns() {
	slices.SortStableFunc(b.shown, func(x, y *access) int { return cmp.Compare(b.instantOf(x).Position, b.instantOf(y).Position) })
	for _, a := range b.shown {
		at := b.instantOf(a)
		if !b.fitsLastColumn(a) {
			b.columns = append(b.columns, column{from: at.Position})
		}
		last := &b.columns[len(b.columns)-1]
		last.Instant = at
		last.accesses = append(last.accesses, a)
	}
}

// fitsLastColumn reports whether an access can share the last column so far.
func (b *tableBuilder) fitsLastColumn(a *access) bool {
	if len(b.columns) == 0 {
		return false
	}
	last := &b.columns[len(b.columns)-1]
	printsSameTime := b.TimeFormat.Text(last.Instant) == b.TimeFormat.Text(b.instantOf(a))
	return printsSameTime && !slices.ContainsFunc(last.accesses, func(other *access) bool { return needSeparateColumns(a, other) })
}

// needSeparateColumns reports whether the table must show the order of two accesses. It must for any
// two writes, and for two reads of one copy. The exception is accesses of one transaction to
// different keys, which happen together and are in different rows.
func needSeparateColumns(x, y *access) bool {
	if x.Operation == y.Operation && x.key != y.key {
		return false
	}
	if x.isWrite || y.isWrite {
		return x.isWrite && y.isWrite
	}
	return x.observer() == y.observer()
}

// addEventColumns adds columns for a few faults, and for the first change of leader during the table.
// causes are the faults that may have caused the anomaly. They have priority over other faults.
func (b *tableBuilder) addEventColumns(causes []histories.FaultSpan) {
	var faults []*recorded.Fault
	for _, cause := range causes {
		faults = append(faults, &recorded.Fault{FaultSpan: cause})
	}
	faults = append(faults, b.contextFaults(causes)...)
	for _, f := range faults[:min(len(faults), maxFaultColumns)] {
		event := "fault: " + f.Title()
		if f.Effect() != "" && len(f.Targets) == 1 {
			event = words.Node(f.Targets[0]) + " " + f.Effect()
		}
		b.insertEventColumn(words.Instant{Time: f.From, Position: f.Start}, event)
	}
	if term := b.firstTakeover(b.columns[0].from, b.columns[len(b.columns)-1].Position); term != nil {
		event := words.Node(term.Node) + " leads by now"
		if b.Data == Leaderships && term.Key.IsNil() { // Kafka calls the leader of the cluster its controller
			event = words.Node(term.Node) + " is controller by now"
		}
		b.insertEventColumn(words.Instant{Time: term.Began.Latest, Position: term.Began.Position}, event)
	}
}

// contextFaults returns the kills, pauses and partitions that are not among the causes, but help to
// understand the table. Only faults that were in force between the first column and the moment at
// which the anomaly became visible are considered.
//
//   - If there are causes, other faults would distract from them. So only kills qualify, and only
//     at the node of a shown access.
//   - Without causes, any of these faults qualifies at the node of a shown access. Kills also
//     qualify at a node whose row is there only for comparison.
func (b *tableBuilder) contextFaults(causes []histories.FaultSpan) (faults []*recorded.Fault) {
	from := b.columns[0].from
	to := b.columns[len(b.columns)-1].Position
	// A story of the kind Other matched no pattern, so it is not known when the anomaly became visible.
	if violating := b.ViolatingOp(); violating != nil && b.Story.Kind != divergence.Other {
		to = min(to, violating.Completed)
	}
	for i := range b.faults {
		f := &b.faults[i]
		state := stateCausedBy(f)
		isCause := slices.ContainsFunc(causes, func(cause histories.FaultSpan) bool { return cause.Start == f.Start })
		if isCause || state == "" || !f.Overlaps(from, to) {
			continue
		}
		isAtTarget := func(a *access) bool { return f.Hits(a.node()) }
		isKill := state == divergence.Dead
		hitsShownAccess := slices.ContainsFunc(b.shown, isAtTarget)
		qualifies := isKill && hitsShownAccess
		if len(causes) == 0 {
			qualifies = hitsShownAccess || (isKill && slices.ContainsFunc(b.copyReads, isAtTarget))
		}
		if qualifies {
			faults = append(faults, f)
		}
	}
	return faults
}

func (b *tableBuilder) insertEventColumn(at words.Instant, event string) {
	n, _ := slices.BinarySearchFunc(b.columns, at.Position, func(col column, position int32) int { return cmp.Compare(col.Position, position) })
	b.columns = slices.Insert(b.columns, n, column{Instant: at, from: at.Position, event: event})
}

// firstTakeover returns the first term of leadership that began between two positions and replaced
// a different node, or nil. It looks at the leaders of the first shown key if that key has its own,
// and otherwise at the leaders of the cluster.
func (b *tableBuilder) firstTakeover(from, to int32) *histories.Term {
	terms := b.shownKeys[0].terms()
	for i := 1; i < len(terms); i++ {
		if at := terms[i].Began.Position; from < at && at < to && terms[i].Node != terms[i-1].Node {
			return &terms[i]
		}
	}
	return nil
}

// hasEndedBy reports whether an access had ended by the time of column n, so that the column may show
// its value. An access that ended slightly later, but before the next column, counts too if its time
// prints the same. A read at 2.04 s thus appears in the column "2.0 s".
func (b *tableBuilder) hasEndedBy(a *access, n int) bool {
	if n < 0 || a.Completed == histories.Open {
		return false
	}
	col := &b.columns[n]
	if a.Completed <= col.Position {
		return true
	}
	// The column of a write must show the state right after that write. Suppose that 1 is written
	// at 2.01 s, 2 at 2.02 s, and a read returns 2 at 2.04 s. In the column of the first write, that
	// read would seem to return a value that had not been written.
	if slices.ContainsFunc(col.accesses, func(other *access) bool { return other.isWrite }) {
		return false
	}
	isBeforeNextColumn := n == len(b.columns)-1 || a.Completed < b.columns[n+1].from
	printsSameTime := b.TimeFormat.Text(words.Instant{Time: a.Return, Position: a.Completed}) == b.TimeFormat.Text(col.Instant)
	return isBeforeNextColumn && printsSameTime
}

// stateCausedBy returns the state of a fault's targets while it lasts, or "" if the table shows none.
func stateCausedBy(f *recorded.Fault) divergence.State {
	switch {
	case !f.Acted(): // the fault did nothing to its targets
		return ""
	case f.Traits.Any(histories.Kills | histories.CutsPower):
		return divergence.Dead
	case f.Traits.Any(histories.Pauses):
		return divergence.Paused
	case f.Traits.Any(histories.Cuts):
		return divergence.CutOff
	}
	return ""
}

// stateAt returns whether a node was dead, paused or cut off at a position, or "" if it was healthy.
// If several faults are in force, Dead wins, and otherwise the fault that began last.
func (b *tableBuilder) stateAt(node string, position int32) (state divergence.State) {
	for i := range b.faults {
		f := &b.faults[i]
		isInForce := f.Start <= position && position < f.Stop
		if isInForce && f.Hits(node) && state != divergence.Dead {
			state = cmp.Or(stateCausedBy(f), state)
		}
	}
	return state
}

// diesInTable reports whether a node was killed during the time that the table covers.
func (b *tableBuilder) diesInTable(node string) bool {
	return slices.ContainsFunc(b.faults, func(f recorded.Fault) bool {
		beginsInTable := b.columns[0].from < f.Start && f.Start < b.columns[len(b.columns)-1].Position
		return beginsInTable && f.Hits(node) && stateCausedBy(&f) == divergence.Dead
	})
}
