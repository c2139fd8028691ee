package convert

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/infer"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
)

// review adds the questions and notes that need the whole history. It returns an error if no choice could be checked.
func (r *reading) review() error {
	h := r.history
	r.ask(r.askAboutRounding())
	r.ask(r.askAboutOrder())
	r.ask(askAboutTypes(h, r.plan.Mapping))
	if r.options.HasRevisions() { // they were read as versions
		h.UseRevisions()
		r.account.Note("versions are revisions of the whole store, so a read has that of the last write to its key")
	} else {
		r.ask(askAboutRevisions(h, r.options.Mapping))
	}
	if r.plan.HasOwnNames {
		r.ask(askAboutAppends(h, r.plan.Mapping))
	}
	if !r.isDirect {
		r.askAboutMembers()
		noteUnusedFields(r.unusedFields(), r.account)
	}
	noteIdleParts(findIdleParts(h, r.plan.Ignore), r.account)
	noteFinalReads(h, r.account)
	lacksClosingLine := r.records.isPartial && len(r.account.Warnings) == 0 && r.plan.HasOwnNames && r.records.format == histories.JSONL.String()
	if lacksClosingLine && r.summary.Indexed && !r.isDirect { // our recorder numbers its events, and ends with that line
		r.account.Warnings = append(r.account.Warnings, histories.Note{Code: histories.CodeCutOff, Text: "there is no closing line, so the history may be cut off; everything found was read"})
	}
	for _, warning := range r.account.Warnings {
		h.Notes = xslices.AppendNew(h.Notes, warning)
	}
	return r.checkOrder()
}

// ask adds a question, unless it is nil.
func (r *reading) ask(q *mapping.Question) {
	if q != nil {
		r.account.Ask(q)
	}
}

// askAboutRounding doubts a violation that depends on the last digit of a time. A write that is logged with the
// start 100 ms and the duration 0 ms may have run from 100.9 ms to 101.8 ms. A read with the start 101 ms then need
// not see it.
func (r *reading) askAboutRounding() *mapping.Question {
	if !r.summary.HasCloseOperations || r.plan.ClockError > 0 {
		return nil
	}
	rounding := r.plan.Clock.Rounding
	return &mapping.Question{
		ID:   "rounding",
		Text: fmt.Sprintf("some operations begin within %v after the computed end of another", rounding),
		Choices: []mapping.Choice{
			{Text: "times and durations are exact", Mapping: mapping.Mapping{ChosenClockError: time.Nanosecond}},
			{Text: "they are rounded", Mapping: mapping.Mapping{ChosenClockError: rounding}, Support: mapping.Excuse},
		},
	}
}

// assumesOrderOfFile reports whether the events are in the order of their lines, although the user has not said so.
func (r *reading) assumesOrderOfFile() bool { return r.plan.Order == "" && r.summary.IsByFile }

// askAboutOrder doubts the order of lines whose times run backwards. Clients that race for a file cause that too, so it
// matters only if the two orders give different answers.
func (r *reading) askAboutOrder() *mapping.Question {
	runsBackwards := slices.ContainsFunc(r.history.Notes, func(n histories.Note) bool { return n.Code == histories.CodeTimeBackwards })
	if !runsBackwards || !r.assumesOrderOfFile() || r.summary.Indexed {
		return nil
	}
	return &mapping.Question{ID: "order", Text: "the lines are not in the order of their times", Choices: []mapping.Choice{
		{Text: "the lines give the order of events", Mapping: mapping.Mapping{ChosenOrder: mapping.ByFile}},
		{Text: "the times give the order of events", Mapping: mapping.Mapping{ChosenOrder: mapping.ByTime}, Support: mapping.Possible},
	}}
}

// checkOrder returns an error if the times contradict the order of the file.
func (r *reading) checkOrder() error {
	if !r.assumesOrderOfFile() {
		return nil
	}
	switch how := r.history.TimeContradiction(); {
	case how == "":
	case r.summary.Indexed:
		r.account.Note("the events are judged in the order of their indexes, which their times contradict: %s; see --order time", how)
	default:
		return fmt.Errorf("the times contradict the order of the file: %s; set --order time if clients' records were joined (with --clock-error if their clocks differ), or --order file if the times are wrong", how)
	}
	return nil
}

