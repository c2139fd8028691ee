package formats

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// suspectResult returns the suspicion that a field is what an operation returned.
func (r *reading) suspectResult(idle *idleField, h *histories.History) (s suspicion) {
	if _, given := r.Fields["output"]; given || r.isInRequests(idle.name) {
		return s
	}
	c := choice{text: "it is the result", Mapping: r.withOutput(idle.name)}
	reads := r.valuesOfReads(idle.name)
	hasResults := factTests[readsHaveResults](r.survey, fact{}) || (h != nil && someReadHasResult(h))
	isBesideResults := slices.ContainsFunc(reads, func(c *valueCount) bool { return c.results > 0 })
	isWritten := func(c *valueCount) bool { return r.survey.written[c.value] || c.value == r.Initial }
	switch u := r.survey.fieldUsage("read", idle.name); {
	case len(reads) == 0:
	case isBesideResults: // which may be only what the client hoped for
		differing := r.survey.countReturns("read").results - u.echoes
		if r.isOfChanges(idle.name) || differing == 0 || !slices.ContainsFunc(reads, isWritten) {
			break
		}
		if slices.Equal(r.outputs, r.valueFields) {
			c.Fields["output"] = idle.name // even where it is empty
		}
		hasOthers := slices.ContainsFunc(reads, func(c *valueCount) bool { return !isWritten(c) })
		if differing > u.echoes+1 || (hasOthers && u.echoes == 0) { // a client mostly gets what it hoped for
			c.support = unsupported
		}
		return suspicion{"a result", reads[0].first, []choice{c}}
	case idle.hint == lexicon.Result,
		!r.isOfChanges(idle.name) && (!hasResults || slices.ContainsFunc(reads, isWritten) || (r.explicit && len(reads) > 1)):
		return suspicion{"a result", reads[0].first, []choice{c}}
	}
	if first, ok := r.resultOfChanges(idle); ok && (!r.ownNames || isCalled(idle.name, roles["output"]...)) {
		return suspicion{"a result", first, []choice{c}}
	}
	return s
}

// isValue reports whether what a field has could be the value of a key.
func (r *reading) isValue(v histories.Value) bool {
	return isFilled(v) && (r.survey.written[v] || isNumber(v) || !looksLikeOutcome(v))
}

// valuesOfReads returns what successful reads have in a field, if it could be their result.
func (r *reading) valuesOfReads(field string) (values []*valueCount) {
	for _, g := range r.survey.groups {
		for _, c := range g.valueCounts(field) {
			isZeroResult := c.value == zero && c.results == 0 && (r.survey.written[zero] || r.hasSteps())
			if !g.calls && isCalledForResult(g.function) && c.happened > 0 && (isZeroResult || r.isValue(c.value)) {
				values = append(values, c)
			}
		}
	}
	return values
}

// isOfChanges reports whether changes have more in a field than the value that they wrote, a word or a sum.
func (r *reading) isOfChanges(field string) bool {
	readsHaveWritten := r.survey.fieldUsage("read", field).hasValue(func(v histories.Value) bool { return r.survey.written[v] })
	return slices.ContainsFunc(r.survey.groups, func(g *group) bool {
		return !g.calls && !isCalledForResult(g.function) && slices.ContainsFunc(g.valueCounts(field), func(c *valueCount) bool {
			isWord := isMessage(c.value) && !r.survey.written[c.value] && readsHaveWritten
			return r.isValue(c.value) && c.echoes < c.all && !isWord && !(g.lacksSums() && isNumber(c.value))
		})
	})
}

// lacksSums reports whether a group has increments, none of which returned a sum.
func (g *group) lacksSums() bool { return signOf(g.function) != 0 && g.sums == 0 }

// withOutput returns the mapping in which one more field has results.
func (r *reading) withOutput(name string) Mapping {
	fields := map[string]string{"output": strings.Join(append([]string{name}, r.outputs...), "|")}
	if slices.ContainsFunc(r.valueFields, func(value string) bool { return slices.Contains(r.outputs, value) }) {
		fields["value"] = strings.Join(r.valueFields, "|") // a field that is given one role is not detected for another
	}
	return Mapping{Fields: fields}
}

// hasSteps reports whether some function is an increment or a decrement.
func (r *reading) hasSteps() bool {
	return slices.ContainsFunc(r.survey.groups, func(g *group) bool { return signOf(g.function) != 0 })
}

func someReadHasResult(h *histories.History) bool {
	return slices.ContainsFunc(h.Operations, func(op histories.Operation) bool {
		return op.Outcome == histories.Happened && isCalledForResult(h.Functions[op.F]) && !h.Data.Unpack(op.Result).IsNil()
	})
}

// resultOfChanges reports whether a field could be the old or new value that a change returned.
func (r *reading) resultOfChanges(idle *idleField) (first example, ok bool) {
	for _, g := range r.survey.groups {
		u := g.fields[idle.name]
		if u == nil || g.calls || isCalledForResult(g.function) {
			continue
		}
		isNamed := idle.hint == lexicon.Result && (len(u.values) > 1 || (!r.explicit && signOf(g.function) != 0) || g.function == "append")
		for _, c := range u.values {
			isSum := g.lacksSums() && isNumber(c.value) && (len(u.values) > 1 || r.survey.fieldUsage("read", idle.name).results == 0)
			isOldValue := hasRelation(r.answers, idle.name, within) && r.survey.written[c.value] && !isFlag(c.value) && r.survey.fieldUsage("read", idle.name).results == 0
			if c.happened > 0 && ((isNamed && !r.explicit) || (r.isValue(c.value) && !isMap(c.value) && (isNamed || isSum || isOldValue))) {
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
		if text, isText := result.AsString(); isText && text != "" && r.meaningOf(result) != happened {
			r.addQuestion(&question{
				id: "returns append", text: fmt.Sprintf("it is not clear what the append at event %d returns", op.Invoked),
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
