package suspects

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/infer/survey"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// suspectResult returns the suspicion that a field is what an operation returned.
func (ev *Evidence) suspectResult(idle *IdleField, h *histories.History) (s suspicion) {
	if ev.Given.IsRoleGiven("output") || ev.isInRequests(idle.Name) {
		return s
	}
	c := mapping.Choice{Text: "it is the result", Mapping: ev.WithOutput(idle.Name)}
	reads := ev.valuesOfReads(idle.Name)
	hasResults := survey.FactTests[survey.ReadsHaveResults](ev.Survey, survey.Fact{}) || (h != nil && someReadHasResult(h))
	isBesideResults := slices.ContainsFunc(reads, func(c *survey.ValueCount) bool { return c.Results > 0 })
	isWritten := func(c *survey.ValueCount) bool { return ev.Survey.Written[c.Value] || c.Value == ev.InitialValue }
	switch u := ev.Survey.FieldUsage("read", idle.Name); {
	case len(reads) == 0:
	case isBesideResults: // which may be only what the client hoped for
		differing := ev.Survey.CountReturns("read").Results - u.Echoes
		if ev.isOfChanges(idle.Name) || differing == 0 || !slices.ContainsFunc(reads, isWritten) {
			break
		}
		if slices.Equal(ev.Outputs, ev.ValueFields) {
			c.Fields["output"] = idle.Name // even where it is empty
		}
		hasOthers := slices.ContainsFunc(reads, func(c *survey.ValueCount) bool { return !isWritten(c) })
		if differing > u.Echoes+1 || (hasOthers && u.Echoes == 0) { // a client mostly gets what it hoped for
			c.Support = mapping.Unsupported
		}
		return suspicion{"a result", reads[0].First, []mapping.Choice{c}}
	case idle.hint == lexicon.Result,
		!ev.isOfChanges(idle.Name) && (!hasResults || slices.ContainsFunc(reads, isWritten) || (ev.Explicit && len(reads) > 1)):
		return suspicion{"a result", reads[0].First, []mapping.Choice{c}}
	}
	if first, ok := ev.resultOfChanges(idle); ok && (!ev.OwnNames || vocab.IsCalled(idle.Name, vocab.Roles["output"]...)) {
		return suspicion{"a result", first, []mapping.Choice{c}}
	}
	return s
}

// isValue reports whether what a field has could be the value of a key.
func (ev *Evidence) isValue(v histories.Value) bool {
	return cell.IsFilled(v) && (ev.Survey.Written[v] || cell.IsNumber(v) || !cell.LooksLikeOutcome(v))
}

// valuesOfReads returns what successful reads have in a field, if it could be their result.
func (ev *Evidence) valuesOfReads(field string) (values []*survey.ValueCount) {
	for _, g := range ev.Survey.Groups {
		for _, c := range g.ValueCounts(field) {
			isZeroResult := c.Value == cell.Zero && c.Results == 0 && (ev.Survey.Written[cell.Zero] || ev.HasSteps())
			if !g.Calls && vocab.IsCalledForResult(g.Function) && c.Happened > 0 && (isZeroResult || ev.isValue(c.Value)) {
				values = append(values, c)
			}
		}
	}
	return values
}

// isOfChanges reports whether changes have more in a field than the value that they wrote, a word or a sum.
func (ev *Evidence) isOfChanges(field string) bool {
	readsHaveWritten := ev.Survey.FieldUsage("read", field).HasValue(func(v histories.Value) bool { return ev.Survey.Written[v] })
	return slices.ContainsFunc(ev.Survey.Groups, func(g *survey.Group) bool {
		return !g.Calls && !vocab.IsCalledForResult(g.Function) && slices.ContainsFunc(g.ValueCounts(field), func(c *survey.ValueCount) bool {
			isWord := cell.IsMessage(c.Value) && !ev.Survey.Written[c.Value] && readsHaveWritten
			return ev.isValue(c.Value) && c.Echoes < c.All && !isWord && !(lacksSums(g) && cell.IsNumber(c.Value))
		})
	})
}

