package formats

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
)

// An oddValue is a value of a field that may mean that an operation did not succeed.
type oddValue struct {
	function string
	*valueCount
	// among is set if the field has so many values that the survey does not list all. The others then
	// count like this one, unless they look like a success.
	among *usage
}

// suspectOutcome returns the suspicion that a field says how operations ended. Only operations that
// otherwise count as successful matter for that.
func (r *reading) suspectOutcome(idle *idleField, _ *histories.History) (s suspicion) {
	if r.isInRequests(idle.name) {
		return s
	}
	s.role = "an outcome"
	odd := r.failureLikeValues(idle)
	if len(odd) > 0 || r.survey.anyReturnHas(anyFunction, idle.name, func(v histories.Value) bool { return isCalled(wordOf(v), "ok", "success") }) {
		odd = r.withOtherWords(odd, idle.name)
	}
	if len(odd) > 0 {
		s.addFailureChoices(idle.name, odd)
		return s
	}
	if r.explicit { // the type of an event says the outcome, unless a cas changed nothing
		if u := r.survey.fieldUsage("cas", idle.name); !r.isJepsen() && u.hasOnly(isFlag) && !r.survey.anyReturnHas(writesItsValue, idle.name, isFalse) {
			r.suspectRefusals(&s, idle)
		}
		return s
	}
	varying := r.varyingGroups(idle)
	for _, success := range r.successCandidates(idle, varying) {
		s.addFailureChoices(idle.name, r.allBut(success, idle.name, varying))
	}
	if r.mayTellFound(idle.name) {
		s.example = r.survey.fieldUsage("read", idle.name).values[0].first
		s.choices = append(s.choices, choice{text: "it says whether a read found a value", Mapping: Mapping{Fields: map[string]string{"found": idle.name}}})
	}
	if len(s.choices) == 0 {
		r.suspectRefusals(&s, idle)
	}
	return s
}

// mayTellFound reports whether a flag is set by all reads that have a result, and by no change. It may
// then tell a missing key from one that holds 0.
func (r *reading) mayTellFound(field string) bool {
	reads := r.survey.fieldUsage("read", field)
	set := tally{}
	for _, c := range reads.values {
		if isTrue(c.value) {
			set.add(c.tally)
		}
	}
	setByChanges := r.survey.anyReturnHas(func(function string) bool { return !isCalledForResult(function) }, field, isSet)
	matters := set.all > 0 || r.survey.written[zero]
	return reads.hasOnly(isFlagOrEmpty) && matters && set.results == r.survey.countReturns("read").results && !setByChanges && r.Fields["found"] == ""
}

// failureLikeValues returns the values that look like failures, by themselves or with the name of their field.
func (r *reading) failureLikeValues(idle *idleField) (odd []oddValue) {
	for _, g := range r.survey.groups {
		u := g.fields[idle.name]
		if u == nil || g.calls {
			continue
		}
		// In Go, a function that does not use a flag has false in it.
		usesFlag := r.explicit || isConditional(g.function) || u.hasValue(isSet)
		for _, c := range u.values {
			text := wordOf(c.value)
			isFailure := lexicon.SaysFailure(lastPart(idle.name), text) || (!r.explicit && isWordOfFailure(c.value)) || r.mayMeanUnknown(idle, c.value)
			isRefusal := r.explicit && idle.hint == lexicon.Result && c.value == no && makesNewVersion(g.function)
			isUnknown := c.all > c.happened+c.refused
			matters := c.happened > 0 || (c.refused > 0 && r.mayMeanUnknown(idle, c.value)) || (isUnknown && !isCalledForResult(g.function) && lexicon.MayBeRefusal(text))
			if matters && (isFailure || isRefusal) && !r.survey.written[c.value] && !isMap(c.value) && (usesFlag || !isFalse(c.value)) {
				odd = append(odd, g.newOddValue(idle.name, c))
			}
		}
	}
	return odd
}

// newOddValue returns a value of a field as one that may be no success.
func (g *group) newOddValue(field string, c *valueCount) oddValue {
	o := oddValue{function: g.function, valueCount: c}
	if u := g.fields[field]; u != nil && u.many && isMessage(c.value) {
		o.among = u
	}
	return o
}

