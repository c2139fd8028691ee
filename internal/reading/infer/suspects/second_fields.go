package suspects

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/infer/survey"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// A file may have two fields with usual names for one role, as JMeter's elapsed and Latency are. The layout takes the
// first, and the second is another interpretation.

// suspectSecondField returns the suspicion that a field has the role for which another field was detected.
func (ev *Evidence) suspectSecondField(idle *IdleField, _ *histories.History) (s suspicion) {
	if idle.Name == vocab.CollectorTime { // the program's own time is always the better one
		return s
	}
	values := ev.listedValues(idle.Name)
	for _, role := range []string{"duration", "call", "return", "time", "value", "process", "node"} {
		// If the collector's time was taken, the line's own has an unusual name.
		hasFittingName := ev.Given.BestNameForRole(role, []string{idle.Name}) != "" || (ev.FieldOfRole[role] == vocab.CollectorTime && vocab.NamesTimeOfLine(idle.Name))
		if ev.Given.IsRoleGiven(role) || ev.FieldOfRole[role] == "" || len(values) < 2 || !hasFittingName {
			continue
		}
		c := mapping.WithRole("it has the role "+role+" in place of "+ev.FieldOfRole[role], role, idle.Name)
		c.Support = mapping.WeakExcuse
		switch {
		case role == "duration" && ev.growsLikeClock(idle.Name), (role == "process" || role == "node") && !ev.NeedsSessions:
			continue
		case role == "value":
			c.IsRefuted = func(first, this *histories.History) bool {
				return scattersReads(first, this, 0) || !someReadHasResult(this)
			}
		case role == "process" || role == "node":
			c.Support = mapping.Unsupported
		}
		return suspicion{"the " + role, values[0].First, []mapping.Choice{c}}
	}
	return s
}

// listedValues returns the different values that the survey lists for a field.
func (ev *Evidence) listedValues(field string) (values []*survey.ValueCount) {
	for _, g := range ev.Survey.Groups {
		for _, c := range g.ValueCounts(field) {
			if !c.Value.IsNil() && !slices.ContainsFunc(values, func(other *survey.ValueCount) bool { return other.Value == c.Value }) {
				values = append(values, c)
			}
		}
	}
	return values
}

// growsLikeClock reports whether the first values of a field grow from line to line, as the time since the start does.
func (ev *Evidence) growsLikeClock(field string) bool {
	values := ev.listedValues(field)
	slices.SortFunc(values, func(a, b *survey.ValueCount) int { return cmp.Compare(a.First.Line, b.First.Line) })
	repeats := slices.ContainsFunc(values, func(c *survey.ValueCount) bool { return c.All > 1 })
	return len(values) > 2 && !repeats && slices.IsSortedFunc(values, func(a, b *survey.ValueCount) int {
		x, _ := cell.ParseDuration(a.Value)
		y, _ := cell.ParseDuration(b.Value)
		return cmp.Or(cmp.Compare(x.Whole, y.Whole), cmp.Compare(x.Part, y.Part))
	})
}
