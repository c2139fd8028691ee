package formats

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// An operationEnding is how an operation ended, and why stalemate thinks so.
type operationEnding struct {
	*signalMeaning
	signal *signal // nil if none objected
	signalValue
}

// readSignal returns what a signal has in the present record. ok is false if the signal does not count.
func (f *file) readSignal(s *signal, done *item, kind meaning) (u signalValue, ok bool) {
	u.function = done.F
	if s.row == f.cols.row {
		u.value = cmp.Or(s.tag, s.value)
	}
	switch {
	case s.role == outputRole && f.isEcho:
		return u, false
	case s.role == outputRole && isCalledForResult(u.function):
		text, isText := u.value.Name()
		mayBeOutcome := (isText && !isPlainValue(text)) || len(f.layout.Words) > 0
		return u, mayBeOutcome && (f.cols.hasRole(outputRole) || !f.layout.explicit)
	case s.role == outputRole:
		return u, true
	case s.role == errorRole && kind != returned:
		return u, false // the type of the event says the outcome
	}
	u.hasResult = isCalledForResult(u.function) && hasResult(done.Value)
	return u, true
}

// hasResult reports whether a read returned a value, and not just what stands for none.
func hasResult(v histories.Value) bool {
	if text, isText := v.Name(); isText {
		return isPlainValue(text) || !looksLikeOutcome(v)
	}
	return isFilled(v)
}

// decideEnding returns the most weighty of what the signals of the record say.
func (f *file) decideEnding(done *item, kind meaning) (e operationEnding) {
	e.signalMeaning = &noObjection
	for _, s := range f.cols.signals {
		if s.role == outputRole && s.column != f.result {
			continue
		}
		u, counts := f.readSignal(s, done, kind)
		if !counts {
			continue
		}
		st := s.statements.get(u, func(u signalValue) *signalMeaning { return f.interpretSignal(s, u) })
		if f.observer != nil {
			f.observer.sawStatement(s, u, st)
		}
		objects := st.meaning != happened || len(st.others) > 0
		if objects && st.weight > e.weight {
			e = operationEnding{st, s, u}
		}
	}
	return e
}

// setOutcome sets the type of an operation that returned. kind is what the type of its event says.
func (f *file) setOutcome(done *item, kind meaning) {
	e := f.decideEnding(done, kind)
	done.Error = ""
	if e.signal == nil && kind != absent {
		done.Type = histories.OK
		return
	}
	if failure := f.cols.get(errorRole); kind == returned && e.meaning != happened && !isSuccess(failure) {
		done.Error = wordOf(failure)
	}
	if e.meaning == refused && e.weight == weightOfWord && !e.stated && !isCalledForResult(done.F) && lexicon.MayHaveHappened(done.Error) {
		doubtful := newSignalMeaning(e.weight, refused, uncertain) // as in status=failed, error=timeout
		e.signalMeaning = &doubtful
	}
	if len(e.others) > 0 || e.unlikely != 0 {
		f.askMeaning(e)
	}
	if e.signal != nil {
		f.endings.countReason(done.F, outcomeReason{meaning: e.meaning, field: e.signal.name, value: e.value})
	}
	done.Type = eventTypes[e.meaning]
	isAbsent := e.meaning == absent || (kind == absent && e.meaning == happened)
	if isAbsent && !makesNewVersion(done.F) {
		done.Value = histories.Nil
	}
}

// askMeaning asks what the value of a signal means.
func (f *file) askMeaning(e operationEnding) {
	scope := scopedWord(e.function, e.signal.name, wordOf(e.value))
	if len(f.questions) == 2*maxQuestions || f.hasQuestion(scope) {
		return
	}
	q := &question{id: scope, field: e.signal.name, example: f.currentExample()}
	q.text = fmt.Sprintf("it is not clear how %s ended if %s", withArticle(e.function), describeValue(e.signal.name, e.value))
	offer := func(m meaning, s support) {
		q.choices = append(q.choices, choice{text: describeMeaning(m), support: s, Mapping: Mapping{Words: map[string]string{scope: meaningNames[m]}}})
	}
	for _, m := range slices.Concat([]meaning{e.meaning}, e.others) {
		offer(m, supported)
	}
	if e.unlikely != 0 {
		offer(e.unlikely, unsupported)
	}
	f.addQuestion(q)
}

// describeValue says what a field has, as in `status is "busy"`.
func describeValue(field string, v histories.Value) string {
	if wordOf(v) == "" {
		return field + " is empty"
	}
	if v.Kind() == histories.NumberKind {
		return fmt.Sprintf("%s is %.60s", field, strings.TrimRight(v.EDN(), "NM"))
	}
	return fmt.Sprintf("%s is %.60s", field, v.EDN())
}

// describeMeaning says what an outcome means for an operation.
func describeMeaning(m meaning) string {
	return map[meaning]string{happened: "it succeeded", absent: "it found no value", refused: "it did not happen", uncertain: "its outcome is unknown"}[m]
}

// withArticle returns the name of a function with "a" or "an" before it.
func withArticle(function string) string {
	if function != "" && strings.ContainsRune("aeiouAEIOU", rune(function[0])) {
		return "an " + function
	}
	return "a " + function
}
