package checker

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
)

// AdviseOnRoles adapts the advice on how to record leaders to the user's file. Each argument may be empty.
//
// advice replaces the usual one, for a file whose author would rather add a field to each answer than write events.
// resignation is an example of the event "resigns", for a file that has only the events "leads".
func (v *Verdict) AdviseOnRoles(advice, resignation string) {
	v.roleAdvice = advice
	aboutRoles := []leaders.Missing{leaders.MissingRole, leaders.MissingTakeover, leaders.MissingEpoch, leaders.MissingLeader}
	seen := map[*leaders.OpenRead]bool{} // an episode and a failover may share one
	for _, open := range v.leaderFindings().AllOpen() {
		switch {
		case seen[open]:
		case advice != "" && slices.Contains(aboutRoles, open.Missing):
			open.Remedy = advice
		case resignation != "" && open.Missing == leaders.MissingRole:
			open.Remedy += ", with lines like " + resignation
		}
		seen[open] = true
	}
}