// askAboutAppends asks what appends return, in a history whose answers were passed on as they are.
func askAboutAppends(h *histories.History, m mapping.Mapping) *mapping.Question {
	appends := slices.Index(h.Functions, "append")
	if appends < 0 || m.Returns["append"] != "" {
		return nil
	}
	hasResult := func(op histories.Operation) bool {
		if int(op.F) != appends || op.Result == op.Argument {
			return false
		}
		result := h.Data.Unpack(op.Result)
		text, _ := result.AsString()
		return result.Kind() == histories.ListKind || (text != "" && vocab.UsualWords[vocab.Fold(text)] != vocab.Happened)
	}
	if !slices.ContainsFunc(h.Operations, hasResult) {
		return nil
	}
	choice := func(text, how string) mapping.Choice {
		return mapping.Choice{Text: text, Mapping: mapping.Mapping{Returns: map[string]string{"append": how}}}
	}
	return &mapping.Question{ID: "returns append", Text: "it is not clear what append returns", Choices: []mapping.Choice{
		choice("it is nothing to check", vocab.None), choice("it is the value after", vocab.ReturnsNew), choice("it is the value before", vocab.ReturnsOld),
	}}
}

// initialNames are the folded names of a member with the initial value of the keys.
var initialNames = []string{"initial", "init", "initialvalue", "initialstate", "startvalue"}

// unusedMembers returns what a JSON document has beside its records, as seed in {"seed": 1, "operations": […]}.
func (r *reading) unusedMembers() []histories.Field {
	return xslices.Filter(r.records.members, func(m histories.Field) bool {
		isInitial := vocab.IsCalled(m.Name, initialNames...) && m.Value == r.plan.Initial
		return !m.Value.IsNil() && !isInitial && !mapping.HasRelation(r.plan.Ignore, m.Name, mapping.Same)
	})
}

// askAboutMembers asks whether an unused member has further records, or the initial value.
func (r *reading) askAboutMembers() {
	for _, m := range r.unusedMembers() {
		var other mapping.Choice
		switch {
		case r.hasRecords(m.Value):
			other = mapping.Choice{Text: "it has further operations", Mapping: mapping.WithRole("list", append(slices.Clip(r.records.lists), m.Name)...)}
		case vocab.IsCalled(m.Name, initialNames...) && r.plan.Initial.IsNil():
			other = mapping.Choice{Text: "it is the initial value of the keys", Mapping: mapping.Mapping{ChosenInitial: m.Value}, Support: mapping.Possible}
		default:
			continue
		}
		r.ask(&mapping.Question{
			ID: "member " + m.Name, Field: m.Name, Text: m.Name + " stands beside the list of records",
			Choices: []mapping.Choice{{Text: "it does not matter", Mapping: mapping.Ignoring(m.Name)}, other},
		})
	}
}

// hasRecords reports whether a list begins with an object that has the field of the function or the value.
func (r *reading) hasRecords(list histories.Value) bool {
	first := table.Descend(list, []string{"0"})
	telling := slices.Concat(r.plan.Fields[vocab.Function], r.plan.Fields[vocab.Value], r.plan.Fields[vocab.Output])
	return slices.ContainsFunc(telling, func(c *table.Column) bool { return !table.Descend(first, strings.Split(c.Name, ".")).IsNil() })
}

// unusedFields returns the names of the fields and members that have no effect, and that the user has not ignored.
func (r *reading) unusedFields() []string {
	names := table.Field(infer.Unused(r.plan)).Names()
	if r.plan.HasOwnNames {
		names = slices.DeleteFunc(names, func(name string) bool { return isExplained(name, r.history) })
	}
	for _, m := range r.unusedMembers() {
		names = xslices.AppendNew(names, m.Name)
	}
	return names
}

const ignoredFields = "ignored fields: "

func noteUnusedFields(names []string, a *plan.Account) {
	if len(names) > 0 {
		a.Note("%s%s; --field gives one a role", ignoredFields, vocab.ListFirstNames(names))
	}
}
