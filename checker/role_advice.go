package checker

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker/internal/leaders"
)

// AdviseOnRoles adapts the verdict's advice to the format of the user's file. If a history does not
// show whether a node was still the leader when it served a read, the verdict has an [OpenRead],
// whose Remedy says what to record. By default that is an event about the node's role.
//
// advice replaces that remedy. It is for formats whose author would rather add a field to each
// response than record events. resignation is for files that record when a node "leads", but never
// when it "resigns". It is an example line of the missing event, and is appended to the remedy.
// Each argument may be empty.
func (v *Verdict) AdviseOnRoles(advice, resignation string) {
	v.roleAdvice = advice
	aboutRoles := []leaders.Missing{leaders.MissingRole, leaders.MissingTakeover, leaders.MissingEpoch, leaders.MissingLeader}
	seen := map[*leaders.OpenRead]bool{} // the verdict may refer to one OpenRead in several places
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
