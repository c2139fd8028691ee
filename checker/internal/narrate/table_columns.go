package narrate

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/checker/divergence"
	"github.com/stalemate-io/stalemate/checker/internal/recorded"
	"github.com/stalemate-io/stalemate/checker/internal/words"
	"github.com/stalemate-io/stalemate/histories"
)

// This file makes the columns of a story's table (see table.go). There is a column for each moment
// at which a shown read or write happened, and for a few faults and changes of leader. A position
// is the index of an event in the history, and a copy is one node as seen through one read path.

// column is one moment of the table. Time is not to scale there: a proof may have a write at 8 s,
// and two reads at 38 s that are a millisecond apart.
type column struct {
	// instant is the time and position of the column's last access, and from is the position of its first.
	instant
	from     int32
	accesses []*access
	// event describes a fault or a change of leader. Such a column has no accesses.
	event string
}

const maxFaultColumns = 2

// addAccessColumns puts each shown access into a column. Accesses whose times print the same share
// a column. But two writes, or two reads of one copy, get separate columns, because their order
// matters. The exception is accesses of one transaction to different keys.
func (b *tableBuilder) addAccessColumns() {
	slices.SortStableFunc(b.shown, func(x, y *access) int { return cmp.Compare(b.instantOf(x).position, b.instantOf(y).position) })
	for _, a := range b.shown {
		at := b.instantOf(a)
		needsOwn := func(other *access) bool {
			isSameCopy := other.isWrite == a.isWrite && (a.isWrite || other.observer() == a.observer())
			return isSameCopy && (other.Operation != a.Operation || other.key == a.key)
		}
		n := len(b.columns)
		if n == 0 || b.instantText(b.columns[n-1].instant) != b.instantText(at) || slices.ContainsFunc(b.columns[n-1].accesses, needsOwn) {
			b.columns = append(b.columns, column{from: at.position})
		}
		last := &b.columns[len(b.columns)-1]
		last.instant = at
		last.accesses = append(last.accesses, a)
	}
}

// addEventColumns adds columns for the faults that are most relevant to the story, and for the first
// change of leader during it. causes are the faults that package incident considers possible causes.
// They come first. The other faults are shown only as context, if they hit a node in the table.
func (b *tableBuilder) addEventColumns(causes []histories.FaultSpan) {
	from := b.columns[0].from
	to := b.columns[len(b.columns)-1].position
	if violating := b.ViolatingOp(); violating != nil && b.Story.Kind != divergence.Other {
		to = min(to, violating.Completed)
	}
	var faults []*recorded.Fault
	for _, cause := range causes {
		faults = append(faults, &recorded.Fault{FaultSpan: cause})
	}
	for i := range b.faults {
		f := &b.faults[i]
		isCause := slices.ContainsFunc(causes, func(cause histories.FaultSpan) bool { return cause.Start == f.Start })
		isHit := func(a *access) bool { return f.Hits(a.node()) }
		kills := stateCausedBy(f) == divergence.Dead
		matters := kills && slices.ContainsFunc(b.shown, isHit)
		if len(causes) == 0 {
			matters = slices.ContainsFunc(b.shown, isHit) || (kills && slices.ContainsFunc(b.copyReads, isHit))
		}
		if matters && !isCause && stateCausedBy(f) != "" && f.Overlaps(from, to) {
			faults = append(faults, f)
		}
	}
	for _, f := range faults[:min(len(faults), maxFaultColumns)] {
		event := "fault: " + f.Title()
		if f.Effect() != "" && len(f.Targets) == 1 {
			event = words.Node(f.Targets[0]) + " " + f.Effect()
		}
		b.insertEventColumn(instant{f.From, f.Start}, event)
	}
	if term := b.firstTakeover(b.columns[0].from, b.columns[len(b.columns)-1].position); term != nil {
		event := words.Node(term.Node) + " leads by now"
		if b.Data == Leaderships && term.Key.IsNil() {
			event = words.Node(term.Node) + " is controller by now"
		}
		b.insertEventColumn(instant{term.Began.Latest, term.Began.Position}, event)
	}
}

func (b *tableBuilder) insertEventColumn(at instant, event string) {
	n, _ := slices.BinarySearchFunc(b.columns, at.position, func(col column, position int32) int { return cmp.Compare(col.position, position) })
	b.columns = slices.Insert(b.columns, n, column{instant: at, from: at.position, event: event})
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

// hasEndedBy reports whether an access had ended by the time of column n. An access that ended
// slightly later counts too if its time prints the same.
func (b *tableBuilder) hasEndedBy(a *access, n int) bool {
	if n < 0 || a.Completed == histories.Open {
		return false
	}
	isBeforeNext := n == len(b.columns)-1 || a.Completed < b.columns[n+1].from
	readsTheSame := b.instantText(instant{a.Return, a.Completed}) == b.instantText(b.columns[n].instant)
	// That tolerance does not apply to a column with a write. The row of writes shows that write,
	// and a later access might reflect a newer one.
	hasWrite := slices.ContainsFunc(b.columns[n].accesses, func(other *access) bool { return other.isWrite })
	return a.Completed <= b.columns[n].position || (isBeforeNext && readsTheSame && !hasWrite)
}

// stateCausedBy returns the state of a fault's targets while it lasts, or "" if the table shows none.
func stateCausedBy(f *recorded.Fault) divergence.State {
	switch {
	case !f.Acted():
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

// stateAt returns the state of a node at a position. If several faults are in force, Dead wins.
func (b *tableBuilder) stateAt(node string, position int32) (state divergence.State) {
	for i := range b.faults {
		if f := &b.faults[i]; f.Start <= position && position < f.Stop && f.Hits(node) && state != divergence.Dead {
			state = cmp.Or(stateCausedBy(f), state)
		}
	}
	return state
}

// diesInTable reports whether a node was killed during the time that the table covers.
func (b *tableBuilder) diesInTable(node string) bool {
	return slices.ContainsFunc(b.faults, func(f recorded.Fault) bool {
		return f.Hits(node) && stateCausedBy(&f) == divergence.Dead && b.columns[0].from < f.Start && f.Start < b.columns[len(b.columns)-1].position
	})
}
