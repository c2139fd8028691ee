package formats

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// A signal is a field that may say how an operation ended. Each signal of a record is understood on
// its own, and the most weighty statement decides.
type signal struct {
	*column
	role role
	tag  histories.Value // see columnUse
	// statements remembers what values mean. Understanding one takes far longer than looking it up.
	statements memo[signalValue, *signalMeaning]
}

// signalRoles are the roles of signals. A field for which only the mapping has words has wordRole.
var signalRoles = []role{unknownRole, failedRole, errorRole, outcomeRole, outputRole, foundRole, missingRole}

// A signalValue is what a signal has in one record.
type signalValue struct {
	function  string
	value     histories.Value // Nil if the record lacks the field
	hasResult bool            // the record is a read that returned a value
}

// A signalMeaning is what a signalValue means.
type signalMeaning struct {
	meaning meaning // happened, if it has no objection
	weight  weight
	// others are the meanings that it could have as well.
	others []meaning
	// unlikely is a further meaning that nothing speaks for, or 0.
	unlikely meaning
	// stated is set if the mapping gives the meaning.
	stated bool
}

// weight decides between the signals of one record. For example, a cas with ok=false and
// error=timeout has an unknown outcome, since false is also what a program leaves in a flag when it
// gets no answer.
type weight uint8

const (
	weightOfFound weight = iota + 1
	weightOfFlag
	weightOfError
	weightOfWord
	weightOfAbsence // that an error reports
	weightOfFailed
	weightOfUnknown
)

var noObjection = signalMeaning{meaning: happened}

func newSignalMeaning(w weight, m meaning, others ...meaning) signalMeaning {
	return signalMeaning{meaning: m, weight: w, others: others}
}

// interpretSignal returns what a signal says.
func (f *file) interpretSignal(s *signal, u signalValue) *signalMeaning {
	var st signalMeaning
	switch s.role {
	case unknownRole:
		st = understandUnknown(u)
	case failedRole:
		st = understandFailed(u)
	case errorRole:
		st = f.understandError(s, u)
	case outcomeRole:
		st = f.understandOutcome(s, u)
	case outputRole:
		st = f.understandOutput(s, u)
	case foundRole:
		st = f.understandFound(s, u)
	case missingRole:
		st = understandMissing(u)
	default:
		st = newSignalMeaning(weightOfError, happened)
	}
	// A word keeps the weight that it has without the mapping. So each meaning that a question offers
	// gives the same history as if it had been the first.
	if m := f.layout.scopedMeaning(u.function, s.name, u.value); m != 0 {
		st = signalMeaning{meaning: m, weight: cmp.Or(st.weight, weightOfFlag), stated: true}
	}
	f.explainWord(s, u, &st)
	return &st
}

func understandUnknown(u signalValue) signalMeaning {
	switch {
	case isTrue(u.value):
		return newSignalMeaning(weightOfUnknown, uncertain)
	case isSet(u.value):
		return newSignalMeaning(weightOfUnknown, uncertain, happened)
	}
	return noObjection
}

func understandFailed(u signalValue) signalMeaning {
	if isSet(u.value) {
		return newSignalMeaning(weightOfFailed, refused)
	}
	return noObjection
}

func understandMissing(u signalValue) signalMeaning {
	if isTrue(u.value) && isCalledForResult(u.function) {
		return newSignalMeaning(weightOfFound, absent)
	}
	return noObjection
}

// understandError reads an error. A request that ended with one may still have taken effect, unless
// the error says otherwise.
func (f *file) understandError(s *signal, u signalValue) signalMeaning {
	text := wordOf(u.value)
	stated := meanings[f.layout.Words[text]]
	if stated == 0 && isSuccess(u.value) {
		return noObjection
	}
	if isTrue(u.value) && f.holdsFor(holdsFlags, s, u) && stated == 0 {
		return understandErrorFlag(s, u)
	}
	m := f.meaningOf(u.value)
	switch {
	case m == happened:
		return noObjection
	case m == absent && !makesNewVersion(u.function):
		return newSignalMeaning(weightOfAbsence, absent)
	case m == absent && u.function == "cas":
		return newSignalMeaning(weightOfError, refused)
	case stated == refused || foldName(text) == "errversion":
		return newSignalMeaning(weightOfError, refused)
	case stated != 0:
		return newSignalMeaning(weightOfError, uncertain)
	case !lexicon.MayBeFailure(text) && (u.hasResult || f.holds(fact{test: accompaniesResults, field: s.name, value: u.value})):
		return newSignalMeaning(weightOfError, uncertain, happened) // it may be this program's word for no error
	case isCalledForResult(u.function):
		isCodeOfReads := isNumber(u.value) && !f.holdsFor(holdsFlags, s, u) && !f.holds(fact{test: changesHaveValue, field: s.name, value: u.value})
		if !u.hasResult && (lexicon.MayBeAbsence(text) || isCodeOfReads) {
			return newSignalMeaning(weightOfError, uncertain, absent)
		}
	case lexicon.MayBeRefusal(text):
		return newSignalMeaning(weightOfError, uncertain, refused)
	case u.function == "cas" && lexicon.MayBeAbsence(text):
		return newSignalMeaning(weightOfError, uncertain, refused)
	}
	st := newSignalMeaning(weightOfError, uncertain)
	switch {
	case lexicon.BlamesServer(text) || m != 0 || u.hasResult:
	case isCalledForResult(u.function):
		st.unlikely = absent
	default:
		st.unlikely = refused
	}
	return st
}

// understandErrorFlag reads an error that is only a flag. Its name says what happened, as in aborted=true.
func understandErrorFlag(s *signal, u signalValue) signalMeaning {
	name := lastPart(s.name)
	if !isCalledForResult(u.function) && (lexicon.MayBeRefusal(name) || isCalled(name, "failed", "fail", "failure")) {
		return newSignalMeaning(weightOfError, uncertain, refused)
	}
	return newSignalMeaning(weightOfError, uncertain)
}

// understandFound reads a flag that says whether the key had a value.
func (f *file) understandFound(s *signal, u signalValue) signalMeaning {
	if isSet(u.value) || writesItsValue(u.function) {
		return noObjection
	}
	used := f.holdsFor(setsField, s, u)
	if u.value.IsNil() && (!used || u.hasResult || f.holdsFor(spellsFalse, s, u)) {
		return noObjection
	}
	switch {
	case isCalledForResult(u.function) && (used || !u.hasResult):
		return newSignalMeaning(weightOfFound, absent)
	case u.function != "cas":
		return noObjection
	case used:
		return newSignalMeaning(weightOfFound, refused)
	case !f.tellsOutcomeOf(u.function):
		return newSignalMeaning(weightOfFound, happened, refused) // it may be the only flag of the program's answers
	}
	return noObjection
}

// tellsOutcomeOf reports whether a function has a field for its outcome.
func (f *file) tellsOutcomeOf(function string) bool {
	return slices.ContainsFunc(f.cols.signals, func(s *signal) bool {
		return s.role == outcomeRole && f.holds(fact{test: hasField, function: function, field: s.name})
	})
}

// holdsFor reports whether a fact holds for a signal and the function of a signalValue.
func (f *file) holdsFor(test factTest, s *signal, u signalValue) bool {
	return f.holds(fact{test: test, function: u.function, field: s.name})
}
