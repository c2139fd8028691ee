package suspects

import (
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/infer/gaps"
	"github.com/stalemate-io/stalemate/internal/reading/infer/survey"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// This file applies the rule of package gaps to the fields of operations.

// A gap is a fact that the reader has supplied for a history.
type gap struct {
	gaps.Fact
	// refine completes the choice in which a field has the fact. It returns false if the field cannot have it.
	refine func(field string, c *mapping.Choice) bool
}

// findGaps returns the facts that the reader has supplied.
func (ev *Evidence) findGaps(h *histories.History) (found []gap) {
	if h == nil || len(h.Operations) == 0 {
		return nil
	}
	if !ev.Intervals && h.Operations[0].Call == histories.UnknownTime {
		found = append(found, gap{gaps.Order, ev.refineOrder}, gap{gaps.Token, ev.refineToken})
	}
	if ev.SuppliesAmount {
		found = append(found, gap{gaps.Amount, ev.refineAmount})
	}
	switch {
	case len(h.Nodes) <= 1:
		found = append(found, gap{gaps.Node, ev.refineNode})
	case !h.HasRoleAnswers():
		found = append(found, gap{gaps.NodeRole, ev.refineRole})
	case ev.FieldOfRole["epoch"] == "":
		found = append(found, gap{gaps.Term, ev.refineTerm})
	}
	return found
}

// suspectGap returns the suspect for the fields that may have a fact.
func (ev *Evidence) suspectGap(g gap) suspect {
	return func(idle *IdleField, _ *histories.History) suspicion {
		c := g.Choice(idle.Name)
		if !g.Fits(ev.filledValues(idle.Name)) || !g.refine(idle.Name, &c) {
			return suspicion{}
		}
		return suspicion{g.Name, ev.listedValues(idle.Name)[0].First, []mapping.Choice{c}}
	}
}

// FieldsThatFit returns the unused fields whose values are of a fact's type.
func (ev *Evidence) FieldsThatFit(fact gaps.Fact) (names []string) {
	for _, idle := range ev.Idle {
		if !idle.IsIgnored && fact.Fits(ev.filledValues(idle.Name)) && len(ev.filledValues(idle.Name)) > 1 {
			names = append(names, idle.Name)
		}
	}
	return names
}

// filledValues returns the values that the survey lists for a field, except the empty text.
func (ev *Evidence) filledValues(field string) []histories.Value {
	values := xslices.ConvertAll(ev.listedValues(field), func(c *survey.ValueCount) histories.Value { return c.Value })
	return slices.DeleteFunc(values, func(v histories.Value) bool { return cell.Word(v) == "" })
}

// refineOrder accepts a field that all calls and returns have, and that is no id of their request.
func (ev *Evidence) refineOrder(field string, c *mapping.Choice) bool {
	var ofCalls, ofReturns []histories.Value
	for _, g := range ev.Survey.Groups {
		if g.Fields[field] == nil || g.Fields[field].All < g.All {
			return false
		}
		values := xslices.ConvertAll(g.Fields[field].Values, func(c *survey.ValueCount) histories.Value { return c.Value })
		if g.Calls {
			ofCalls = append(ofCalls, values...)
		} else {
			ofReturns = append(ofReturns, values...)
		}
	}
	if !ev.Indexed {
		c.ChosenOrder = mapping.ByTime
	}
	if gaps.AreDates(ofReturns) {
		return len(ofCalls) > 0
	}
	c.IsRefuted = func(_, timed *histories.History) bool { return !keepsClientOrder(timed) }
	repeated := xslices.Count(ofReturns, func(v histories.Value) bool { return slices.Contains(ofCalls, v) })
	return len(ofCalls) > 0 && 4*repeated < 3*len(ofReturns)
}

// keepsClientOrder reports whether the operations of each client are still in the order of their lines.
func keepsClientOrder(h *histories.History) bool {
	lastLine := map[int32]int{}
	for i := range h.Operations {
		op := &h.Operations[i]
		line := h.OriginOf(op).Line
		if line < lastLine[op.Process] {
			return false
		}
		lastLine[op.Process] = line
	}
	return true
}

// refineAmount accepts a field of increments. If reads have it beside their results, it is more likely about the
// request or its process.
func (ev *Evidence) refineAmount(field string, c *mapping.Choice) bool {
	c.Fields[gaps.Amount.Role] = strings.Join(append([]string{field}, ev.ValueFields...), "|")
	isOfIncrements := func(g *survey.Group) bool { return vocab.SignOf(g.Function) != 0 && g.Fields[field] != nil }
	isBesideResult := func(c *survey.ValueCount) bool { return c.Results > 0 && cell.IsFilled(c.Value) }
	if slices.ContainsFunc(ev.Survey.FieldUsage("read", field).Values, isBesideResult) {
		c.Support = mapping.WeakExcuse
	}
	return !vocab.IsMeasurement(field) && slices.ContainsFunc(ev.Survey.Groups, isOfIncrements)
}

// refineToken accepts a field of grants. With times, package flatlog reads such a log. Without them, only the model
// fenced-lock can check tokens.
func (ev *Evidence) refineToken(field string, c *mapping.Choice) bool {
	c.Mapping = ev.WithOutput(field)
	c.Text += ", which --model fenced-lock checks"
	c.MayNotFit = false
	return ev.Survey.FieldUsage("acquire", field).All > 0 && !vocab.IsMeasurement(field)
}

// refineNode accepts a field of reads if the answer may depend on the node. Even if it does not, the node tells lag from
// divergence, which is worth a question for a field that is named like a machine.
func (ev *Evidence) refineNode(field string, c *mapping.Choice) bool {
	isServer := vocab.IsCalled(field, vocab.ServerNames...)
	namesMachine := isServer || vocab.IsCalled(field, vocab.HostNames...) || lexicon.NamesMachine(vocab.LastPart(field))
	reads := ev.Survey.FieldUsage("read", field)
	if calls := ev.Survey.FindGroup("read", true); reads.All == 0 && calls != nil && calls.Fields[field] != nil {
		reads = calls.Fields[field]
	}
	c.IsRefuted = func(_, this *histories.History) bool {
		return everyoneGoesBack(this, func(op *histories.Operation) int32 { return int32(op.Node) })
	}
	isLabel := !ev.tellsOperationsApart(field) || (ev.isCircumstance(field) && !lexicon.NamesMachine(vocab.LastPart(field)))
	if !isServer && isLabel {
		c.Support = mapping.Unsupported
	}
	mayBeNode := reads.All > 0 && !reads.Many && !ev.isRemarkOnRecords(field)
	return mayBeNode && (ev.NeedsSessions || namesMachine)
}

// refineRole accepts a field with a word that can only be a role.
func (ev *Evidence) refineRole(field string, _ *mapping.Choice) bool {
	return slices.ContainsFunc(ev.filledValues(field), cell.IsRoleWord)
}

// refineTerm accepts a field that changes, unless it goes back at some node.
func (ev *Evidence) refineTerm(field string, c *mapping.Choice) bool {
	c.IsRefuted = func(_, this *histories.History) bool { return someTermGoesBack(this) }
	return len(ev.listedValues(field)) > 1 && !ev.isRemarkOnRecords(field)
}

// someTermGoesBack reports whether a node answered in a lower term than it did for that key before the request began.
func someTermGoesBack(h *histories.History) bool {
	type view struct {
		node int16
		key  int32
	}
	termOf := func(op *histories.Operation) int64 {
		term, _ := h.RoleAnswerOf(op).Epoch.Get()
		return term
	}
	latest := map[view]*histories.Operation{}
	for _, op := range answersWithRoles(h) {
		earlier := latest[view{op.Node, op.Key}]
		if earlier != nil && earlier.Precedes(op) && termOf(op) < termOf(earlier) {
			return true
		}
		latest[view{op.Node, op.Key}] = op
	}
	return false
}
