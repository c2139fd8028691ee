package formats

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/lexicon"
)

// suspectResult returns the suspicion that a field is what an operation returned.
func (r *reading) suspectResult(idle *idleField, h *histories.History) (s suspicion) {
	if _, given := r.Fields["output"]; given || r.isInRequests(idle.name) {
		return s
	}
	first, ok := r.resultOfReads(idle, h)
	if !ok && (!r.ownNames || isCalled(idle.name, roles["output"]...)) {
		first, ok = r.resultOfChanges(idle)
	}
	if !ok {
		return s
	}
	return suspicion{"a result", first, []choice{{text: "it is the result", Mapping: r.withOutput(idle.name)}}}
}

// withOutput returns the mapping in which one more field has results.
func (r *reading) withOutput(name string) Mapping {
	fields := map[string]string{"output": strings.Join(append([]string{name}, r.outputs...), "|")}
	if slices.ContainsFunc(r.valueFields, func(value string) bool { return slices.Contains(r.outputs, value) }) {
		fields["value"] = strings.Join(r.valueFields, "|") // a field that is given one role is not detected for another
	}
	return Mapping{Fields: fields}
}

// resultOfReads reports whether a field stands where reads have no result, and could be theirs.
func (r *reading) resultOfReads(idle *idleField, h *histories.History) (first example, ok bool) {
	if idle.hint == lexicon.Measure || idle.hint == lexicon.Place {
		return first, false
	}
	var values []*valueCount
	inChanges := false
	for _, g := range r.survey.groups {
		u := g.fields[idle.name]
		if u == nil || g.calls {
			continue
		}
		for _, c := range u.values {
			isZeroResult := c.value == zero && answers(g.function) && c.results == 0 && (r.survey.written[zero] || r.hasSteps())
			isValue := isZeroResult || (isFilled(c.value) && (r.survey.written[c.value] || isNumber(c.value) || !looksLikeOutcome(c.value)))
			switch {
			case !isValue:
			case !answers(g.function):
				inChanges = true
			case c.results > 0:
				return first, false
			case c.happened > 0:
				values = append(values, c)
			}
		}
	}
	if len(values) == 0 {
		return first, false
	}
	wasWritten := slices.ContainsFunc(values, func(c *valueCount) bool { return r.survey.written[c.value] })
	hasResults := factTests[readsHaveResults](r.survey, fact{}) || (h != nil && someReadHasResult(h))
	isPeculiar := !inChanges && (wasWritten || !hasResults || (r.explicit && len(values) > 1))
	return values[0].first, idle.hint == lexicon.Result || isPeculiar || (!hasResults && (wasWritten || (r.hasSteps() && isNumber(values[0].value))))
}

// hasSteps reports whether some function is an increment or a decrement.
func (r *reading) hasSteps() bool {
	return slices.ContainsFunc(r.survey.groups, func(g *group) bool { return signOf(g.function) != 0 })
}

func someReadHasResult(h *histories.History) bool {
	return slices.ContainsFunc(h.Operations, func(op histories.Operation) bool {
		return op.Outcome == histories.Happened && answers(h.Functions[op.F]) && !h.Data.Unpack(op.Result).IsNil()
	})
}

// resultOfChanges reports whether a field could be the old or new value that a change returned.
func (r *reading) resultOfChanges(idle *idleField) (first example, ok bool) {
	for _, g := range r.survey.groups {
		u := g.fields[idle.name]
		if u == nil || g.calls || answers(g.function) {
			continue
		}
		isStep := signOf(g.function) != 0
		isSum := isStep && (idle.hint == lexicon.NoHint || isCalled(idle.name, "count"))
		isInAnswer := relates(r.answers, idle.name, within) && idle.hint == lexicon.NoHint
		for _, c := range u.values {
			isValue := c.happened > 0 && isFilled(c.value) && !isMap(c.value) && (isNumber(c.value) || !looksLikeOutcome(c.value))
			switch {
			case idle.hint == lexicon.Result && !r.explicit && c.happened > 0 && (len(u.values) > 1 || isStep):
				return c.first, true
			case !isValue:
			case isSum && isNumber(c.value) && (len(u.values) > 1 || r.survey.usage("read", idle.name).results == 0):
				return c.first, true
			case isInAnswer && r.survey.written[c.value] && !isFlag(c.value):
				return c.first, true
			case idle.hint == lexicon.Result && (len(u.values) > 1 || g.function == "append"):
				return c.first, true
			}
		}
	}
	return first, false
}

// askAboutAppends asks what appends return, in a history whose answers were passed on as they are.
func (r *reading) askAboutAppends(h *histories.History, file string) {
	appends := slices.Index(h.Functions, "append")
	if _, given := r.Returns["append"]; given || appends < 0 || !r.ownNames {
		return
	}
	for i := range h.Operations {
		op := &h.Operations[i]
		if int(op.F) != appends || op.Result == op.Argument {
			continue
		}
		result := h.Data.Unpack(op.Result)
		if text, isText := result.AsString(); isText && text != "" && r.meaning(result) != happened {
			r.ask(&question{
				about: "returns append", text: fmt.Sprintf("it is not clear what the append at event %d returns", op.Invoked),
				example: example{file: file, fields: []histories.Field{{Name: "value", Value: h.Data.Unpack(op.Argument)}, {Name: "result", Value: result}}},
				choices: []choice{returnsChoice("append", none), returnsChoice("append", "new"), returnsChoice("append", "old")},
			})
			return
		}
		if result.Kind() == histories.ListKind {
			r.unchecked = fmt.Errorf("event %d: %w", op.Completed, errAppendReturnsList)
			return
		}
	}
}
