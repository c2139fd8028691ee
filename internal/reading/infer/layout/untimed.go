package layout

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// lacksCalls reports whether the records of a layout for events name their clients, and none is a call. An unknown
// word may be that for a call.
func (l *Layout) lacksCalls(s *Sample) bool {
	mayBeCall := func(v histories.Value) bool { return l.MeaningOf(v) == vocab.Called || l.MeaningOf(v) == 0 }
	return !l.Intervals && l.BestNameForRole("process", s.Names) != "" && !s.anyValue(l.FirstField("type"), mayBeCall)
}

// orderField returns a field that has to grow within each client, or "".
func (l *Layout) orderField(s *Sample) string {
	return cmp.Or(l.BestNameForRole("index", s.Names), l.BestNameForRole("time", s.Names), l.BestNameForRole("call", s.Names), l.BestNameForRole("return", s.Names))
}

// findRegisters reports whether some operations are on single registers, and returns the functions of the others.
func (l *Layout) findRegisters(s *Sample) (found bool, others []string) {
	s.forEachRecord(l, func(c *Columns, f string) {
		if slices.Contains([]string{"read", "write", "cas", "delete"}, f) && !cell.IsSteps(c.Get(ValueRole)) {
			found = true
		} else if f != vocab.None && !IsOfFaults(c) {
			others = append(others, f)
		}
	})
	return found, others
}

// IsOfFaults reports whether the record in the columns is about a fault or a leader.
func IsOfFaults(c *Columns) bool { return cell.IsFaultProcess(c.Get(ProcessRole)) }

// mayShowCalls returns the fields without a role, which may be times or tell calls from returns. With
// our own names, the type would do that.
func (l *Layout) mayShowCalls(s *Sample) []string {
	if l.FirstField("process") == "process" && l.FirstField("outcome") == "type" {
		return nil
	}
	return vocab.FilterNames(s.Names, func(name string) bool { return l.isExtra(name) && !l.opensField(name) && !l.HasWordsFor(name) })
}
