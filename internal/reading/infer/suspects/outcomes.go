package suspects

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/cell"
	"github.com/stalemate-io/stalemate/internal/reading/infer/survey"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/vocab"
	"github.com/stalemate-io/stalemate/internal/text/lexicon"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

// An oddValue is a value of a field that may mean that an operation did not succeed.
type oddValue struct {
	function string
	*survey.ValueCount
	// among is set if the field has so many values that the survey does not list all. The others then
	// count like this one, unless they look like a success.
	among *survey.Usage
}

// suspectOutcome returns the suspicion that a field says how operations ended. Only operations that
// otherwise count as successful matter for that.
func (ev *Evidence) suspectOutcome(idle *IdleField, _ *histories.History) (s suspicion) {
	// The choices quote the values of the field.
	if ev.isInRequests(idle.Name) || secrets.IsSecretKey(idle.Name) {
		return s
	}
	s.role = "an outcome"
	odd := ev.failureLikeValues(idle)
	if len(odd) > 0 || ev.Survey.AnyReturnHas(survey.AnyFunction, idle.Name, func(v histories.Value) bool { return vocab.IsCalled(cell.Word(v), "ok", "success") }) {
		odd = ev.withOtherWords(odd, idle.Name)
	}
	if len(odd) > 0 {
		s.addFailureChoices(idle.Name, odd)
		return s
	}
	if ev.Explicit { // the type of an event says the outcome, unless a cas changed nothing
		if u := ev.Survey.FieldUsage("cas", idle.Name); !ev.IsJepsen() && u.HasOnly(cell.IsFlag) && !ev.Survey.AnyReturnHas(vocab.WritesItsValue, idle.Name, cell.IsFalse) {
			ev.suspectRefusals(&s, idle)
		}
		return s
	}
	if ev.isFreeTextBesideOutcome(idle) {
		return s
	}
	varying := ev.varyingGroups(idle)
	for _, success := range ev.successCandidates(idle, varying) {
		s.addFailureChoices(idle.Name, ev.allBut(success, idle.Name, varying))
	}
	if ev.mayTellFound(idle.Name) {
		s.example = ev.Survey.FieldUsage("read", idle.Name).Values[0].First
		s.choices = append(s.choices, mapping.Choice{Text: "it says whether a read found a value", Mapping: mapping.Mapping{Fields: map[string]string{"found": idle.Name}}})
	}
	if len(s.choices) == 0 {
		ev.suspectRefusals(&s, idle)
	}
	return s
}

// isFreeTextBesideOutcome reports whether a field has only words that name no failure, while each operation that has it
// says elsewhere that it succeeded. The reader has then supplied no outcome.
func (ev *Evidence) isFreeTextBesideOutcome(idle *IdleField) bool {
	outcome := ev.FieldOfRole["outcome"]
	mayMatter := func(g *survey.Group) bool {
		u := g.Fields[idle.Name]
		isStated := g.Fields[outcome] != nil && g.Fields[outcome].All == g.All
		return u != nil && (!isStated || vocab.IsConditional(g.Function) || !u.HasOnly(cell.IsMessage) || u.HasValue(cell.IsFlag))
	}
	return idle.hint == lexicon.NoHint && !slices.ContainsFunc(ev.Survey.Groups, mayMatter)
}

// mayTellFound reports whether a flag is set by all reads that have a result, and by no change. It may
// then tell a missing key from one that holds 0.
func (ev *Evidence) mayTellFound(field string) bool {
	reads := ev.Survey.FieldUsage("read", field)
	set := survey.Tally{}
	for _, c := range reads.Values {
		if cell.IsTrue(c.Value) {
			set.Add(c.Tally)
		}
	}
	setByChanges := ev.Survey.AnyReturnHas(func(function string) bool { return !vocab.IsCalledForResult(function) }, field, cell.IsSet)
	matters := set.All > 0 || ev.Survey.Written[cell.Zero]
	return reads.HasOnly(cell.IsFlagOrEmpty) && matters && set.Results == ev.Survey.CountReturns("read").Results && !setByChanges && ev.Given.Fields["found"] == ""
}

// failureLikeValues returns the values that look like failures, by themselves or with the name of their field.
func (ev *Evidence) failureLikeValues(idle *IdleField) (odd []oddValue) {
	for _, g := range ev.Survey.Groups {
		u := g.Fields[idle.Name]
		if u == nil || g.Calls {
			continue
		}
		// In Go, a function that does not use a flag has false in it.
		usesFlag := ev.Explicit || vocab.IsConditional(g.Function) || u.HasValue(cell.IsSet)
		for _, c := range u.Values {
			text := cell.Word(c.Value)
			isFailure := lexicon.SaysFailure(vocab.LastPart(idle.Name), text) || (!ev.Explicit && isWordOfFailure(c.Value)) || ev.mayMeanUnknown(idle, c.Value)
			isRefusal := ev.Explicit && idle.hint == lexicon.Result && c.Value == cell.No && vocab.MakesNewVersion(g.Function)
			isUnknown := c.All > c.Happened+c.Refused
			matters := c.Happened > 0 || (c.Refused > 0 && ev.mayMeanUnknown(idle, c.Value)) || (isUnknown && !vocab.IsCalledForResult(g.Function) && lexicon.MayBeRefusal(text))
			isHarmlessLevel := vocab.IsCalled(idle.Name, levelNames...) && vocab.IsCalled(text, harmlessLevels...)
			if matters && !isHarmlessLevel && (isFailure || isRefusal) && !ev.Survey.Written[c.Value] && !cell.IsMap(c.Value) && (usesFlag || !cell.IsFalse(c.Value)) {
				odd = append(odd, newOddValue(g, idle.Name, c))
			}
		}
	}
	return odd
}