// mayMeanUnknown reports whether a value may say that an outcome is unknown. A cas with swapped=false
// has then not failed for certain.
func (r *reading) mayMeanUnknown(idle *idleField, v histories.Value) bool {
	isError := isWordOfFailure(v) && usualWords[foldName(wordOf(v))] != refused && !lexicon.MayBeRefusal(wordOf(v))
	return !r.explicit && (isError || (isTrue(v) && lexicon.MayHaveHappened(idle.name)))
}

func isWordOfFailure(v histories.Value) bool {
	return looksLikeOutcome(v) && (usualWords[foldName(wordOf(v))] >= refused || lexicon.MayBeFailure(wordOf(v)))
}

// withOtherWords adds to the failures in a field its other words that are no success. If a field has
// ok and timeout, then busy is an outcome too.
func (r *reading) withOtherWords(odd []oddValue, field string) []oddValue {
	for _, g := range r.survey.groups {
		u := g.fields[field]
		if u == nil || g.calls || r.explicit {
			continue
		}
		for _, c := range u.values {
			isListed := slices.ContainsFunc(odd, func(o oddValue) bool { return o.valueCount == c })
			isOther := isMessage(c.value) && !isFlag(c.value) && !looksLikeSuccess(c.value) && !r.survey.written[c.value]
			isRefusal := c.happened > 0 && isFalse(c.value) && isConditional(g.function)
			if !isListed && c.results == 0 && ((isOther && c.happened+c.refused > 0) || isRefusal) {
				odd = append(odd, oddValue{function: g.function, valueCount: c})
			}
		}
	}
	return odd
}

// varyingGroups returns the functions for which a field is not always the same. There are none if
// the field varies among reads that returned a value: these succeeded, whatever it says.
func (r *reading) varyingGroups(idle *idleField) (varying []*group) {
	for _, g := range r.survey.groups {
		if g.calls {
			continue
		}
		withResults := 0
		succeeded := 0
		for _, c := range g.valueCounts(idle.name) {
			withResults += min(c.results, 1)
			succeeded += min(c.happened, 1)
		}
		if withResults > 1 && idle.hint != lexicon.Code {
			return nil
		}
		if succeeded > 1 || (idle.hint == lexicon.Code && g.fields[idle.name] != nil) {
			varying = append(varying, g)
		}
	}
	return varying
}

// successCandidates returns the values of a field of which each could be the one that means success.
func (r *reading) successCandidates(idle *idleField, varying []*group) []histories.Value {
	var values []histories.Value
	many := false
	for _, g := range varying {
		for _, c := range g.valueCounts(idle.name) {
			if c.happened > 0 && !slices.Contains(values, c.value) {
				values = append(values, c.value)
			}
		}
		many = many || g.fields[idle.name].many
	}
	hasNo := func(such func(histories.Value) bool) bool { return !slices.ContainsFunc(values, such) }
	valuesWhere := func(such func(histories.Value) bool) []histories.Value {
		return slices.DeleteFunc(slices.Clone(values), func(v histories.Value) bool { return !such(v) })
	}
	ofReads := valuesWhere(func(v histories.Value) bool {
		return isSet(v) && r.survey.fieldUsage("read", idle.name).tallyOf(v).results > 0
	})
	const maxCandidates = 3
	switch {
	case len(values) < 2 || !hasNo(isMap) || (many && hasNo(isMessage)):
		return nil
	case hasNo(func(v histories.Value) bool { return !isFlagOrEmpty(v) }):
		if len(ofReads) > 0 || idle.hint == lexicon.Success {
			return []histories.Value{yes}
		}
		return []histories.Value{yes, no}
	case !hasNo(looksLikeSuccess) && len(ofReads) == 0:
		return valuesWhere(looksLikeSuccess)[:1]
	case many:
		return nil
	case len(ofReads) == 1 && (looksLikeSuccess(ofReads[0]) || isMessage(ofReads[0]) || idle.hint == lexicon.Code):
		return ofReads
	case len(ofReads) == 0 && len(values) <= maxCandidates && (idle.hint == lexicon.Code || len(valuesWhere(isMessage)) == len(values)):
		return values
	}
	return nil
}

// looksLikeSuccess reports whether programs write a value for success: nothing, 0, 200 or a word such as ok.
func looksLikeSuccess(v histories.Value) bool {
	code, _ := v.AsInt()
	return isSuccess(v) || (code >= 200 && code < 300) || usualWords[foldName(wordOf(v))] == happened
}

