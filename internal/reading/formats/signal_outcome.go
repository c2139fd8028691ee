package formats

import "github.com/stalemate-io/stalemate/internal/text/lexicon"

// understandOutcome reads a flag, a word or a code that is the outcome.
func (f *file) understandOutcome(s *signal, u signalValue) signalMeaning {
	if !s.tag.IsNil() && (u.value.IsNil() || f.layout.modelFunction(s.tag) == u.function) {
		return noObjection // as in {"Get": 1}
	}
	text := wordOf(u.value)
	isStated := f.layout.Words[text] != ""
	isCode := isNumber(u.value) && s.hint == lexicon.Code
	switch m := f.meaningOf(u.value); {
	case m == happened || (m == returned && !isStated):
		return noObjection
	case m >= refused:
		return newSignalMeaning(weightOfWord, m)
	case m == absent:
		return understandAbsence(u, isStated || isAbsence(text))
	case text == "" || (isFalse(u.value) && !isCode):
		return f.understandUnset(s, u)
	case isTrue(u.value) && !isCode:
		return noObjection
	}
	return f.understandNewWord(s, u)
}

// understandAbsence reads an outcome which says that the key had no value. If it is not certain, it
// is a word such as nil, with which some programs acknowledge a change.
func understandAbsence(u signalValue, certain bool) signalMeaning {
	switch {
	case u.function == "cas":
		return newSignalMeaning(weightOfFlag, refused)
	case !makesNewVersion(u.function):
		return newSignalMeaning(weightOfFlag, absent)
	case certain:
		return newSignalMeaning(weightOfFlag, uncertain, refused, happened)
	}
	return noObjection
}

// statusCodes has the codes of HTTP whose meaning is certain.
var statusCodes = map[int64]meaning{
	200: happened, 201: happened, 204: happened, 404: absent, 409: refused, 412: refused,
	408: uncertain, 500: uncertain, 502: uncertain, 503: uncertain, 504: uncertain,
}

// accepted is the code of HTTP for a request that may be carried out later.
const accepted = 202

// understandNewWord reads an outcome that is none of the usual words.
func (f *file) understandNewWord(s *signal, u signalValue) signalMeaning {
	text := wordOf(u.value)
	code, _ := u.value.AsInt()
	isRead := isCalledForResult(u.function)
	switch {
	case code == accepted && !isRead:
		return newSignalMeaning(weightOfWord, happened, uncertain)
	case code >= 200 && code < 300:
		return noObjection
	case statusCodes[code] == absent:
		return understandAbsence(u, true)
	case statusCodes[code] != 0:
		return newSignalMeaning(weightOfWord, statusCodes[code])
	case code >= 500 && code < 600:
		return newSignalMeaning(weightOfWord, uncertain)
	case isRead && lexicon.MayBeAbsence(text):
		return newSignalMeaning(weightOfWord, absent, uncertain)
	case lexicon.MayHaveHappened(text):
		return newSignalMeaning(weightOfWord, uncertain)
	}
	isFailure := (code >= 400 && code < 600) || lexicon.MayBeFailure(text)
	switch {
	case isFailure && isRead:
		return newSignalMeaning(weightOfWord, uncertain)
	case isFailure:
		return newSignalMeaning(weightOfWord, uncertain, refused)
	case !isRead && !isSet(u.value) && !f.holdsFor(setsField, s, u) && f.holds(fact{test: setsField, function: "read", field: s.name}):
		return newSignalMeaning(weightOfWord, happened, uncertain, refused) // a code that only reads may fill
	case u.hasResult || f.holds(fact{test: accompaniesResults, field: s.name, value: u.value}):
		return noObjection
	case isRead:
		return newSignalMeaning(weightOfWord, uncertain, absent)
	case code > 1 && f.holds(fact{test: accompaniesResults, field: s.name, value: zero}):
		return newSignalMeaning(weightOfWord, uncertain, refused)
	}
	return newSignalMeaning(weightOfWord, uncertain, refused, happened)
}

// understandUnset reads an outcome that is false, empty or missing. That may mean a failure, or only
// that the function does not use the field: Go writes every field of a struct, also ok=false for a put
// if only a cas sets ok.
func (f *file) understandUnset(s *signal, u signalValue) signalMeaning {
	if u.hasResult && !isFalse(u.value) {
		return noObjection
	}
	if !f.holdsFor(setsField, s, u) {
		return f.understandNeverSet(s, u)
	}
	if isFalse(u.value) || (f.holdsFor(holdsFlags, s, u) && !f.holdsFor(spellsFalse, s, u)) {
		return f.understandFalse(s, u)
	}
	switch {
	case !f.holdsFor(saysSuccess, s, u):
		return noObjection // the program names only what went wrong
	case isCalledForResult(u.function):
		return newSignalMeaning(weightOfFlag, uncertain, absent)
	}
	return newSignalMeaning(weightOfFlag, uncertain, refused, happened)
}

