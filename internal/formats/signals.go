package formats

import (
	"cmp"
	"slices"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/lexicon"
)

// A signal is a field that may say how an operation ended. Each signal of a record is understood on
// its own, and the most weighty statement decides.
type signal struct {
	*column
	role role
	tag  histories.Value // see use
	// statements remembers what values mean. Understanding one takes far longer than looking it up.
	statements memo[utterance, *statement]
}

// signalRoles are the roles of signals. A field for which only the mapping has words has wordRole.
var signalRoles = []role{unknownRole, failedRole, errorRole, outcomeRole, outputRole, foundRole, missingRole}

// An utterance is what a signal has in one record.
type utterance struct {
	function  string
	value     histories.Value // Nil if the record lacks the field
	hasResult bool            // the record is a read that returned a value
}

// A statement is what an utterance means.
type statement struct {
	meaning meaning // happened, if it has no objection
	weight  weight
	// others are the meanings that it could have as well.
	others []meaning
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

var noObjection = statement{meaning: happened}

func says(w weight, m meaning, others ...meaning) statement {
	return statement{meaning: m, weight: w, others: others}
}

// understand returns what a signal says.
func (f *file) understand(s *signal, u utterance) *statement {
	var st statement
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
		st = says(weightOfError, happened)
	}
	// A word keeps the weight that it has without the mapping. So each meaning that a question offers
	// gives the same history as if it had been the first.
	if m := f.layout.scopedMeaning(u.function, s.name, u.value); m != 0 {
		st = statement{meaning: m, weight: cmp.Or(st.weight, weightOfFlag), stated: true}
	}
	return &st
}

func understandUnknown(u utterance) statement {
	switch {
	case isTrue(u.value):
		return says(weightOfUnknown, uncertain)
	case isSet(u.value):
		return says(weightOfUnknown, uncertain, happened)
	}
	return noObjection
}

func understandFailed(u utterance) statement {
	if isSet(u.value) {
		return says(weightOfFailed, refused)
	}
	return noObjection
}

func understandMissing(u utterance) statement {
	if isTrue(u.value) && answers(u.function) {
		return says(weightOfFound, absent)
	}
	return noObjection
}

// understandError reads an error. A request that ended with one may still have taken effect, unless
// the error says otherwise.
func (f *file) understandError(s *signal, u utterance) statement {
	text := word(u.value)
	stated := meanings[f.layout.Words[text]]
	if stated == 0 && isSuccess(u.value) {
		return noObjection
	}
	if isTrue(u.value) && f.holdsFor(holdsFlags, s, u) && stated == 0 {
		return understandErrorFlag(s, u)
	}
	m := f.meaning(u.value)
	switch {
	case m == happened:
		return noObjection
	case m == absent && !replaces(u.function):
		return says(weightOfAbsence, absent)
	case m == absent && u.function == "cas":
		return says(weightOfError, refused)
	case stated == refused || fold(text) == "errversion":
		return says(weightOfError, refused)
	case stated != 0:
		return says(weightOfError, uncertain)
	case !lexicon.MayBeFailure(text) && (u.hasResult || f.holds(fact{test: accompaniesResults, field: s.name, value: u.value})):
		return says(weightOfError, uncertain, happened) // it may be this program's word for no error
	case answers(u.function):
		isCodeOfReads := isNumber(u.value) && !f.holdsFor(holdsFlags, s, u) && !f.holds(fact{test: changesHaveValue, field: s.name, value: u.value})
		if !u.hasResult && (lexicon.MayBeAbsence(text) || isCodeOfReads) {
			return says(weightOfError, uncertain, absent)
		}
	case lexicon.MayBeRefusal(text):
		return says(weightOfError, uncertain, refused)
	case u.function == "cas" && lexicon.MayBeAbsence(text):
		return says(weightOfError, uncertain, refused)
	}
	return says(weightOfError, uncertain)
}

// understandErrorFlag reads an error that is only a flag. Its name says what happened, as in aborted=true.
func understandErrorFlag(s *signal, u utterance) statement {
	name := lastPart(s.name)
	if !answers(u.function) && (lexicon.MayBeRefusal(name) || isCalled(name, "failed", "fail", "failure")) {
		return says(weightOfError, uncertain, refused)
	}
	return says(weightOfError, uncertain)
}

// understandFound reads a flag that says whether the key had a value.
func (f *file) understandFound(s *signal, u utterance) statement {
	if isSet(u.value) || writes(u.function) {
		return noObjection
	}
	used := f.holdsFor(setsField, s, u)
	if u.value.IsNil() && (!used || u.hasResult || f.holdsFor(spellsFalse, s, u)) {
		return noObjection
	}
	switch {
	case answers(u.function) && (used || !u.hasResult):
		return says(weightOfFound, absent)
	case u.function != "cas":
		return noObjection
	case used:
		return says(weightOfFound, refused)
	case !f.tellsOutcomeOf(u.function):
		return says(weightOfFound, happened, refused) // it may be the only flag of the program's answers
	}
	return noObjection
}

// tellsOutcomeOf reports whether a function has a field for its outcome.
func (f *file) tellsOutcomeOf(function string) bool {
	return slices.ContainsFunc(f.cols.signals, func(s *signal) bool {
		return s.role == outcomeRole && f.holds(fact{test: hasField, function: function, field: s.name})
	})
}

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