// newOddValue returns a value of a field as one that may be no success.
func newOddValue(g *survey.Group, field string, c *survey.ValueCount) oddValue {
	o := oddValue{function: g.Function, ValueCount: c}
	if u := g.Fields[field]; u != nil && u.Many && cell.IsMessage(c.Value) {
		o.among = u
	}
	return o
}

// mayMeanUnknown reports whether a value may say that an outcome is unknown. A cas with swapped=false
// has then not failed for certain.
func (ev *Evidence) mayMeanUnknown(idle *IdleField, v histories.Value) bool {
	isError := isWordOfFailure(v) && vocab.UsualWords[vocab.Fold(cell.Word(v))] != vocab.Refused && !lexicon.MayBeRefusal(cell.Word(v))
	return !ev.Explicit && (isError || (cell.IsTrue(v) && lexicon.MayHaveHappened(idle.Name)))
}

func isWordOfFailure(v histories.Value) bool {
	return cell.LooksLikeOutcome(v) && (vocab.UsualWords[vocab.Fold(cell.Word(v))] >= vocab.Refused || lexicon.MayBeFailure(cell.Word(v)))
}

// withOtherWords adds to the failures in a field its other words that are no success. If a field has
// ok and timeout, then busy is an outcome too.
func (ev *Evidence) withOtherWords(odd []oddValue, field string) []oddValue {
	for _, g := range ev.Survey.Groups {
		u := g.Fields[field]
		if u == nil || g.Calls || ev.Explicit {
			continue
		}
		for _, c := range u.Values {
			isListed := slices.ContainsFunc(odd, func(o oddValue) bool { return o.ValueCount == c })
			isOther := cell.IsMessage(c.Value) && !cell.IsFlag(c.Value) && !cell.LooksLikeSuccess(c.Value) && !ev.Survey.Written[c.Value]
			isRefusal := c.Happened > 0 && cell.IsFalse(c.Value) && vocab.IsConditional(g.Function)
			if !isListed && c.Results == 0 && ((isOther && c.Happened+c.Refused > 0) || isRefusal) {
				odd = append(odd, oddValue{function: g.Function, ValueCount: c})
			}
		}
	}
	return odd
}

// varyingGroups returns the functions for which a field is not always the same. There are none if
// the field varies among reads that returned a value: these succeeded, whatever it says.
func (ev *Evidence) varyingGroups(idle *IdleField) (varying []*survey.Group) {
	for _, g := range ev.Survey.Groups {
		if g.Calls {
			continue
		}
		withResults := 0
		succeeded := 0
		for _, c := range g.ValueCounts(idle.Name) {
			withResults += min(c.Results, 1)
			succeeded += min(c.Happened, 1)
		}
		if withResults > 1 && idle.hint != lexicon.Code {
			return nil
		}
		if succeeded > 1 || (idle.hint == lexicon.Code && g.Fields[idle.Name] != nil) {
			varying = append(varying, g)
		}
	}
	return varying
}

// successCandidates returns the values of a field of which each could be the one that means success.
func (ev *Evidence) successCandidates(idle *IdleField, varying []*survey.Group) []histories.Value {
	var values []histories.Value
	many := false
	for _, g := range varying {
		for _, c := range g.ValueCounts(idle.Name) {
			if c.Happened > 0 && !slices.Contains(values, c.Value) {
				values = append(values, c.Value)
			}
		}
		many = many || g.Fields[idle.Name].Many
	}
	hasNo := func(such func(histories.Value) bool) bool { return !slices.ContainsFunc(values, such) }
	ofReads := xslices.Filter(values, func(v histories.Value) bool {
		return cell.IsSet(v) && ev.Survey.FieldUsage("read", idle.Name).TallyOf(v).Results > 0
	})
	const maxCandidates = 3
	switch {
	case len(values) < 2 || !hasNo(cell.IsMap) || (many && hasNo(cell.IsMessage)):
		return nil
	case hasNo(func(v histories.Value) bool { return !cell.IsFlagOrEmpty(v) }):
		if len(ofReads) > 0 || idle.hint == lexicon.Success {
			return []histories.Value{cell.Yes}
		}
		return []histories.Value{cell.Yes, cell.No}
	case !hasNo(cell.LooksLikeSuccess) && len(ofReads) == 0:
		return xslices.Filter(values, cell.LooksLikeSuccess)[:1]
	case many:
		return nil
	case len(ofReads) == 1 && (cell.LooksLikeSuccess(ofReads[0]) || cell.IsMessage(ofReads[0]) || idle.hint == lexicon.Code):
		return ofReads
	case len(ofReads) == 0 && len(values) <= maxCandidates && (idle.hint == lexicon.Code || xslices.Count(values, cell.IsMessage) == len(values)):
		return values
	}
	return nil
}

