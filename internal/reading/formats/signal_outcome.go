package formats

import "github.com/stalemate-io/stalemate/internal/lexicon"

// understandOutcome reads a flag, a word or a code that is the outcome.
func (f *file) understandOutcome(s *signal, u utterance) statement {
	if !s.tag.IsNil() && (u.value.IsNil() || f.layout.function(s.tag) == u.function) {
		return noObjection // as in {"Get": 1}
	}
	text := word(u.value)
	isStated := f.layout.Words[text] != ""
	isCode := isNumber(u.value) && s.hint == lexicon.Code
	switch m := f.meaning(u.value); {
	case m == happened || (m == returned && !isStated):
		return noObjection
	case m >= refused:
		return says(weightOfWord, m)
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
func understandAbsence(u utterance, certain bool) statement {
	switch {
	case u.function == "cas":
		return says(weightOfFlag, refused)
	case !replaces(u.function):
		return says(weightOfFlag, absent)
	case certain:
		return says(weightOfFlag, uncertain, refused, happened)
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
func (f *file) understandNewWord(s *signal, u utterance) statement {
	text := word(u.value)
	code, _ := u.value.AsInt()
	isRead := answers(u.function)
	switch {
	case code == accepted && !isRead:
		return says(weightOfWord, happened, uncertain)
	case code >= 200 && code < 300:
		return noObjection
	case statusCodes[code] == absent:
		return understandAbsence(u, true)
	case statusCodes[code] != 0:
		return says(weightOfWord, statusCodes[code])
	case code >= 500 && code < 600:
		return says(weightOfWord, uncertain)
	case isRead && lexicon.MayBeAbsence(text):
		return says(weightOfWord, absent, uncertain)
	case lexicon.MayHaveHappened(text):
		return says(weightOfWord, uncertain)
	}
	isFailure := (code >= 400 && code < 600) || lexicon.MayBeFailure(text)
	switch {
	case isFailure && isRead:
		return says(weightOfWord, uncertain)
	case isFailure:
		return says(weightOfWord, uncertain, refused)
	case !isRead && !isSet(u.value) && !f.holdsFor(setsField, s, u) && f.holds(fact{test: setsField, function: "read", field: s.name}):
		return says(weightOfWord, happened, uncertain, refused) // a code that only reads may fill
	case u.hasResult || f.holds(fact{test: accompaniesResults, field: s.name, value: u.value}):
		return noObjection
	case isRead:
		return says(weightOfWord, uncertain, absent)
	case code > 1 && f.holds(fact{test: accompaniesResults, field: s.name, value: zero}):
		return says(weightOfWord, uncertain, refused)
	}
	return says(weightOfWord, uncertain, refused, happened)
}

// understandUnset reads an outcome that is false, empty or missing. That may mean a failure, or only
// that the function does not use the field: Go writes every field of a struct, also ok=false for a put
// if only a cas sets ok.
func (f *file) understandUnset(s *signal, u utterance) statement {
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
	case answers(u.function):
		return says(weightOfFlag, uncertain, absent)
	}
	return says(weightOfFlag, uncertain, refused, happened)
}

// understandNeverSet is understandUnset for a function that never sets the field. The other functions
// show what the field is for.
func (f *file) understandNeverSet(s *signal, u utterance) statement {
	isWritten := isFalse(u.value)
	if !isWritten && f.holdsFor(spellsFalse, s, u) {
		return noObjection
	}
	forReads := f.holds(fact{test: saysSuccess, function: "read", field: s.name})
	forWrites := f.holdsFor(writesSetField, s, u)
	switch {
	case answers(u.function):
		if f.holdsFor(readsHaveResults, s, u) || !forWrites {
			return noObjection
		}
		return says(weightOfFlag, absent, uncertain)
	case u.function == "release" && isCalled(s.name, plainSuccessNames...) && f.holdsFor(isSingle, s, u):
		return says(weightOfFlag, happened, refused)
	case u.function == "release":
		return noObjection // the flag says whether an acquire got the lock
	case isConditional(u.function):
		switch {
		case forWrites && (isWritten || f.holds(fact{test: holdsFlags, function: "write", field: s.name})):
			return f.understandFalse(s, u)
		case forWrites:
			return says(weightOfFlag, uncertain, refused, happened)
		case forReads && isWritten:
			return says(weightOfFlag, refused, happened)
		case forReads:
			return says(weightOfFlag, happened, refused)
		case isWritten:
			return says(weightOfFlag, refused)
		}
		return noObjection
	case isWritten && !f.holds(fact{test: hasField, function: "read", field: s.name}):
		return f.understandFalse(s, u) // the program does not write the field where it is unused
	case forReads && !(f.holdsFor(isFrequent, s, u) && f.holdsFor(readsHaveResults, s, u)):
		if isWritten {
			return says(weightOfFlag, uncertain, happened)
		}
		return says(weightOfFlag, happened, uncertain)
	}
	return noObjection
}

// plainSuccessNames are the names of flags that say only whether a request got its answer. A flag
// such as applied says more: whether the change took effect.
var plainSuccessNames = []string{"ok", "isok", "success", "succeeded", "successful", "status", "outcome", "type", "kind", "acked", "ack", "acknowledged", "done", "completed"}

// understandFalse reads false in a flag that the function uses for its outcome.
func (f *file) understandFalse(s *signal, u utterance) statement {
	isGiven := f.layout.given("outcome")
	marksUnknown := f.cols.has(unknownRole)
	switch {
	case isConditional(u.function):
		// If writes have false for a timeout, a cas may have it for the same reason.
		if !isGiven && !marksUnknown && !f.cols.has(errorRole) && f.holdsFor(writesSpellFalse, s, u) {
			return says(weightOfFlag, refused, uncertain)
		}
		return says(weightOfFlag, refused)
	case answers(u.function):
		tellsAbsence := f.cols.has(foundRole) || f.cols.has(missingRole) || f.holdsFor(readsSucceedEmpty, s, u)
		switch {
		case u.hasResult || isGiven || tellsAbsence:
			return says(weightOfFlag, uncertain)
		case !f.holdsFor(writesSetField, s, u) && f.holds(fact{test: isFrequent, function: "write"}):
			return says(weightOfFlag, absent) // as in value, ok := get(key)
		}
		return says(weightOfFlag, uncertain, absent)
	case u.function == "delete" && s.role == outputRole:
		return noObjection // there was nothing to delete
	case marksUnknown:
		return says(weightOfFlag, uncertain, refused)
	case isGiven || s.role == outputRole || isCalled(s.name, plainSuccessNames...):
		return says(weightOfFlag, uncertain)
	}
	return says(weightOfFlag, uncertain, refused)
}