// understandNeverSet is understandUnset for a function that never sets the field. The other functions
// show what the field is for.
func (f *file) understandNeverSet(s *signal, u signalValue) signalMeaning {
	isWritten := isFalse(u.value)
	if !isWritten && f.holdsFor(spellsFalse, s, u) {
		return noObjection
	}
	forReads := f.holds(fact{test: saysSuccess, function: "read", field: s.name})
	forWrites := f.holdsFor(writesSetField, s, u)
	switch {
	case isCalledForResult(u.function):
		if f.holdsFor(readsHaveResults, s, u) || !forWrites {
			return noObjection
		}
		return newSignalMeaning(weightOfFlag, absent, uncertain)
	case u.function == "release" && isCalled(s.name, plainSuccessNames...) && f.holdsFor(isSingle, s, u):
		return newSignalMeaning(weightOfFlag, happened, refused)
	case u.function == "release":
		return noObjection // the flag says whether an acquire got the lock
	case isConditional(u.function):
		switch {
		case forWrites && (isWritten || f.holds(fact{test: holdsFlags, function: "write", field: s.name})):
			return f.understandFalse(s, u)
		case forWrites:
			return newSignalMeaning(weightOfFlag, uncertain, refused, happened)
		case forReads && isWritten:
			return newSignalMeaning(weightOfFlag, refused, happened)
		case forReads:
			return newSignalMeaning(weightOfFlag, happened, refused)
		case isWritten:
			return newSignalMeaning(weightOfFlag, refused)
		}
		return noObjection
	case isWritten && !f.holds(fact{test: hasField, function: "read", field: s.name}):
		return f.understandFalse(s, u) // the program does not write the field where it is unused
	case forReads && !(f.holdsFor(isFrequent, s, u) && f.holdsFor(readsHaveResults, s, u)):
		if isWritten {
			return newSignalMeaning(weightOfFlag, uncertain, happened)
		}
		return newSignalMeaning(weightOfFlag, happened, uncertain)
	}
	return noObjection
}

// plainSuccessNames are the names of flags that say only whether a request got its answer. A flag
// such as applied says more: whether the change took effect.
var plainSuccessNames = []string{"ok", "isok", "success", "succeeded", "successful", "status", "outcome", "type", "kind", "acked", "ack", "acknowledged", "done", "completed"}

// understandFalse reads false in a flag that the function uses for its outcome.
func (f *file) understandFalse(s *signal, u signalValue) signalMeaning {
	isGiven := f.layout.isRoleGiven("outcome")
	marksUnknown := f.cols.hasRole(unknownRole)
	switch {
	case isConditional(u.function):
		// If writes have false for a timeout, a cas may have it for the same reason.
		if !isGiven && !marksUnknown && !f.cols.hasRole(errorRole) && f.holdsFor(writesSpellFalse, s, u) {
			return newSignalMeaning(weightOfFlag, refused, uncertain)
		}
		return newSignalMeaning(weightOfFlag, refused)
	case isCalledForResult(u.function):
		tellsAbsence := f.cols.hasRole(foundRole) || f.cols.hasRole(missingRole) || f.holdsFor(readsSucceedEmpty, s, u)
		switch {
		case u.hasResult || isGiven || tellsAbsence:
			return newSignalMeaning(weightOfFlag, uncertain)
		case !f.holdsFor(writesSetField, s, u) && f.holds(fact{test: isFrequent, function: "write"}):
			return newSignalMeaning(weightOfFlag, absent) // as in value, ok := get(key)
		}
		return newSignalMeaning(weightOfFlag, uncertain, absent)
	case u.function == "delete" && s.role == outputRole:
		return noObjection // there was nothing to delete
	case marksUnknown:
		return newSignalMeaning(weightOfFlag, uncertain, refused)
	case isGiven || s.role == outputRole || isCalled(s.name, plainSuccessNames...):
		return newSignalMeaning(weightOfFlag, uncertain)
	}
	return newSignalMeaning(weightOfFlag, uncertain, refused)
}
