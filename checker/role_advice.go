package checker

import "github.com/stalemate-io/stalemate/checker/internal/leaders"

// AdviseOnRoles replaces the advice on which events about leaders to record. It is for a file without such events,
// whose author would rather add a field to each answer. advice says how, as in "add the role to each answer".
func (v *Verdict) AdviseOnRoles(advice string) {
	v.roleAdvice = advice
	for _, open := range v.leaderFindings().AllOpen() {
		switch open.Missing {
		case leaders.MissingRole, leaders.MissingTakeover, leaders.MissingEpoch, leaders.MissingLeader:
			open.Remedy = advice
		}
	}
}
