package divergencetest

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/divergence"
)

// column is the events that the label of a moment can mean.
type column struct{ from, to int }

func (s *story) confirmCopies(c *divergence.Copies, proof *checker.Anomaly) {
	columns := s.columns(c.Moments)
	isShown := map[int]bool{}
	for _, lane := range c.Lanes {
		s.require(len(lane.Cells) == len(columns), "the lane %s has %d cells", lane.Name, len(lane.Cells))
		previous := columns[0]
		for i, cell := range lane.Cells {
			s.confirmCell(lane, cell, previous, columns[i])
			previous = columns[i]
			if cell.Index != nil {
				isShown[*cell.Index] = true
			}
		}
	}
	for _, f := range s.Facts {
		s.require(isShown[f.Index], "the %s in event %d has no cell", f.Role, f.Index)
	}
	if proof != nil {
		for _, w := range proof.Witness {
			s.require(isShown[w.Index], "event %d of the proof of %s has no cell", w.Index, proof.Kind)
		}
	}
}

func (s *story) columns(moments []divergence.Moment) (columns []column) {
	for i, m := range moments {
		at := column{len(s.events) - 1, 0}
		var faults []string
		for position, e := range s.events {
			if s.isTime(m.Label, position) {
				at = column{min(at.from, position), position}
				faults = append(faults, e.fault)
			}
		}
		s.require(faults != nil && (i == 0 || columns[i-1].from <= at.to), "the moment %s is out of order", m.Label)
		isKill := slices.Contains(faults, "start-kill "+strings.TrimSuffix(m.Event, " was killed"))
		isSettled := m.Event == "the system had settled" && s.isSettledBy(at.to)
		s.require(m.Event == "" || isKill || isSettled, "not at %s: %s", m.Label, m.Event)
		columns = append(columns, at)
	}
	return columns
}

func (s *story) confirmCell(lane divergence.Lane, cell divergence.Cell, previous, at column) {
	require := func(isTrue bool, what string) {
		s.require(isTrue, "wrong %s of the cell %q (%s, %s) of %s %s at event %d",
			what, cell.Text, cell.Mark, cell.Note, lane.Name, lane.Key, at.to)
	}
	sometime := func(is func(position int) bool) bool {
		for position := at.from; position <= at.to; position++ {
			if is(position) {
				return true
			}
		}
		return false
	}
	// A node that answers is alive, even if its kill is recorded already.
	isDead := cell.State == divergence.Dead
	require(sometime(func(p int) bool { return (s.isDead(lane.Name, p) && cell.Index == nil) == isDead }), "state")
	own := those(slices.Concat(s.reads, s.writes), func(a *access) bool {
		isOfCopy := a.owner() == lane.Name && (lane.Part == "path "+a.path || lane.Part == a.path)
		return a.isWrite == lane.OfWrites && isKey(lane.Key, a) && (a.isWrite || isOfCopy)
	})
	text, sum, hasSum := strings.Cut(cell.Text, "sum ")
	require(!hasSum || sometime(func(p int) bool { return s.sumBy(lane.Key, p) == number(sum) }), "sum")
	// The lanes of a log leave out the polls of other offsets.
	isRecent := func(a *access) bool {
		hasCell := slices.ContainsFunc(lane.Cells, func(c divergence.Cell) bool {
			return c.Index != nil && *c.Index == a.invoked
		})
		return s.data != logs && !hasCell && previous.to < a.completed && a.completed <= at.from
	}
	if cell.Index == nil {
		require(text == "" && cell.Mark == "", "text")
		require(lane.OfWrites || isDead || !some(own, isRecent), "emptiness")
		return
	}
	text = strings.TrimSuffix(strings.TrimPrefix(strings.TrimPrefix(text, "add "), "append "), ", ")
	a := first(those(own, func(a *access) bool { return a.invoked == *cell.Index && s.isValue(text, a) }))
	if a == nil {
		require(false, "lane or value")
		return
	}
	require(a.invoked <= at.to && (a.isWrite || (previous.from <= a.completed && a.completed <= at.to)), "column")
	require(s.isMarkTrue(cell.Mark, a) || cell.Note == "stale in the end", "mark") // the note is confirmed next
	require(s.isNoteTrue(cell.Note, a), "note")
	require(lane.Name != "lost" || s.isUnlogged(a), "lane")
	if a.isWrite {
		isNewer := func(w *access) bool {
			return w.outcome == "ok" && w.completed <= at.from && a.completed < w.invoked && !s.isUnlogged(w)
		}
		require(cell.Mark != "" || (a.outcome == "ok" && !some(own, isNewer)), "newest write")
		return
	}
	require(!some(own, func(r *access) bool { return isRecent(r) && r.completed > a.completed }), "last answer")
	require(s.isTime(cell.Earlier, a.completed) || (cell.Earlier == "" && at.from <= a.completed), "time")
	if cell.RecordsBehind != nil {
		require(s.hasOffsets && 0 <= *cell.RecordsBehind && int(*cell.RecordsBehind) <= a.recordsBehind, "number of records")
	}
}

