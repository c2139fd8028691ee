package suspects

import (
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// In a short history, a field such as zone fits nearly every role by chance. Its name does not rule these
// out, but makes them unsupported: the history gets an answer, which states its assumption.

// isCircumstance reports whether both the name and the values of a field only describe operations. All have
// it, and it holds no word or code for an outcome, nor a flag of a cas.
func (ev *Evidence) isCircumstance(field string) bool {
	if !lexicon.NamesCircumstance(vocab.LastPart(field)) {
		return false
	}
	isOutcome := func(v histories.Value) bool {
		code, _ := v.AsInt()
		return vocab.StatusCodes[code] != 0 || (!cell.IsFlag(v) && !cell.IsNumber(v) && cell.LooksLikeOutcome(v))
	}
	for _, g := range ev.Survey.Groups {
		if g.Calls {
			continue
		}
		u := g.Fields[field]
		if u == nil || u.Happened < g.Happened || u.HasValue(isOutcome) || (vocab.IsConditional(g.Function) && u.HasOnly(cell.IsFlag)) {
			return false
		}
	}
	return true
}

// hasResultsBeside reports whether a field is not needed for the results of reads or increments.
func (ev *Evidence) hasResultsBeside(field string) bool {
	return !ev.HasSteps() && ev.Survey.AnyReturnHas(vocab.WritesItsValue, field, func(v histories.Value) bool { return !v.IsNil() }) &&
		(ev.Survey.CountReturns("read").Results > 0 || ev.Survey.FieldUsage("read", field).HasOnly(cell.IsFlag))
}

// unlikelyIf returns a suspect whose choices are all unsupported if a condition holds.
func unlikelyIf(isUnlikely bool, usual suspect) suspect {
	if !isUnlikely {
		return usual
	}
	return func(idle *IdleField, h *histories.History) suspicion {
		s := usual(idle, h)
		for i := range s.choices {
			s.choices[i].Support = mapping.Unsupported
		}
		return s
	}
}
