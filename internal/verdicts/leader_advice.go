package verdicts

import "slices"

// This file adapts a result's advice about leaders to the user. If a history does not show whether a node was still the
// leader, the answer is undecided, and says what to record to decide it. The right advice depends on who recorded the
// history, and in which format. remedies.go has the usual texts.

// Explain lists the assumptions in set, each with advice on how to make it unnecessary. The advice
// depends on who recorded the history (see SetRecorder).
func (v *HistoryResult) Explain(set Assumptions) []Assumption {
	return set.Explain(v.BasisOfLeaders().Recorder)
}

// SetRecorder notes which kind of run recorded the history. By default, a verdict advises the user
// to record further events. The user of a run does not record events directly, so SetRecorder
// replaces that advice by what such a user can do.
func (v *HistoryResult) SetRecorder(recorder Recorder) {
	v.LeaderBasis = new(v.BasisOfLeaders())
	v.LeaderBasis.Recorder = recorder
	// AllOpen lists the operations that may or may not have been a deposed leader's. It returns
	// pointers into v, so this loop changes the advice in v itself.
	for _, open := range v.LeaderFindings().AllOpen() {
		open.Remedy = Remedy(open.Missing, recorder)
	}
}

// AdviseOnRoles adapts the verdict's advice to the format of the user's file. If a history does not
// show whether a node was still the leader when it served a read, the verdict has an [OpenRead],
// whose Remedy says what to record. By default that is an event about the node's role.
//
// advice replaces that remedy. It is for formats whose author would rather add a field to each
// response than record events. resignation is for files that record when a node "leads", but never
// when it "resigns". It is an example line of the missing event, and is appended to the remedy.
// Each argument may be empty.
func (v *HistoryResult) AdviseOnRoles(advice, resignation string) {
	v.roleAdvice = advice
	aboutRoles := []Missing{MissingRole, MissingTakeover, MissingEpoch, MissingLeader}
	seen := map[*OpenRead]bool{} // the verdict may refer to one OpenRead in several places
	for _, open := range v.LeaderFindings().AllOpen() {
		switch {
		case seen[open]: // its remedy must not get the example twice
		case advice != "" && slices.Contains(aboutRoles, open.Missing):
			open.Remedy = advice
		case advice != "" && open.Missing == MissingNode:
			open.Remedy = Remedy(MissingNode, RecorderOfUser) + "; also " + advice
		case resignation != "" && open.Missing == MissingRole:
			open.Remedy += ", with lines like " + resignation
		}
		seen[open] = true
	}
}
