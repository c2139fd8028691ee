// Package infer decides what the fields and words of a history's files mean.
//
// What the user says comes first, and then the standard names and words of package vocab. Values are used only to find
// the function, the key and the value, and to refute a name. Everything else that could matter becomes a question. So
// if a log is misread, add no word and no exception here: make a rule more general, or ask.
package infer

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
	"github.com/stalemate-io/stalemate/internal/reading/table"
)

// A step completes a plan. given is the mapping that the user gave.
type step func(p *plan.Plan, given mapping.Mapping, a *plan.Account) error

// Decide returns the plan for a table, and adds its questions and notes to an account. After an error, or a question that
// needs the user, the plan has only what was decided so far.
func Decide(t *table.Table, s plan.Settings, a *plan.Account) (*plan.Plan, error) {
	p := &plan.Plan{Settings: s, Table: t}
	known := presetFor(t)
	p.Mapping = known.With(s.Mapping)
	given := p.Mapping
	steps := []step{
		assignGivenRoles, decideType, decideKind, collectRequests, known.leaveOutMarked,
		assignStandardRoles, decideArguments, askAboutOtherLines,
		decideClock, decideOutcomes, askForMissingParts, decideMessages, decideLocks, decidePolls, decideReturns,
		askAboutUnusedFields,
	}
	if known.Name != "" {
		a.Note("operations of %s, each on one key; their revisions and conditions are not checked", known.Name)
	}
	for _, next := range steps {
		// The steps go on after a question, so that the user sees all open points at once. An error may then be due to it.
		if err := next(p, given, a); err != nil && !needsUser(a) {
			return p, err
		}
	}
	return p, nil
}

func needsUser(a *plan.Account) bool {
	return slices.ContainsFunc(a.Questions, func(q *mapping.Question) bool { return q.NeedsUser })
}