func (s *story) isMarkTrue(mark divergence.Mark, a *access) bool {
	switch {
	case mark == divergence.Behind:
		return s.isWrong(a)
	case mark != divergence.Wrong:
		return true
	case a.isWrite:
		return slices.Contains(s.rivals, a) || (s.Kind == divergence.Lost && a == s.missed)
	case s.isOfOtherKey(a):
		return s.isStale(a)
	case s.rivals != nil:
		return s.culprit == nil || a == s.culprit || (sameCopy(a, s.culprit) && !slices.Contains(s.rivals, a))
	}
	return s.isWrong(a) && (s.isFinal(a) || a.owner() == s.wrong.owner())
}

func (s *story) isNoteTrue(note string, a *access) bool {
	isOfKind := func(kind divergence.Kind) bool { return s.Kind == kind && slices.Contains(s.candidates("r"), a) }
	switch note {
	case "":
		return true
	case "failed":
		return a.outcome == "fail"
	case "not acknowledged":
		return a.outcome == "info"
	case "acknowledged, but lost", "acknowledged by " + a.node + ", but lost", "earlier change":
		return a == s.missed || some(s.changes, func(w *access) bool { return s.precedes(a, w) })
	case "later change":
		return some(s.changes, func(w *access) bool { return s.precedes(w, a) })
	case "concurrent", "concurrent, through " + a.node:
		return some(except(s.writes, a), func(w *access) bool { return w.invoked < a.completed && a.invoked < w.completed })
	case "has the later change":
		return some(except(s.changes, s.missed), func(w *access) bool { return s.includes(a, w) })
	case "has the lost write":
		return s.shows(a, s.missed)
	case "this value was lost":
		return some(s.writes, func(w *access) bool { return w.outcome == "ok" && s.shows(a, w) })
	case "has the change", "healed":
		return s.Kind == "" || s.rivals != nil || s.isRight(a)
	case "stale", "lacks the lost write", "lacks additions", "lacks the change too", "still wrong", "never caught up":
		return s.isWrong(a)
	case "stale in the end":
		return s.isFinal(a) && some(s.writes, func(w *access) bool { return w.key == a.key && s.lacks(a, w) })
	case "still lacks it":
		return some(s.changes, func(w *access) bool { return s.lacks(a, w) })
	case "in place of the lost message", "in place of the lost write":
		return a.version == s.missed.version
	case "acknowledged, but never delivered":
		return a == s.missed && !some(s.reads, func(r *access) bool { return s.shows(r, a) })
	case "past that message":
		return a.version > s.missed.version
	case "differs", "still differs", "differs at the end":
		return some(s.facts, func(b *access) bool { return !b.isWrite && b.key == a.key && b.value != a.value })
	case "fits no order":
		return s.Kind == divergence.Other
	case "never written":
		return isOfKind(divergence.NeverWritten)
	case "opposite order":
		return isOfKind(divergence.OppositeOrders)
	case "skipped the earlier change":
		return isOfKind(divergence.Skipped)
	case "went back":
		return isOfKind(divergence.WentBack)
	}
	if expected, ok := strings.CutPrefix(note, "expected "); ok {
		return a.expected == expected
	}
	words := strings.Fields(note) // as epoch 3
	return len(words) == 3 && words[0] == "as" && number(words[2]) == a.version
}