// understandNewWord reads an outcome that is none of the usual words.
func (f *file) understandNewWord(s *signal, u utterance) statement {
	text := word(u.value)
	code, _ := u.value.AsInt()
	isRead := answers(u.function)
	switch {
	case code >= 200 && code < 300:
		return noObjection
	case code == 404:
		return understandAbsence(u, true)
	case code == 409 || code == 412:
		return says(weightOfWord, refused)
	case code == 408 || (code >= 500 && code < 600):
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

// understandOutput reads an outcome in the field of the result.
func (f *file) understandOutput(s *signal, u utterance) statement {
	if answers(u.function) {
		return f.understandResultOfRead(s, u)
	}
	switch how := f.layout.returns[u.function]; {
	case f.meaning(u.value) >= refused && !f.holds(fact{test: wasWritten, value: u.value}):
		return says(weightOfWord, f.meaning(u.value))
	case how != "" && how != none:
		return noObjection
	case u.value.IsNil() && !f.holdsFor(holdsOutcomes, s, u):
		return noObjection
	case u.value == no && writes(u.function):
		if !f.holdsFor(setsField, s, u) && f.holds(fact{test: holdsFlags, function: "cas", field: s.name}) {
			return says(weightOfFlag, uncertain, happened)
		}
		return says(weightOfFlag, uncertain)
	case u.value == no && isConditional(u.function):
		return says(weightOfFlag, refused)
	case f.meaning(u.value) == absent && !isConditional(u.function):
		return noObjection // the old value
	case f.isOutcome(s, u):
		return f.understandOutcome(s, u)
	case u.value != zero || !isConditional(u.function) || !f.holdsFor(holdsNoValues, s, u):
		return noObjection
	case !f.holds(fact{test: hasValue, function: "write", field: s.name, value: zero}) && !f.tellsOutcomeOf(u.function):
		return says(weightOfFlag, refused)
	case !f.tellsOutcomeOf(u.function): // Go writes 0 for a result that a function does not have
		return says(weightOfFlag, happened, refused)
	}
	return noObjection
}

// isOutcome reports whether what a change returned is its outcome, and not a value.
func (f *file) isOutcome(s *signal, u utterance) bool {
	text, isText := u.value.Name()
	switch {
	case f.meaning(u.value) >= happened:
		return true
	case isText && !isFlag(u.value) && text != "":
		if f.holds(fact{test: wasWritten, value: u.value}) {
			return false
		}
		return lexicon.MayBeFailure(text) || f.holdsFor(holdsOutcomes, s, u) || (isConditional(u.function) && f.holdsFor(holdsNoValues, s, u))
	case u.function == "add" || u.function == "delete" || signOf(u.function) != 0 || f.layout.returns[u.function] == none:
		return isBool(u.value)
	case isFlag(u.value):
		return (f.holdsFor(holdsNoValues, s, u) && f.holdsFor(saysSuccess, s, u)) || !isNumber(u.value)
	}
	return word(u.value) == "" && f.holdsFor(holdsOutcomes, s, u)
}

// understandResultOfRead reads a result such as timeout. It is a value if a client wrote it.
func (f *file) understandResultOfRead(s *signal, u utterance) statement {
	text, isText := u.value.Name()
	m := f.meaning(u.value)
	isBareWord := len(f.layout.of["output"]) > 1 && s.name == f.layout.output // where results are objects
	switch {
	case m < absent && f.mayBeNewWord(s, u):
		return says(weightOfWord, happened, uncertain, absent)
	case m < absent && (!isText || !looksLikeOutcome(u.value) || !lexicon.MayBeFailure(text)):
		return noObjection
	case m >= absent && (isBareWord || f.layout.Words[word(u.value)] != ""):
		return says(weightOfWord, m)
	case m == absent || u.value == f.Initial || f.holds(fact{test: wasWritten, value: u.value}):
		return noObjection
	case m >= refused:
		return says(weightOfWord, m)
	case lexicon.MayBeAbsence(text):
		return says(weightOfWord, absent, uncertain)
	case len(lexicon.Words(text)) > 1 || f.holds(fact{test: changesHaveValue, field: s.name, value: u.value}):
		return says(weightOfWord, uncertain)
	}
	return says(weightOfWord, uncertain, happened)
}

// mayBeNewWord reports whether a read returned a word that nobody wrote, in a field in which changes have
// their outcomes. It may be an outcome too, or the very phantom that the check is to find.
func (f *file) mayBeNewWord(s *signal, u utterance) bool {
	if !isMessage(u.value) || looksLikeOutcome(u.value) || u.value == f.Initial {
		return false
	}
	hasOutcomes := slices.ContainsFunc([]string{"write", "cas"}, func(function string) bool {
		return f.holds(fact{test: holdsOutcomes, function: function, field: s.name})
	})
	return hasOutcomes && f.holds(fact{test: isNewWord, value: u.value})
}

// holdsFor reports whether a fact holds for a signal and the function of an utterance.
func (f *file) holdsFor(test factTest, s *signal, u utterance) bool {
	return f.holds(fact{test: test, function: u.function, field: s.name})
}
