package formats

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// understandOutput reads an outcome in the field of the result.
func (f *file) understandOutput(s *signal, u signalValue) signalMeaning {
	if isCalledForResult(u.function) {
		return f.understandResultOfRead(s, u)
	}
	switch how := f.layout.returns[u.function]; {
	case f.meaningOf(u.value) >= refused && !f.holds(fact{test: wasWritten, value: u.value}):
		return newSignalMeaning(weightOfWord, f.meaningOf(u.value))
	case how != "" && how != none:
		mayBeFailure := isMessage(u.value) && (signOf(u.function) != 0 || lexicon.MayBeFailure(wordOf(u.value)))
		if mayBeFailure && u.function != "append" && !f.holds(fact{test: wasWritten, value: u.value}) {
			return f.understandOutcome(s, u)
		}
		return noObjection
	case u.value.IsNil() && !f.holdsFor(holdsOutcomes, s, u):
		return noObjection
	case u.value == no && writesItsValue(u.function):
		if !f.holdsFor(setsField, s, u) && f.holds(fact{test: holdsFlags, function: "cas", field: s.name}) {
			return newSignalMeaning(weightOfFlag, uncertain, happened)
		}
		return newSignalMeaning(weightOfFlag, uncertain)
	case u.value == no && isConditional(u.function):
		return newSignalMeaning(weightOfFlag, refused)
	case f.meaningOf(u.value) == absent && !isConditional(u.function):
		return noObjection // the old value
	case f.isOutcome(s, u):
		return f.understandOutcome(s, u)
	case u.value != zero || !isConditional(u.function) || !f.holdsFor(holdsNoValues, s, u):
		return noObjection
	case !f.holds(fact{test: hasValue, function: "write", field: s.name, value: zero}) && !f.tellsOutcomeOf(u.function):
		return newSignalMeaning(weightOfFlag, refused)
	case !f.tellsOutcomeOf(u.function): // Go writes 0 for a result that a function does not have
		return newSignalMeaning(weightOfFlag, happened, refused)
	}
	return noObjection
}

// isOutcome reports whether what a change returned is its outcome, and not a value.
func (f *file) isOutcome(s *signal, u signalValue) bool {
	text, isText := u.value.Name()
	switch {
	case f.meaningOf(u.value) >= happened:
		return true
	case isText && !isFlag(u.value) && text != "":
		if f.holds(fact{test: wasWritten, value: u.value}) {
			return false
		}
		return signOf(u.function) != 0 || lexicon.MayBeFailure(text) || f.holdsFor(holdsOutcomes, s, u) || (isConditional(u.function) && f.holdsFor(holdsNoValues, s, u))
	case u.function == "add" || u.function == "delete" || signOf(u.function) != 0 || f.layout.returns[u.function] == none:
		return isBool(u.value)
	case isFlag(u.value):
		return (f.holdsFor(holdsNoValues, s, u) && f.holdsFor(saysSuccess, s, u)) || !isNumber(u.value)
	}
	return wordOf(u.value) == "" && f.holdsFor(holdsOutcomes, s, u)
}

// understandResultOfRead reads a result such as timeout. It is a value if a client wrote it.
func (f *file) understandResultOfRead(s *signal, u signalValue) signalMeaning {
	text, isText := u.value.Name()
	m := f.meaningOf(u.value)
	isBareWord := len(f.layout.of["output"]) > 1 && s.name == f.layout.output // where results are objects
	switch {
	case m < absent && f.mayBeNewWord(s, u):
		return newSignalMeaning(weightOfWord, happened, uncertain, absent)
	case m < absent && (!isText || !looksLikeOutcome(u.value) || !lexicon.MayBeFailure(text)):
		return noObjection
	case m >= absent && (isBareWord || f.layout.Words[wordOf(u.value)] != ""):
		return newSignalMeaning(weightOfWord, m)
	case m == absent || u.value == f.Initial || f.holds(fact{test: wasWritten, value: u.value}):
		return noObjection
	case m >= refused:
		return newSignalMeaning(weightOfWord, m)
	case lexicon.MayBeAbsence(text):
		return newSignalMeaning(weightOfWord, absent, uncertain)
	case len(lexicon.Words(text)) > 1 || f.holds(fact{test: changesHaveValue, field: s.name, value: u.value}):
		return newSignalMeaning(weightOfWord, uncertain)
	}
	return newSignalMeaning(weightOfWord, uncertain, happened)
}

// mayBeNewWord reports whether a read returned a word that nobody wrote, in a field in which changes have
// their outcomes. It may be an outcome too, or the very phantom that the check is to find.
func (f *file) mayBeNewWord(s *signal, u signalValue) bool {
	if !isMessage(u.value) || looksLikeOutcome(u.value) || u.value == f.Initial {
		return false
	}
	hasOutcomes := slices.ContainsFunc([]string{"write", "cas"}, func(function string) bool {
		return f.holds(fact{test: holdsOutcomes, function: function, field: s.name})
	})
	return (hasOutcomes || f.layout.steps) && f.holds(fact{test: isNewWord, value: u.value})
}