// allBut returns the values of a field that are not the one for success.
func (ev *Evidence) allBut(success histories.Value, field string, varying []*survey.Group) (odd []oddValue) {
	isSuccessful := func(v histories.Value) bool {
		switch {
		case cell.IsBool(success):
			return cell.IsSet(v) == cell.IsSet(success)
		case cell.LooksLikeSuccess(success):
			return cell.LooksLikeSuccess(v) && (cell.IsSet(v) || !cell.IsSet(success))
		}
		return v == success
	}
	for _, g := range ev.Survey.Groups {
		if g.Calls {
			continue
		}
		uses := slices.Contains(varying, g)
		for _, c := range g.ValueCounts(field) {
			isStated := cell.IsSet(c.Value) || (cell.IsFalse(c.Value) && vocab.IsConditional(g.Function))
			if c.Happened > 0 && c.Results == 0 && !isSuccessful(c.Value) && (uses || isStated) {
				odd = append(odd, newOddValue(g, field, c))
			}
		}
	}
	return odd
}

// suspectRefusals adds the suspicion that a flag which never varies says that every cas was refused.
func (ev *Evidence) suspectRefusals(s *suspicion, idle *IdleField) {
	isFalseOfReads := ev.Survey.FieldUsage("read", idle.Name).HasValue(cell.IsFalse)
	for _, g := range ev.Survey.Groups {
		u := g.Fields[idle.Name]
		if u == nil || g.Calls || !vocab.IsConditional(g.Function) || u.Happened == 0 || u.HasValue(cell.IsSet) || !u.HasValue(cell.IsFalse) {
			continue
		}
		s.addFailureChoices(idle.Name, []oddValue{{function: g.Function, ValueCount: u.Values[0]}})
		// If many seem to have succeeded and the history passes, the flag is about something else.
		for i := 0; i < len(s.choices) && isFalseOfReads && u.Happened >= survey.Frequent; i++ {
			s.choices[i].Support = mapping.WeakExcuse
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
		s.example = odd[0].First
	}
	for _, otherwise := range []vocab.Meaning{vocab.Uncertain, vocab.Refused} {
		words := map[string]string{}
		var first vocab.Meaning
		for _, o := range odd {
			m := meaningOfOdd(o, otherwise)
			words[mapping.ScopedWord(o.function, field, cell.Word(o.Value))] = vocab.MeaningNames[m]
			if o.among != nil {
				o.addOtherWords(words, field, otherwise)
			}
			first = cmp.Or(first, m)
		}
		if slices.ContainsFunc(s.choices, func(c mapping.Choice) bool { return maps.Equal(c.Words, words) }) {
			continue
		}
		text := fmt.Sprintf("%s, for %s where %s", vocab.DescribeMeaning(first), vocab.WithArticle(odd[0].function), cell.DescribeValue(field, odd[0].Value))
		s.choices = append(s.choices, mapping.Choice{Text: text, Mapping: mapping.Mapping{Words: words}})
	}
}

// addOtherWords gives a meaning to the values that the survey does not list.
func (o oddValue) addOtherWords(words map[string]string, field string, m vocab.Meaning) {
	words[mapping.ScopedWord(o.function, field, mapping.AnyWord)] = vocab.MeaningNames[m]
	for _, c := range o.among.Values {
		if cell.IsSet(c.Value) && cell.LooksLikeSuccess(c.Value) {
			words[mapping.ScopedWord(o.function, field, cell.Word(c.Value))] = vocab.MeaningNames[vocab.Happened]
		}
	}
}

// meaningOfOdd returns what a value means if it is no success.
func meaningOfOdd(o oddValue, otherwise vocab.Meaning) vocab.Meaning {
	text := cell.Word(o.Value)
	isRead := vocab.IsCalledForResult(o.function)
	switch usual := vocab.UsualWords[vocab.Fold(text)]; {
	case usual == vocab.Refused:
		return vocab.Refused
	case usual == vocab.Uncertain || lexicon.MayHaveHappened(text):
		return vocab.Uncertain
	case isRead && (usual == vocab.Absent || text == "404"):
		return vocab.Absent
	case isRead && otherwise == vocab.Refused && o.Results == 0 && !lexicon.MayBeFailure(text):
		return vocab.Absent // for a read, a failure is the same as an unknown outcome
	case isRead:
		return vocab.Uncertain
	}
	return otherwise
}
