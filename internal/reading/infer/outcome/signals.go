package outcome

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/infer/layout"
	"github.com/stalemate-io/stalemate/internal/reading/infer/survey"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// A SignalValue is what a signal has in one record.
type SignalValue struct {
	Function  string
	Value     histories.Value // Nil if the record lacks the field
	HasResult bool            // the record is a read that returned a value
	// IsPlaceholder is set if that value is -1, which programs return beside an error.
	IsPlaceholder bool
}

// A SignalMeaning is what a SignalValue means.
type SignalMeaning struct {
	Meaning vocab.Meaning // happened, if it has no objection
	Weight  weight
	// Others are the meanings that it could have as well.
	Others []vocab.Meaning
	// Unlikely is a further meaning that nothing speaks for, or 0.
	Unlikely vocab.Meaning
	// Stated is set if the mapping gives the meaning.
	Stated bool
}

// weight decides between the signals of one record. For example, a cas with ok=false and
// error=timeout has an unknown outcome, since false is also what a program leaves in a flag when it
// gets no answer.
type weight uint8

const (
	weightOfFound weight = iota + 1
	weightOfFlag
	weightOfError
	WeightOfWord
	weightOfAbsence // that an error reports
	weightOfFailed
	weightOfUnknown
)

// NoObjection is the meaning of a signal that says nothing against a success.
var NoObjection = SignalMeaning{Meaning: vocab.Happened}

// NewSignalMeaning returns the meaning m, with the others that are possible.
func NewSignalMeaning(w weight, m vocab.Meaning, others ...vocab.Meaning) SignalMeaning {
	return SignalMeaning{Meaning: m, Weight: w, Others: others}
}

// An Interpreter infers what the signals of one file mean.
type Interpreter struct {
	*survey.Premises
	layout  *layout.Layout
	cols    *layout.Columns
	initial histories.Value
}

// NewInterpreter returns an interpreter for a history whose keys begin with the value initial.
func NewInterpreter(p *survey.Premises, c *layout.Columns, initial histories.Value) *Interpreter {
	return &Interpreter{Premises: p, layout: c.Layout, cols: c, initial: initial}
}

// InterpretSignal returns what a signal says.
func (in *Interpreter) InterpretSignal(s *layout.Signal, u SignalValue) *SignalMeaning {
	var st SignalMeaning
	switch s.Role {
	case layout.UnknownRole:
		st = understandUnknown(u)
	case layout.FailedRole:
		st = understandFailed(u)
	case layout.ErrorRole:
		st = in.understandError(s, u)
	case layout.OutcomeRole:
		st = in.understandOutcome(s, u)
	case layout.OutputRole:
		st = in.understandOutput(s, u)
	case layout.FoundRole:
		st = in.understandFound(s, u)
	case layout.MissingRole:
		st = understandMissing(u)
	default:
		st = NewSignalMeaning(weightOfError, vocab.Happened)
	}
	in.doubtDiscardedRead(s, u, &st)
	// A word keeps the weight that it has without the mapping. So each meaning that a question offers
	// gives the same history as if it had been the first.
	if m := in.layout.ScopedMeaning(u.Function, s.Name, u.Value); m != 0 {
		st = SignalMeaning{Meaning: m, Weight: cmp.Or(st.Weight, weightOfFlag), Stated: true}
	}
	return &st
}

// doubtDiscardedRead adds the meaning that a read did return what its record has, although a signal says that it
// failed. A script that compares each read with what it wrote logs ok=false beside the very value that is stale. After a
// timeout, the value is more likely left over from an earlier request.
func (in *Interpreter) doubtDiscardedRead(s *layout.Signal, u SignalValue, st *SignalMeaning) {
	text := cell.Word(u.Value)
	isStated := in.layout.Words[text] != "" || s.Role == layout.FailedRole
	if !vocab.IsCalledForResult(u.Function) || st.Meaning < vocab.Refused || isStated || s.Role == layout.OutputRole {
		return
	}
	code, _ := u.Value.AsInt()
	isMismatch := vocab.IsCalled(text, "mismatch") || (cell.IsTrue(u.Value) && vocab.IsCalled(s.Name, "mismatch"))
	other := vocab.Happened
	switch {
	case isMismatch && u.HasResult:
		*st = NoObjection
		return
	case isMismatch:
		other = vocab.Absent
	case !u.HasResult || u.IsPlaceholder:
		return
	case slices.Contains(st.Others, vocab.Happened):
	case s.Role == layout.UnknownRole || lexicon.BlamesServer(text) || code == 408 || code >= 500:
		st.Unlikely = vocab.Happened
		return
	}
	if !slices.Contains(st.Others, other) {
		st.Others = append(slices.Clip(st.Others), other)
	}
}

func understandUnknown(u SignalValue) SignalMeaning {
	switch {
	case cell.IsTrue(u.Value):
		return NewSignalMeaning(weightOfUnknown, vocab.Uncertain)
	case cell.IsSet(u.Value):
		return NewSignalMeaning(weightOfUnknown, vocab.Uncertain, vocab.Happened)
	}
	return NoObjection
}

func understandFailed(u SignalValue) SignalMeaning {
	if cell.IsSet(u.Value) {
		return NewSignalMeaning(weightOfFailed, vocab.Refused)
	}
	return NoObjection
}