// lacksSums reports whether a group has increments, none of which returned a sum.
func lacksSums(g *survey.Group) bool { return vocab.SignOf(g.Function) != 0 && g.Sums == 0 }

// WithOutput returns the mapping in which one more field has results.
func (ev *Evidence) WithOutput(name string) mapping.Mapping {
	fields := map[string]string{"output": strings.Join(append([]string{name}, ev.Outputs...), "|")}
	if slices.ContainsFunc(ev.ValueFields, func(value string) bool { return slices.Contains(ev.Outputs, value) }) {
		fields["value"] = strings.Join(ev.ValueFields, "|") // a field that is given one role is not detected for another
	}
	return mapping.Mapping{Fields: fields}
}

// HasSteps reports whether some function is an increment or a decrement.
func (ev *Evidence) HasSteps() bool {
	return slices.ContainsFunc(ev.Survey.Groups, func(g *survey.Group) bool { return vocab.SignOf(g.Function) != 0 })
}

func (ev *Evidence) hasTransfers() bool { return ev.Survey.FindGroup("transfer", false) != nil }

func someReadHasResult(h *histories.History) bool {
	return slices.ContainsFunc(h.Operations, func(op histories.Operation) bool {
		return op.Outcome == histories.Happened && vocab.IsCalledForResult(h.Functions[op.F]) && !h.Data.Unpack(op.Result).IsNil()
	})
}

// resultOfChanges reports whether a field could be the old or new value that a change returned.
func (ev *Evidence) resultOfChanges(idle *IdleField) (first mapping.Example, ok bool) {
	for _, g := range ev.Survey.Groups {
		u := g.Fields[idle.Name]
		if u == nil || g.Calls || vocab.IsCalledForResult(g.Function) {
			continue
		}
		isNamed := idle.hint == lexicon.Result && (len(u.Values) > 1 || (!ev.Explicit && vocab.SignOf(g.Function) != 0) || g.Function == "append")
		for _, c := range u.Values {
			isSum := lacksSums(g) && cell.IsNumber(c.Value) && (len(u.Values) > 1 || ev.Survey.FieldUsage("read", idle.Name).Results == 0)
			isOldValue := mapping.HasRelation(ev.Answers, idle.Name, mapping.Within) && ev.Survey.Written[c.Value] && !cell.IsFlag(c.Value) && ev.Survey.FieldUsage("read", idle.Name).Results == 0
			if c.Happened > 0 && ((isNamed && !ev.Explicit) || (ev.isValue(c.Value) && !cell.IsMap(c.Value) && (isNamed || isSum || isOldValue))) {
				return c.First, true
			}
		}
	}
	return first, false
}

// OnlyResultField returns the field without a role that has the results of reads, if they have none
// elsewhere and there is no doubt about it.
func (ev *Evidence) OnlyResultField() string {
	var found []string
	for _, idle := range ev.Idle {
		reads := ev.valuesOfReads(idle.Name)
		if len(reads) == 0 || idle.IsIgnored || vocab.IsMeasurement(idle.Name) || ev.isInRequests(idle.Name) || slices.ContainsFunc(reads, func(c *survey.ValueCount) bool { return c.Results > 0 }) {
			continue
		}
		isNamed := ev.Given.BestNameForRole("output", []string{idle.Name}) != "" || (idle.hint == lexicon.Result && !ev.Explicit)
		wasWritten := slices.ContainsFunc(reads, func(c *survey.ValueCount) bool { return !cell.IsFlag(c.Value) && ev.Survey.Written[c.Value] })
		isState := ev.hasTransfers() && (cell.IsMap(reads[0].Value) || vocab.IsCalled(idle.Name, vocab.BalanceWords...))
		if isNamed || isState || (wasWritten && !ev.Explicit && !ev.isOfChanges(idle.Name) && !survey.FactTests[survey.ReadsHaveResults](ev.Survey, survey.Fact{})) {
			found = append(found, idle.Name)
		}
	}
	if len(found) != 1 {
		return ""
	}
	return found[0]
}
