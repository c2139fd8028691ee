package formats

import (
	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// In a short history, a field such as zone fits nearly every role by chance. Its name does not rule these
// out, but makes them unsupported: the history gets an answer, which states its assumption.

// isCircumstance reports whether both the name and the values of a field only describe operations. All have
// it, and it holds no word or code for an outcome, nor a flag of a cas.
func (r *reading) isCircumstance(field string) bool {
	if !lexicon.NamesCircumstance(lastPart(field)) {
		return false
	}
	isOutcome := func(v histories.Value) bool {
		code, _ := v.AsInt()
		return statusCodes[code] != 0 || (!isFlag(v) && !isNumber(v) && looksLikeOutcome(v))
	}
	for _, g := range r.survey.groups {
		if g.calls {
			continue
		}
		u := g.fields[field]
		if u == nil || u.happened < g.happened || u.hasValue(isOutcome) || (isConditional(g.function) && u.hasOnly(isFlag)) {
			return false
		}
	}
	return true
}

// hasResultsBeside reports whether a field is not needed for the results of reads or increments.
func (r *reading) hasResultsBeside(field string) bool {
	return !r.hasSteps() && r.survey.anyReturnHas(writesItsValue, field, func(v histories.Value) bool { return !v.IsNil() }) &&
		(r.survey.countReturns("read").results > 0 || r.survey.fieldUsage("read", field).hasOnly(isFlag))
}

// unlikelyIf returns a suspect whose choices are all unsupported if a condition holds.
func unlikelyIf(isUnlikely bool, usual suspect) suspect {
	if !isUnlikely {
		return usual
	}
	return func(idle *idleField, h *histories.History) suspicion {
		s := usual(idle, h)
		for i := range s.choices {
			s.choices[i].support = unsupported
		}
		return s
	}
}
