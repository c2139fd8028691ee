package infer

import (
	"cmp"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/functions"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// This file says what one value of a status, an error, a flag or a result means.

// A weight decides between the signals of one request. For example, a cas with ok=false and error=timeout has an unknown
// outcome, since false is also what a program leaves in a flag when it gets no answer.
type weight uint8

const (
	weightOfFunction weight = iota + 1
	weightOfFound
	weightOfFlag
	weightOfNotFound // as a status, which programs also call a failure
	weightOfError
	weightOfWord
	weightOfAbsence // that an error reports
	weightOfFailed
	weightOfUnknown
)

// means returns an ending with some meanings. A signal that says nothing has the ending nil.
func means(w weight, meanings ...vocab.Meaning) *ending {
	return &ending{weight: w, meanings: meanings}
}

// interpret returns what a value of a signal says, or nil.
func (o *outcomeReader) interpret(s *signal, u signalValue) *ending {
	e := o.usualEnding(s, u)
	stated := o.statedMeaning(s.Name, u)
	switch {
	case stated != 0:
		// A word keeps its weight, so that each choice of a question gives the same history as if it had been the first.
		e = means(cmp.Or(e, means(weightOfError)).weight, stated)
		e.isStated = true
	case e == nil:
		return nil
	default:
		doubtFailedRead(s, u, e)
		o.noteGuess(s, u, e)
	}
	e.signalValue = u
	e.field = s.Name
	e.role = s.role
	return e
}

// statedMeaning returns what the user has said about a value in one field, or 0.
func (o *outcomeReader) statedMeaning(field string, u signalValue) vocab.Meaning {
	return cmp.Or(o.given.ScopedMeaning(u.Word, field, u.value), o.given.ScopedMeaning(u.Name, field, u.value))
}

func (o *outcomeReader) usualEnding(s *signal, u signalValue) *ending {
	switch {
	case s.isResult():
		return o.endingOfResult(s, u)
	case s.role == vocab.Outcome:
		return o.endingOfStatus(s, u)
	case s.role == vocab.Error:
		return o.endingOfError(s, u)
	case s.role == vocab.Found:
		return o.endingOfFound(s, u)
	case !cell.IsSet(u.value):
	case s.role == vocab.Unknown:
		return means(weightOfUnknown, vocab.Uncertain)
	case s.role == vocab.Failed:
		return means(weightOfFailed, vocab.Refused)
	case s.role == vocab.Missing && mayFindNothing(u.Name):
		return means(weightOfFound, vocab.Absent)
	}
	return nil
}

func mayFindNothing(function string) bool { return vocab.Observes(function) || function == "delete" }

// doubtFailedRead adds the meaning that a read did return its value, although a signal says that it failed. A script that
// compares each read with what it wrote logs ok=false beside the very value that is stale. After a timeout, the value is
// left over from an earlier request.
func doubtFailedRead(s *signal, u signalValue, e *ending) {
	code, _ := u.value.AsInt()
	gotNoAnswer := s.role == vocab.Unknown || s.role == vocab.Failed || lexicon.BlamesServer(cell.Word(u.value)) || vocab.StatusCodes[code] == vocab.Uncertain
	hasDiscardedResult := u.hasResult && u.Name != "txn" && !s.isResult() // the steps of a transaction are also its request
	if hasDiscardedResult && e.meanings[0] >= vocab.Refused && !gotNoAnswer && !slices.Contains(e.meanings, vocab.Happened) {
		e.meanings = append(e.meanings, vocab.Happened)
	}
}

// noteGuess collects a value that is no standard word.
func (o *outcomeReader) noteGuess(s *signal, u signalValue, e *ending) {
	const maxGuesses = 60
	code, _ := u.value.AsInt()
	isStandard := cell.IsFlagOrEmpty(u.value) || o.given.MeaningOf(u.value) != 0 || (vocab.StatusCodes[code] != 0 && s.role == vocab.Outcome)
	if isStandard || len(o.account.Guessed.Words) >= maxGuesses {
		return
	}
	guess := mapping.WithWord(mapping.ScopedWord(u.Name, s.Name, cell.Word(u.value)), vocab.MeaningNames[e.meanings[0]])
	o.account.Guessed = o.account.Guessed.With(guess)
	if len(e.meanings) == 1 {
		o.Mapping = o.With(guess)
	}
}

// endingOfAbsence is for a word which says that the key had no value.
func endingOfAbsence(w weight, u signalValue) *ending {
	switch {
	case u.Name == "cas":
		return means(min(w, weightOfError), vocab.Refused)
	case mayFindNothing(u.Name):
		return means(w, vocab.Absent)
	}
	return means(weightOfFlag, vocab.Uncertain, vocab.Refused, vocab.Happened)
}

// endingOfStatus reads a flag, a word or a code that is the outcome.
func (o *outcomeReader) endingOfStatus(s *signal, u signalValue) *ending {
	const accepted = 202 // the request may be carried out later
	text := cell.Word(u.value)
	code, _ := u.value.AsInt()
	observes := vocab.Observes(u.Name)
	isCode := cell.IsNumber(u.value) && lexicon.HintOf(s.Name) == lexicon.Code
	isFlag := cell.IsFlag(u.value) && !isCode
	isFailure := (code >= 400 && code < 600) || lexicon.MayBeFailure(text)
	switch m := cmp.Or(o.given.MeaningOf(u.value), vocab.StatusCodes[code]); {
	case m == vocab.Absent:
		return endingOfAbsence(weightOfNotFound, u)
	case m > vocab.Called:
		return means(weightOfWord, max(m, vocab.Happened))
	case text == "" || (isFlag && cell.IsFalse(u.value)):
		return o.endingOfUnset(s, u)
	case code == accepted && !observes:
		return means(weightOfWord, vocab.Happened, vocab.Uncertain)
	case isFlag || code/100 == 2:
		return means(weightOfWord, vocab.Happened)
	case observes && lexicon.MayBeAbsence(text):
		return means(weightOfWord, vocab.Absent, vocab.Uncertain)
	case code/100 == 5 || lexicon.MayHaveHappened(text) || (isFailure && observes):
		return means(weightOfWord, vocab.Uncertain)
	case u.Name == "txn" && lexicon.MayBeRefusal(text):
		return means(weightOfWord, vocab.Refused)
	case isFailure:
		return means(weightOfWord, vocab.Uncertain, vocab.Refused)
	case o.usageOf(s).accompaniesResults(u.value):
		return means(weightOfWord, vocab.Happened)
	case observes:
		return means(weightOfWord, vocab.Uncertain, vocab.Absent)
	}
	return means(weightOfWord, vocab.Uncertain, vocab.Refused, vocab.Happened)
}

// endingOfUnset reads an outcome that is false, empty or missing. That may mean a failure, or only that the function does
// not use the field: Go writes every field of a struct, also ok=false for a put if only a cas sets ok.
func (o *outcomeReader) endingOfUnset(s *signal, u signalValue) *ending {
	usage := o.usageOf(s)
	own := usage.by(u.Name)
	isFalse := cell.IsFalse(u.value)
	observes := vocab.Observes(u.Name)
	// Some programs leave a flag out where it is false, and some name only what went wrong.
	standsForFalse := isFalse || (own.has(cell.IsTrue) && !own.has(cell.IsFalse))
	// A field that reads lack is not written where it is unused.
	isUsed := own.has(cell.IsSet) || vocab.IsConditional(u.Name) || (!observes && !usage.by("read").has(isPresent))
	isForAllFunctions := usage.where(func(other signalValue) bool { return !vocab.IsConditional(other.Name) }).has(o.saysSuccess)
	switch {
	case !isFalse && u.hasResult:
		return nil
	case isFalse && u.Name == "release" && !own.has(cell.IsSet): // the flag may only say whether an acquire got the lock
		return means(weightOfFlag, vocab.Happened, vocab.Refused)
	case standsForFalse && isUsed:
		return o.endingOfFalse(s, u)
	case own.has(o.saysSuccess) && observes:
		return means(weightOfFlag, vocab.Uncertain, vocab.Absent)
	case own.has(o.saysSuccess):
		return means(weightOfFlag, vocab.Uncertain, vocab.Refused, vocab.Happened)
	case own.has(cell.IsSet) || own.hasResults() || !isForAllFunctions || (!isFalse && usage.has(cell.IsFalse)):
		return nil
	case observes:
		return means(weightOfFlag, vocab.Absent, vocab.Uncertain)
	case vocab.IsConditional(u.Name):
		return means(weightOfFlag, vocab.Refused, vocab.Happened)
	}
	return means(weightOfFlag, vocab.Happened, vocab.Uncertain)
}

// endingOfFalse reads false in a flag that the function uses for its outcome.
func (o *outcomeReader) endingOfFalse(s *signal, u signalValue) *ending {
	writes := o.usageOf(s).by("write")
	isGiven := o.given.AssignsRoleTo(s.Name)
	tellsTimeouts := o.Has(vocab.Unknown) || o.Has(vocab.Error)
	switch {
	case vocab.IsConditional(u.Name) && writes.has(cell.IsFalse) && writes.has(cell.IsSet) && !tellsTimeouts && !isGiven:
		return means(weightOfFlag, vocab.Refused, vocab.Uncertain) // writes have false for a timeout, so this may too
	case vocab.IsConditional(u.Name):
		return means(weightOfFlag, vocab.Refused)
	case !vocab.Observes(u.Name) && (o.Has(vocab.Unknown) || u.Name == "txn"):
		return means(weightOfFlag, vocab.Uncertain, vocab.Refused)
	case !vocab.Observes(u.Name) || u.hasResult || isGiven || o.Has(vocab.Found) || o.Has(vocab.Missing):
		return means(weightOfFlag, vocab.Uncertain)
	}
	return means(weightOfFlag, vocab.Uncertain, vocab.Absent) // as in value, ok := get(key)
}

// endingOfError reads an error. A request that ended with one may still have taken effect, unless the error says otherwise.
func (o *outcomeReader) endingOfError(s *signal, u signalValue) *ending {
	text := cell.Word(u.value)
	stated := vocab.Meanings[o.given.Words[text]]
	observes := vocab.Observes(u.Name)
	isEmptyRead := observes && !u.hasResult
	isUnknownCode := !cell.IsFlag(u.value) && !strings.Contains(text, " ") && !lexicon.MayBeFailure(text)
	switch m := o.given.MeaningOf(u.value); {
	case m == vocab.Happened || (stated == 0 && cell.IsSuccess(u.value)):
		return nil
	case m == vocab.Absent && (mayFindNothing(u.Name) || u.Name == "cas"):
		return endingOfAbsence(weightOfAbsence, u)
	case stated >= vocab.Refused:
		return means(weightOfError, stated)
	case vocab.Fold(text) == "errversion":
		return means(weightOfError, vocab.Refused)
	case !lexicon.MayBeFailure(text) && !cell.IsFlag(u.value) && o.usageOf(s).accompaniesResults(u.value):
		return means(weightOfError, vocab.Uncertain, vocab.Happened) // it may be this program's word for no error
	case isEmptyRead && (lexicon.MayBeAbsence(text) || isUnknownCode):
		return means(weightOfError, vocab.Uncertain, vocab.Absent)
	case !observes && (lexicon.MayBeRefusal(text) || lexicon.MayBeAbsence(text)):
		return means(weightOfError, vocab.Uncertain, vocab.Refused)
	}
	return means(weightOfError, vocab.Uncertain)
}

// endingOfFound reads a flag that says whether the key had a value.
func (o *outcomeReader) endingOfFound(s *signal, u signalValue) *ending {
	own := o.usageOf(s).by(u.Name)
	isUsed := own.has(cell.IsSet)
	isLeftOut := u.value.IsNil() && (!isUsed || u.hasResult || own.has(cell.IsFalse))
	switch {
	case cell.IsSet(u.value) || isLeftOut:
	case u.Name == "cas" && isUsed:
		return means(weightOfFound, vocab.Refused)
	case !mayFindNothing(u.Name):
	case isUsed || (vocab.Observes(u.Name) && !u.hasResult):
		return means(weightOfFound, vocab.Absent)
	default: // the function may not use the flag
		return means(weightOfFound, vocab.Happened, vocab.Absent)
	}
	return nil
}

// endingOfReturnedFlag reads a flag that a change returned. 0 may also be a value, such as the old one or a sum.
func (o *outcomeReader) endingOfReturnedFlag(s *signal, u signalValue) *ending {
	returnsValue := cmp.Or(o.given.Returns[u.Word], o.given.Returns[u.Name], vocab.None) != vocab.None
	isOtherValue := func(v histories.Value) bool { return cell.IsFilled(v) && !cell.LooksLikeOutcome(v) }
	mayBeUnused := u.Name != "cas" || o.usageOf(s).by("write").has(cell.IsFalse)
	switch isNumber := cell.IsNumber(u.value); {
	case returnsValue || (isNumber && o.usageOf(s).by(u.Name).has(isOtherValue)):
		return nil
	case u.Name == "delete":
		return o.endingOfFound(s, u)
	case !isNumber:
		return o.endingOfStatus(s, u)
	case !vocab.IsConditional(u.Name) || o.Tokens || o.Has(vocab.Outcome):
		return nil
	case mayBeUnused && !o.usageOf(s).by(u.Name).has(cell.IsTrue):
		return means(weightOfFlag, vocab.Happened, vocab.Refused) // Go writes 0 for a result that a function does not have
	}
	return means(weightOfFlag, vocab.Refused)
}

// mayBeOutcome is a quick test for a result. Most are numbers or names such as v12.
func (o *outcomeReader) mayBeOutcome(v histories.Value) bool {
	text, isText := v.Name()
	return (isText && !vocab.IsPlainValue(text)) || cell.IsBool(v) || v == cell.Zero || (len(o.given.Words) > 0 && o.given.Words[cell.Word(v)] != "")
}

// endingOfResult reads a result such as timeout or false. It is a value if a client wrote it.
func (o *outcomeReader) endingOfResult(s *signal, u signalValue) *ending {
	text := cell.Word(u.value)
	m := o.given.MeaningOf(u.value)
	isKnownFunction := functions.Named(u.Name).Known() || vocab.Adds(u.Name)
	observes := vocab.Observes(u.Name)
	switch {
	case o.given.Words[text] != "" && m >= vocab.Happened:
		return means(weightOfWord, m)
	case !isKnownFunction || text == "":
	case cell.IsFlag(u.value) && !observes:
		return o.endingOfReturnedFlag(s, u)
	case o.wasStored(u.value):
	case m >= vocab.Refused:
		return means(weightOfWord, m)
	case m == vocab.Absent && u.Name != "cas" && u.Name != "delete":
	case observes && lexicon.MayBeFailure(text) && len(lexicon.Words(text)) == 1:
		return means(weightOfWord, vocab.Uncertain, vocab.Happened)
	case lexicon.MayBeFailure(text) || (!observes && m != 0):
		return o.endingOfStatus(s, u)
	case cell.IsMessage(u.value) && o.hasOtherKindsOfResults(s, u):
		// Beside results such as "ok", a word that nobody wrote may be an outcome, or the very phantom that the check is to find.
		if observes {
			return means(weightOfWord, vocab.Happened, vocab.Uncertain, vocab.Absent)
		}
		return means(weightOfWord, vocab.Uncertain, vocab.Refused, vocab.Happened)
	}
	return nil
}

// hasOtherKindsOfResults reports whether writes return a word for success, or the function returns sums.
func (o *outcomeReader) hasOtherKindsOfResults(s *signal, u signalValue) bool {
	returnsSums := vocab.Adds(u.Name) && u.Name != "add" && o.usageOf(s).by(u.Name).has(cell.IsNumber)
	return returnsSums || o.usageOf(s).by("write").has(o.saysSuccess)
}
