package outcome

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/infer/survey"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// understandOutput reads an outcome in the field of the result.
func (in *Interpreter) understandOutput(s *layout.Signal, u SignalValue) SignalMeaning {
	if vocab.IsCalledForResult(u.Function) {
		return in.understandResultOfRead(s, u)
	}
	switch how := in.layout.ReturnsByFunction[u.Function]; {
	case in.layout.MeaningOf(u.Value) >= vocab.Refused && !in.Holds(survey.Fact{Test: survey.WasWritten, Value: u.Value}):
		return NewSignalMeaning(WeightOfWord, in.layout.MeaningOf(u.Value))
	case how != "" && how != vocab.None:
		mayBeFailure := cell.IsMessage(u.Value) && (vocab.SignOf(u.Function) != 0 || lexicon.MayBeFailure(cell.Word(u.Value)))
		if mayBeFailure && u.Function != "append" && !in.Holds(survey.Fact{Test: survey.WasWritten, Value: u.Value}) {
			return in.understandOutcome(s, u)
		}
		return NoObjection
	case u.Value.IsNil() && !in.holdsFor(survey.HoldsOutcomes, s, u):
		return NoObjection
	case u.Value == cell.No && vocab.WritesItsValue(u.Function):
		if !in.holdsFor(survey.SetsField, s, u) && in.Holds(survey.Fact{Test: survey.HoldsFlags, Function: "cas", Field: s.Name}) {
			return NewSignalMeaning(weightOfFlag, vocab.Uncertain, vocab.Happened)
		}
		return NewSignalMeaning(weightOfFlag, vocab.Uncertain)
	case u.Value == cell.No && vocab.IsConditional(u.Function):
		return NewSignalMeaning(weightOfFlag, vocab.Refused)
	case in.layout.MeaningOf(u.Value) == vocab.Absent && !vocab.IsConditional(u.Function):
		return NoObjection // the old value
	case in.IsOutcome(s, u):
		return in.understandOutcome(s, u)
	case u.Value != cell.Zero || !vocab.IsConditional(u.Function) || !in.holdsFor(survey.HoldsNoValues, s, u):
		return NoObjection
	case !in.Holds(survey.Fact{Test: survey.HasValue, Function: "write", Field: s.Name, Value: cell.Zero}) && !in.TellsOutcomeOf(u.Function):
		return NewSignalMeaning(weightOfFlag, vocab.Refused)
	case !in.TellsOutcomeOf(u.Function): // Go writes 0 for a result that a function does not have
		return NewSignalMeaning(weightOfFlag, vocab.Happened, vocab.Refused)
	}
	return NoObjection
}

// IsOutcome reports whether what a change returned is its outcome, and not a value.
func (in *Interpreter) IsOutcome(s *layout.Signal, u SignalValue) bool {
	text, isText := u.Value.Name()
	switch {
	case in.layout.MeaningOf(u.Value) >= vocab.Happened:
		return true
	case isText && !cell.IsFlag(u.Value) && text != "":
		if in.Holds(survey.Fact{Test: survey.WasWritten, Value: u.Value}) {
			return false
		}
		return vocab.SignOf(u.Function) != 0 || lexicon.MayBeFailure(text) || in.holdsFor(survey.HoldsOutcomes, s, u) || (vocab.IsConditional(u.Function) && in.holdsFor(survey.HoldsNoValues, s, u))
	case u.Function == "add" || u.Function == "delete" || vocab.SignOf(u.Function) != 0 || in.layout.ReturnsByFunction[u.Function] == vocab.None:
		return cell.IsBool(u.Value)
	case cell.IsFlag(u.Value):
		return (in.holdsFor(survey.HoldsNoValues, s, u) && in.holdsFor(survey.SaysSuccess, s, u)) || !cell.IsNumber(u.Value)
	}
	return cell.Word(u.Value) == "" && in.holdsFor(survey.HoldsOutcomes, s, u)
}

// understandResultOfRead reads a result such as timeout. It is a value if a client wrote it.
func (in *Interpreter) understandResultOfRead(s *layout.Signal, u SignalValue) SignalMeaning {
	text, isText := u.Value.Name()
	m := in.layout.MeaningOf(u.Value)
	isBareWord := len(in.layout.Of["output"]) > 1 && s.Name == in.layout.Output // where results are objects
	switch {
	case m < vocab.Absent && in.mayBeNewWord(s, u):
		return NewSignalMeaning(WeightOfWord, vocab.Happened, vocab.Uncertain, vocab.Absent)
	case m < vocab.Absent && (!isText || !cell.LooksLikeOutcome(u.Value) || !lexicon.MayBeFailure(text)):
		return NoObjection
	case m >= vocab.Absent && (isBareWord || in.layout.Words[cell.Word(u.Value)] != ""):
		return NewSignalMeaning(WeightOfWord, m)
	case m == vocab.Absent || u.Value == in.initial || in.Holds(survey.Fact{Test: survey.WasWritten, Value: u.Value}):
		return NoObjection
	case m >= vocab.Refused:
		return NewSignalMeaning(WeightOfWord, m)
	case lexicon.MayBeAbsence(text):
		return NewSignalMeaning(WeightOfWord, vocab.Absent, vocab.Uncertain)
	case len(lexicon.Words(text)) > 1 || in.Holds(survey.Fact{Test: survey.ChangesHaveValue, Field: s.Name, Value: u.Value}):
		return NewSignalMeaning(WeightOfWord, vocab.Uncertain)
	}
	return NewSignalMeaning(WeightOfWord, vocab.Uncertain, vocab.Happened)
}

// mayBeNewWord reports whether a read returned a word that nobody wrote, in a field in which changes have
// their outcomes. It may be an outcome too, or the very phantom that the check is to find.
func (in *Interpreter) mayBeNewWord(s *layout.Signal, u SignalValue) bool {
	if !cell.IsMessage(u.Value) || cell.LooksLikeOutcome(u.Value) || u.Value == in.initial {
		return false
	}
	hasOutcomes := slices.ContainsFunc([]string{"write", "cas"}, func(function string) bool {
		return in.Holds(survey.Fact{Test: survey.HoldsOutcomes, Function: function, Field: s.Name})
	})
	return (hasOutcomes || in.layout.Steps) && in.Holds(survey.Fact{Test: survey.IsNewWord, Value: u.Value})
}
