package outcome

import (
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/infer/survey"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// understandOutcome reads a flag, a word or a code that is the outcome.
func (in *Interpreter) understandOutcome(s *layout.Signal, u SignalValue) SignalMeaning {
	if !s.Tag.IsNil() && (u.Value.IsNil() || in.layout.ModelFunction(s.Tag) == u.Function) {
		return NoObjection // as in {"Get": 1}
	}
	text := cell.Word(u.Value)
	isStated := in.layout.Words[text] != ""
	isCode := cell.IsNumber(u.Value) && s.Hint == lexicon.Code
	switch m := in.layout.MeaningOf(u.Value); {
	case m == vocab.Happened || (m == vocab.Returned && !isStated):
		return NoObjection
	case m >= vocab.Refused:
		return NewSignalMeaning(WeightOfWord, m)
	case m == vocab.Absent:
		return understandAbsence(u, isStated || vocab.IsAbsence(text))
	case text == "" || (cell.IsFalse(u.Value) && !isCode):
		return in.understandUnset(s, u)
	case cell.IsTrue(u.Value) && !isCode:
		return NoObjection
	}
	return in.understandNewWord(s, u)
}

// understandAbsence reads an outcome which says that the key had no value. If it is not certain, it
// is a word such as nil, with which some programs acknowledge a change.
func understandAbsence(u SignalValue, certain bool) SignalMeaning {
	switch {
	case u.Function == "cas":
		return NewSignalMeaning(weightOfFlag, vocab.Refused)
	case !vocab.MakesNewVersion(u.Function):
		return NewSignalMeaning(weightOfFlag, vocab.Absent)
	case certain:
		return NewSignalMeaning(weightOfFlag, vocab.Uncertain, vocab.Refused, vocab.Happened)
	}
	return NoObjection
}

// accepted is the code of HTTP for a request that may be carried out later.
const accepted = 202

// understandNewWord reads an outcome that is none of the usual words.
func (in *Interpreter) understandNewWord(s *layout.Signal, u SignalValue) SignalMeaning {
	text := cell.Word(u.Value)
	code, _ := u.Value.AsInt()
	isRead := vocab.IsCalledForResult(u.Function)
	switch {
	case code == accepted && !isRead:
		return NewSignalMeaning(WeightOfWord, vocab.Happened, vocab.Uncertain)
	case code >= 200 && code < 300:
		return NoObjection
	case vocab.StatusCodes[code] == vocab.Absent:
		return understandAbsence(u, true)
	case vocab.StatusCodes[code] != 0:
		return NewSignalMeaning(WeightOfWord, vocab.StatusCodes[code])
	case code >= 500 && code < 600:
		return NewSignalMeaning(WeightOfWord, vocab.Uncertain)
	case isRead && lexicon.MayBeAbsence(text):
		return NewSignalMeaning(WeightOfWord, vocab.Absent, vocab.Uncertain)
	case lexicon.MayHaveHappened(text):
		return NewSignalMeaning(WeightOfWord, vocab.Uncertain)
	}
	isFailure := (code >= 400 && code < 600) || lexicon.MayBeFailure(text)
	switch {
	case isFailure && isRead:
		return NewSignalMeaning(WeightOfWord, vocab.Uncertain)
	case isFailure:
		return NewSignalMeaning(WeightOfWord, vocab.Uncertain, vocab.Refused)
	case !isRead && !cell.IsSet(u.Value) && !in.holdsFor(survey.SetsField, s, u) && in.Holds(survey.Fact{Test: survey.SetsField, Function: "read", Field: s.Name}):
		return NewSignalMeaning(WeightOfWord, vocab.Happened, vocab.Uncertain, vocab.Refused) // a code that only reads may fill
	case u.HasResult || in.Holds(survey.Fact{Test: survey.AccompaniesResults, Field: s.Name, Value: u.Value}):
		return NoObjection
	case isRead:
		return NewSignalMeaning(WeightOfWord, vocab.Uncertain, vocab.Absent)
	case code > 1 && in.Holds(survey.Fact{Test: survey.AccompaniesResults, Field: s.Name, Value: cell.Zero}):
		return NewSignalMeaning(WeightOfWord, vocab.Uncertain, vocab.Refused)
	}
	return NewSignalMeaning(WeightOfWord, vocab.Uncertain, vocab.Refused, vocab.Happened)
}

// understandUnset reads an outcome that is false, empty or missing. That may mean a failure, or only
// that the function does not use the field: Go writes every field of a struct, also ok=false for a put
// if only a cas sets ok.
func (in *Interpreter) understandUnset(s *layout.Signal, u SignalValue) SignalMeaning {
	if u.HasResult && !cell.IsFalse(u.Value) {
		return NoObjection
	}
	if !in.holdsFor(survey.SetsField, s, u) {
		return in.understandNeverSet(s, u)
	}
	if cell.IsFalse(u.Value) || (in.holdsFor(survey.HoldsFlags, s, u) && !in.holdsFor(survey.SpellsFalse, s, u)) {
		return in.understandFalse(s, u)
	}
	switch {
	case !in.holdsFor(survey.SaysSuccess, s, u):
		return NoObjection // the program names only what went wrong
	case vocab.IsCalledForResult(u.Function):
		return NewSignalMeaning(weightOfFlag, vocab.Uncertain, vocab.Absent)
	}
	return NewSignalMeaning(weightOfFlag, vocab.Uncertain, vocab.Refused, vocab.Happened)
}

// understandNeverSet is understandUnset for a function that never sets the field. The other functions
// show what the field is for.
func (in *Interpreter) understandNeverSet(s *layout.Signal, u SignalValue) SignalMeaning {
	isWritten := cell.IsFalse(u.Value)
	if !isWritten && in.holdsFor(survey.SpellsFalse, s, u) {
		return NoObjection
	}
	forReads := in.Holds(survey.Fact{Test: survey.SaysSuccess, Function: "read", Field: s.Name})
	forWrites := in.holdsFor(survey.WritesSetField, s, u)
	switch {
	case vocab.IsCalledForResult(u.Function):
		if in.holdsFor(survey.ReadsHaveResults, s, u) || !forWrites {
			return NoObjection
		}
		return NewSignalMeaning(weightOfFlag, vocab.Absent, vocab.Uncertain)
	case u.Function == "release" && vocab.IsCalled(s.Name, vocab.PlainSuccessNames...) && in.holdsFor(survey.IsSingle, s, u):
		return NewSignalMeaning(weightOfFlag, vocab.Happened, vocab.Refused)
	case u.Function == "release":
		return NoObjection // the flag says whether an acquire got the lock
	case vocab.IsConditional(u.Function):
		switch {
		case forWrites && (isWritten || in.Holds(survey.Fact{Test: survey.HoldsFlags, Function: "write", Field: s.Name})):
			return in.understandFalse(s, u)
		case forWrites:
			return NewSignalMeaning(weightOfFlag, vocab.Uncertain, vocab.Refused, vocab.Happened)
		case forReads && isWritten:
			return NewSignalMeaning(weightOfFlag, vocab.Refused, vocab.Happened)
		case forReads:
			return NewSignalMeaning(weightOfFlag, vocab.Happened, vocab.Refused)
		case isWritten:
			return NewSignalMeaning(weightOfFlag, vocab.Refused)
		}
		return NoObjection
	case isWritten && !in.Holds(survey.Fact{Test: survey.HasField, Function: "read", Field: s.Name}):
		return in.understandFalse(s, u) // the program does not write the field where it is unused
	case forReads && !(in.holdsFor(survey.IsFrequent, s, u) && in.holdsFor(survey.ReadsHaveResults, s, u)):
		if isWritten {
			return NewSignalMeaning(weightOfFlag, vocab.Uncertain, vocab.Happened)
		}
		return NewSignalMeaning(weightOfFlag, vocab.Happened, vocab.Uncertain)
	}
	return NoObjection
}

// understandFalse reads false in a flag that the function uses for its outcome.
func (in *Interpreter) understandFalse(s *layout.Signal, u SignalValue) SignalMeaning {
	isGiven := in.layout.IsRoleGiven("outcome")
	marksUnknown := in.cols.HasRole(layout.UnknownRole)
	switch {
	case vocab.IsConditional(u.Function):
		// If writes have false for a timeout, a cas may have it for the same reason.
		if !isGiven && !marksUnknown && !in.cols.HasRole(layout.ErrorRole) && in.holdsFor(survey.WritesSpellFalse, s, u) {
			return NewSignalMeaning(weightOfFlag, vocab.Refused, vocab.Uncertain)
		}
		return NewSignalMeaning(weightOfFlag, vocab.Refused)
	case vocab.IsCalledForResult(u.Function):
		tellsAbsence := in.cols.HasRole(layout.FoundRole) || in.cols.HasRole(layout.MissingRole) || in.holdsFor(survey.ReadsSucceedEmpty, s, u)
		switch {
		case u.HasResult || isGiven || tellsAbsence:
			return NewSignalMeaning(weightOfFlag, vocab.Uncertain)
		case !in.holdsFor(survey.WritesSetField, s, u) && in.Holds(survey.Fact{Test: survey.IsFrequent, Function: "write"}):
			return NewSignalMeaning(weightOfFlag, vocab.Absent) // as in value, ok := get(key)
		}
		return NewSignalMeaning(weightOfFlag, vocab.Uncertain, vocab.Absent)
	case u.Function == "delete" && s.Role == layout.OutputRole:
		return NoObjection // there was nothing to delete
	case marksUnknown:
		return NewSignalMeaning(weightOfFlag, vocab.Uncertain, vocab.Refused)
	case isGiven || s.Role == layout.OutputRole || vocab.IsCalled(s.Name, vocab.PlainSuccessNames...):
		return NewSignalMeaning(weightOfFlag, vocab.Uncertain)
	}
	return NewSignalMeaning(weightOfFlag, vocab.Uncertain, vocab.Refused)
}
