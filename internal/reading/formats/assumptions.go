package formats

import (
	"fmt"
	"slices"
	"strings"
)

// This file says what an answer assumes.

// An assumption is an unsupported choice that has another answer.
type assumption struct {
	*question
	choice choice
	other  Answer
	flags  string
}

// addAssumption records that the unsupported choice c gives another answer, unless the question
// already has an assumption. flags select the choice.
func (s *readingSearch) addAssumption(q *question, c choice, other Answer, flags Mapping) {
	isAnswer := other == passes || other == fails || other == undecided || (other == notTried && s.answer == passes)
	if isAnswer && c.support != excuse && !slices.ContainsFunc(s.assumed, func(a assumption) bool { return a.id == q.id }) {
		s.assumed = append(s.assumed, assumption{q, c, other, flags.formatFlags()})
	}
}

// describeAssumptions returns one sentence for all fields that may have the same role, and one for each other assumption.
func describeAssumptions(all []assumption) (sentences []string) {
	for len(all) > 0 {
		first := all[0]
		isAlike := func(a assumption) bool {
			return a.id == first.id || (a.isAboutRole && first.isAboutRole && a.choice.text == first.choice.text && a.other == first.other)
		}
		var fields, flags []string
		for _, a := range all {
			if isAlike(a) {
				fields = append(fields, a.field)
				flags = append(flags, a.flags)
			}
		}
		all = slices.DeleteFunc(all, isAlike)
		assumed := fmt.Sprintf("%s, but the answer assumes that %s", first.text, first.choices[0].text)
		if len(fields) > 1 {
			assumed = fmt.Sprintf("the answer assumes of each of the fields %s that it does not matter", strings.Join(fields, ", "))
		} else if first.isAboutRole {
			assumed = fmt.Sprintf("the answer assumes that the field %s does not matter", first.field)
		}
		verb := map[Answer]string{passes: "passes", fails: "fails", undecided: "is undecided", notTried: "may fail"}[first.other]
		sentences = append(sentences, fmt.Sprintf("%s; if %s, the history %s (%s)", assumed, first.choice.text, verb, strings.Join(flags, " or ")))
	}
	return sentences
}