func understandMissing(u SignalValue) SignalMeaning {
	if cell.IsTrue(u.Value) && vocab.IsCalledForResult(u.Function) {
		return NewSignalMeaning(weightOfFound, vocab.Absent)
	}
	return NoObjection
}

// understandError reads an error. A request that ended with one may still have taken effect, unless
// the error says otherwise.
func (in *Interpreter) understandError(s *layout.Signal, u SignalValue) SignalMeaning {
	text := cell.Word(u.Value)
	stated := vocab.Meanings[in.layout.Words[text]]
	if stated == 0 && cell.IsSuccess(u.Value) {
		return NoObjection
	}
	if cell.IsTrue(u.Value) && in.holdsFor(survey.HoldsFlags, s, u) && stated == 0 {
		return understandErrorFlag(s, u)
	}
	m := in.layout.MeaningOf(u.Value)
	switch {
	case m == vocab.Happened:
		return NoObjection
	case m == vocab.Absent && !vocab.MakesNewVersion(u.Function):
		return NewSignalMeaning(weightOfAbsence, vocab.Absent)
	case m == vocab.Absent && u.Function == "cas":
		return NewSignalMeaning(weightOfError, vocab.Refused)
	case stated == vocab.Refused || vocab.Fold(text) == "errversion":
		return NewSignalMeaning(weightOfError, vocab.Refused)
	case stated != 0:
		return NewSignalMeaning(weightOfError, vocab.Uncertain)
	case !lexicon.MayBeFailure(text) && (u.HasResult || in.Holds(survey.Fact{Test: survey.AccompaniesResults, Field: s.Name, Value: u.Value})):
		return NewSignalMeaning(weightOfError, vocab.Uncertain, vocab.Happened) // it may be this program's word for no error
	case vocab.IsCalledForResult(u.Function):
		isCodeOfReads := cell.IsNumber(u.Value) && !in.holdsFor(survey.HoldsFlags, s, u) && !in.Holds(survey.Fact{Test: survey.ChangesHaveValue, Field: s.Name, Value: u.Value})
		if !u.HasResult && (lexicon.MayBeAbsence(text) || isCodeOfReads) {
			return NewSignalMeaning(weightOfError, vocab.Uncertain, vocab.Absent)
		}
	case lexicon.MayBeRefusal(text):
		return NewSignalMeaning(weightOfError, vocab.Uncertain, vocab.Refused)
	case u.Function == "cas" && lexicon.MayBeAbsence(text):
		return NewSignalMeaning(weightOfError, vocab.Uncertain, vocab.Refused)
	}
	st := NewSignalMeaning(weightOfError, vocab.Uncertain)
	switch {
	case lexicon.BlamesServer(text) || m != 0 || u.HasResult:
	case vocab.IsCalledForResult(u.Function):
		st.Unlikely = vocab.Absent
	default:
		st.Unlikely = vocab.Refused
	}
	return st
}

// understandErrorFlag reads an error that is only a flag. Its name says what happened, as in aborted=true.
func understandErrorFlag(s *layout.Signal, u SignalValue) SignalMeaning {
	name := vocab.LastPart(s.Name)
	if !vocab.IsCalledForResult(u.Function) && (lexicon.MayBeRefusal(name) || vocab.IsCalled(name, "failed", "fail", "failure")) {
		return NewSignalMeaning(weightOfError, vocab.Uncertain, vocab.Refused)
	}
	return NewSignalMeaning(weightOfError, vocab.Uncertain)
}

// understandFound reads a flag that says whether the key had a value.
func (in *Interpreter) understandFound(s *layout.Signal, u SignalValue) SignalMeaning {
	if cell.IsSet(u.Value) || vocab.WritesItsValue(u.Function) {
		return NoObjection
	}
	used := in.holdsFor(survey.SetsField, s, u)
	if u.Value.IsNil() && (!used || u.HasResult || in.holdsFor(survey.SpellsFalse, s, u)) {
		return NoObjection
	}
	switch {
	case vocab.IsCalledForResult(u.Function) && (used || !u.HasResult):
		return NewSignalMeaning(weightOfFound, vocab.Absent)
	case vocab.IsCalledForResult(u.Function):
		// Reads may not use the flag, or the value may be left over in a variable from an earlier read.
		return NewSignalMeaning(weightOfFound, vocab.Happened, vocab.Absent)
	case u.Function != "cas":
		return NoObjection
	case used:
		return NewSignalMeaning(weightOfFound, vocab.Refused)
	case !in.TellsOutcomeOf(u.Function):
		return NewSignalMeaning(weightOfFound, vocab.Happened, vocab.Refused) // it may be the only flag of the program's answers
	}
	return NoObjection
}

// TellsOutcomeOf reports whether a function has a field for its outcome.
func (in *Interpreter) TellsOutcomeOf(function string) bool {
	return slices.ContainsFunc(in.cols.Signals, func(s *layout.Signal) bool {
		return s.Role == layout.OutcomeRole && in.Holds(survey.Fact{Test: survey.HasField, Function: function, Field: s.Name})
	})
}

// holdsFor reports whether a fact holds for a signal and the function of a SignalValue.
func (in *Interpreter) holdsFor(test survey.FactTest, s *layout.Signal, u SignalValue) bool {
	return in.Holds(survey.Fact{Test: test, Function: u.Function, Field: s.Name})
}
