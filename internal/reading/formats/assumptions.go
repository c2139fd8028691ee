package formats

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/reading/mapping"
)

// This file says what an answer assumes.

// An assumption is an unsupported choice that has another answer.
type assumption struct {
	*mapping.Question
	choice mapping.Choice
	other  Answer
	flags  string
}

// addAssumption records that the unsupported choice c gives another answer, unless the question
// already has an assumption. flags select the choice.
func (s *readingSearch) addAssumption(q *mapping.Question, c mapping.Choice, other Answer, flags mapping.Mapping) {
	isAnswer := other == passes || other == fails || other == undecided || (other == notTried && s.answer == passes)
	if isAnswer && c.Support != mapping.Excuse && !slices.ContainsFunc(s.assumed, func(a assumption) bool { return a.ID == q.ID }) {
		s.assumed = append(s.assumed, assumption{q, c, other, flags.FormatFlags()})
	}
}

// describeAssumptions returns one sentence for all fields that may have the same role, and one for each other assumption.
func describeAssumptions(all []assumption) (sentences []string) {
	for len(all) > 0 {
		first := all[0]
		isAlike := func(a assumption) bool {
			return a.ID == first.ID || (a.IsAboutRole && first.IsAboutRole && a.choice.Text == first.choice.Text && a.other == first.other)
		}
		var fields, flags []string
		for _, a := range all {
			if isAlike(a) {
				fields = append(fields, a.Field)
				flags = append(flags, a.flags)
			}
		}
		all = slices.DeleteFunc(all, isAlike)
		assumed := fmt.Sprintf("%s, but the answer assumes that %s", first.Text, first.Choices[0].Text)
		if len(fields) > 1 {
			assumed = fmt.Sprintf("the answer assumes of each of the fields %s that it does not matter", strings.Join(fields, ", "))
		} else if first.IsAboutRole {
			assumed = fmt.Sprintf("the answer assumes that the field %s does not matter", first.Field)
		}
		verb := map[Answer]string{passes: "passes", fails: "fails", undecided: "is undecided", notTried: "may fail"}[first.other]
		sentences = append(sentences, fmt.Sprintf("%s; if %s, the history %s (%s)", assumed, first.choice.Text, verb, strings.Join(flags, " or ")))
	}
	return sentences
}
