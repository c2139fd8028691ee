package formats

import (
	"fmt"
	"slices"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// suspectCondition returns the suspicion that a field is the value that a write expected.
func (r *reading) suspectCondition(idle *idleField, _ *histories.History) (s suspicion) {
	g := r.survey.findGroup("write", !r.intervals)
	if g == nil || g.fields[idle.name] == nil || r.Fields["condition"] != "" {
		return s
	}
	u := g.fields[idle.name]
	at := slices.IndexFunc(u.values, func(c *valueCount) bool { return isFilled(c.value) })
	reads := r.survey.findGroup("read", !r.intervals)
	if at < 0 || (reads != nil && reads.fields[idle.name] != nil && reads.fields[idle.name].hasValue(isFilled)) {
		return s
	}
	c := askCondition(idle.name, example{}, Mapping{}).choices[1]
	switch {
	case u.hasOnly(isBool):
		c.text = "the write is a cas that expected no value"
		if idle.hint != lexicon.Condition {
			c.support = unsupported
		}
	case idle.hint == lexicon.Condition:
	case u.hasValue(func(v histories.Value) bool { return isFilled(v) && !r.survey.written[v] && v != r.Initial }):
		return s
	default:
		c.isRefuted = expectsItsOwnValue
	}
	return suspicion{"a condition", u.values[at].first, []choice{c}}
}

// expectsItsOwnValue reports whether a cas expected what it wrote, or a value that was written only
// later. Then the field is something like a number of the write.
func expectsItsOwnValue(_, h *histories.History) bool {
	firstWritten := map[histories.Datum]int32{}
	for i := len(h.Operations) - 1; i >= 0; i-- {
		switch op := &h.Operations[i]; op.F {
		case histories.Write:
			firstWritten[op.Argument] = op.Invoked
		case histories.CAS:
			firstWritten[op.Result] = op.Invoked
		}
	}
	return slices.ContainsFunc(h.Operations, func(op histories.Operation) bool {
		at, ok := firstWritten[op.Argument]
		return op.F == histories.CAS && op.Outcome == histories.Happened && ok && (at == op.Invoked || at > op.Completed)
	})
}

// askCondition asks whether a field of a write is the value that the write expected. ignore is the
// mapping that says no.
func askCondition(field string, e example, ignore Mapping) *question {
	return &question{
		id: "condition", field: field, example: e, text: fmt.Sprintf("the field %s may be a condition of a write", field),
		choices: []choice{{text: "it is no condition", Mapping: ignore}, withRole("the write is a cas that expected this value", "condition", field)},
	}
}
