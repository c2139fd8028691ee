package infer

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/table"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// offerOutcome is for the values of an unused field that may report a failure, in requests that so far count as
// successful. A word such as "aborted" may. So may a flag or a code, unless a read that found a value has it too.
func offerOutcome(p *plan.Plan, c *table.Column) (choices []mapping.Choice) {
	const maxValues, maxChoices = 200, 8
	if enclosedBy(c, vocab.Input) != nil { // a request is sent before its outcome is known
		return nil
	}
	values := c.Distinct(maxValues)
	choices = offerRefusal(p, c)
	if !c.Varies && c.Count >= len(p.Requests) {
		return choices
	}
	// A count of retries may be 0 or 1 too. Beside the type ok, or if it is never 0 or missing, such a number is no flag.
	isNeverUnset := c.Count >= len(p.Requests) && !slices.Contains(values, cell.Zero)
	isCount := cell.IsNumber(values[0]) && (p.HasOwnNames || isNeverUnset)
	areFlags := passes(p, vocab.Flags, c) && !isCount
	ofReads := valuesBesideResults(p, c)
	// A status has one code for success, which reads and changes share. In our own format, the type is the status.
	mayBeStatus := !p.HasOwnNames && !vocab.HasStandardName(c.Name, vocab.Node)
	isStatus := mayBeStatus && len(ofReads) == 1 && hasSuccessfulRequest(p, c, ofReads[0], func(r plan.Request) bool { return !vocab.Observes(r.Name) })
	// A number such as 412 may be a pid. As a status of HTTP, it stands beside codes of success, or only in some lines.
	hasSuccessCode := slices.ContainsFunc(values, func(v histories.Value) bool { return codeOf(v)/100 == 2 })
	hasOtherNumbers := slices.ContainsFunc(values, func(v histories.Value) bool { return codeOf(v) >= 600 })
	isHTTP := !hasOtherNumbers && (hasSuccessCode || c.Count < len(p.Requests))
	for _, v := range values {
		isOtherCode := (areFlags || isStatus) && !slices.Contains(ofReads, v)
		isErrorCode := isHTTP && vocab.StatusCodes[codeOf(v)] > vocab.Absent
		mayFail := isOtherCode || isErrorCode || lexicon.MayBeFailure(cell.Word(v))
		if mayFail && len(choices) < maxChoices && hasSuccessfulRequest(p, c, v, func(plan.Request) bool { return true }) {
			word := c.Name + ":" + cell.Word(v)
			choices = append(choices, asFailure(c, v, word), mapping.Choice{
				Text:    "the outcome is unknown where " + cell.DescribeValue(c.Name, v),
				Mapping: mapping.WithWord(word, vocab.MeaningNames[vocab.Uncertain]), Support: mapping.Excuse,
			})
		}
	}
	// One role covers several values that report failures, also words that are unknown.
	saysSuccess := slices.ContainsFunc(values, func(v histories.Value) bool { return p.MeaningOf(v) == vocab.Happened })
	hasFailures := len(choices) > 1
	hasCodesForBoth := hasFailures && hasSuccessCode
	switch {
	case len(ofReads) > 1:
	case areFlags || saysSuccess || hasCodesForBoth:
		choices = append(choices, asRole(p, vocab.Outcome, "it says whether a request succeeded", mapping.Excuse, c)...)
		if areFlags && !slices.ContainsFunc(ofReads, cell.IsTrue) {
			choices = append(choices, asRole(p, vocab.Unknown, "it marks an unknown outcome", mapping.Excuse, c)...)
		}
	case len(ofReads) == 0 && (hasFailures || hasRareWords(p, c)):
		choices = append(choices, asRole(p, vocab.Error, "it is the error", mapping.Excuse, c)...)
	}
	// A flag may be left out where it is false.
	if areFlags && !c.Varies && cell.IsTrue(values[0]) {
		first := xslices.Find(p.Requests, func(r plan.Request) bool { return isPresent(r.In(table.Field{c})) })
		if hasSuccessfulRequest(p, c, histories.Nil, func(r plan.Request) bool { return r.Name == first.Name }) {
			choices = append(choices, asFailure(c, histories.Nil, mapping.ScopedWord(first.Name, c.Name, "")))
		}
	}
	return choices
}

// hasRareWords reports whether a column has words, but only in some of the requests of each function.
func hasRareWords(p *plan.Plan, c *table.Column) bool {
	if p.Kind != vocab.Requests || cell.IsNumber(c.At(c.First)) {
		return false
	}
	lacksIt := map[string]bool{}
	for _, r := range p.Requests {
		lacksIt[r.Name] = lacksIt[r.Name] || !cell.IsFilled(r.In(table.Field{c}))
	}
	return !slices.Contains(slices.Collect(maps.Values(lacksIt)), false)
}

// codeOf returns 0 for a value that is no whole number.
func codeOf(v histories.Value) int64 {
	code, _ := v.AsInt()
	return code
}

// offerRefusal is for a flag that is false in a cas or an acquire. Other requests may have false only because they do not
// use the flag.
func offerRefusal(p *plan.Plan, c *table.Column) []mapping.Choice {
	field := table.Field{c}
	refused := xslices.Find(p.Requests, func(r plan.Request) bool {
		return r.Succeeded() && vocab.IsConditional(r.Name) && cell.IsFalse(r.In(field))
	})
	if refused.Function == nil || !passes(p, vocab.Flags, c) {
		return nil
	}
	v := refused.In(field)
	choice := asFailure(c, v, mapping.ScopedWord(refused.Name, c.Name, cell.Word(v)))
	choice.Support = mapping.Excuse
	return []mapping.Choice{choice}
}

// valuesBesideResults returns up to two values that a column has in reads that found a value.
func valuesBesideResults(p *plan.Plan, c *table.Column) (values []histories.Value) {
	for _, r := range p.Requests {
		v := r.In(table.Field{c})
		if isPresent(v) && !slices.Contains(values, v) && vocab.Observes(r.Name) && cell.HasResult(r.Answer()) {
			values = append(values, v)
		}
		if len(values) == 2 {
			break
		}
	}
	return values
}

func hasSuccessfulRequest(p *plan.Plan, c *table.Column, v histories.Value, such func(plan.Request) bool) bool {
	return slices.ContainsFunc(p.Requests, func(r plan.Request) bool {
		return r.Succeeded() && !r.IsMarker() && r.In(table.Field{c}) == v && such(r)
	})
}

func asFailure(c *table.Column, v histories.Value, word string) mapping.Choice {
	return mapping.Choice{
		Text:    "a request did not happen where " + cell.DescribeValue(c.Name, v),
		Mapping: mapping.WithWord(word, vocab.MeaningNames[vocab.Refused]), Support: mapping.Possible,
	}
}