// isMessage reports whether a value is a word or a sentence, and no name such as n1.
func isMessage(v histories.Value) bool {
	text, _ := v.Name()
	return !isPlainValue(text) && strings.ContainsFunc(text, unicode.IsLetter) && (strings.Contains(text, " ") || !strings.ContainsFunc(text, unicode.IsDigit))
}

// allBut returns the values of a field that are not the one for success.
func (r *reading) allBut(success histories.Value, field string, varying []*group) (odd []oddValue) {
	isSuccessful := func(v histories.Value) bool {
		switch {
		case isBool(success):
			return isSet(v) == isSet(success)
		case looksLikeSuccess(success):
			return looksLikeSuccess(v) && (isSet(v) || !isSet(success))
		}
		return v == success
	}
	for _, g := range r.survey.groups {
		if g.calls {
			continue
		}
		uses := slices.Contains(varying, g)
		for _, c := range g.valueCounts(field) {
			isStated := isSet(c.value) || (isFalse(c.value) && isConditional(g.function))
			if c.happened > 0 && c.results == 0 && !isSuccessful(c.value) && (uses || isStated) {
				odd = append(odd, g.newOddValue(field, c))
			}
		}
	}
	return odd
}

// suspectRefusals adds the suspicion that a flag which never varies says that every cas was refused.
func (r *reading) suspectRefusals(s *suspicion, idle *idleField) {
	isFalseOfReads := r.survey.fieldUsage("read", idle.name).hasValue(isFalse)
	for _, g := range r.survey.groups {
		u := g.fields[idle.name]
		if u == nil || g.calls || !isConditional(g.function) || u.happened == 0 || u.hasValue(isSet) || !u.hasValue(isFalse) {
			continue
		}
		s.addFailureChoices(idle.name, []oddValue{{function: g.function, valueCount: u.values[0]}})
		// If many seem to have succeeded and the history passes, the flag is about something else.
		for i := 0; i < len(s.choices) && isFalseOfReads && u.happened >= frequent; i++ {
			s.choices[i].support = weakExcuse
		}
	}
}

// addFailureChoices adds the choices in which some values of a field mean that operations did not succeed. A value
// such as timeout has its usual meaning. The others all mean an unknown outcome, or all a failure.
func (s *suspicion) addFailureChoices(field string, odd []oddValue) {
	if len(odd) == 0 {
		return
	}
	if len(s.choices) == 0 {
		s.example = odd[0].first
	}
	for _, otherwise := range []meaning{uncertain, refused} {
		words := map[string]string{}
		var first meaning
		for _, o := range odd {
			m := meaningOfOdd(o, otherwise)
			words[scopedWord(o.function, field, wordOf(o.value))] = meaningNames[m]
			if o.among != nil {
				o.addOtherWords(words, field, otherwise)
			}
			if first == 0 {
				first = m
			}
		}
		if slices.ContainsFunc(s.choices, func(c choice) bool { return maps.Equal(c.Words, words) }) {
			continue
		}
		text := fmt.Sprintf("%s, for %s where %s", describeMeaning(first), withArticle(odd[0].function), describeValue(field, odd[0].value))
		s.choices = append(s.choices, choice{text: text, Mapping: Mapping{Words: words}})
	}
}

// addOtherWords gives a meaning to the values that the survey does not list.
func (o oddValue) addOtherWords(words map[string]string, field string, m meaning) {
	words[scopedWord(o.function, field, anyWord)] = meaningNames[m]
	for _, c := range o.among.values {
		if isSet(c.value) && looksLikeSuccess(c.value) {
			words[scopedWord(o.function, field, wordOf(c.value))] = meaningNames[happened]
		}
	}
}

// meaningOfOdd returns what a value means if it is no success.
func meaningOfOdd(o oddValue, otherwise meaning) meaning {
	text := wordOf(o.value)
	isRead := isCalledForResult(o.function)
	switch usual := usualWords[foldName(text)]; {
	case usual == refused:
		return refused
	case usual == uncertain || lexicon.MayHaveHappened(text):
		return uncertain
	case isRead && (usual == absent || text == "404"):
		return absent
	case isRead && otherwise == refused && o.results == 0 && !lexicon.MayBeFailure(text):
		return absent // for a read, a failure is the same as an unknown outcome
	case isRead:
		return uncertain
	}
	return otherwise
}
