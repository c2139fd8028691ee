package judge

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/policy"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// warnOfUnrecordedEvents adds warnings to a pass that depends on events which the user's history
// does not record. For example, --fail-on untested requires that a deposed leader was asked while
// it was still alive and considered itself the leader. If the history has no faults, the old leader
// may have been dead. If it has no resignations, the old leader may already have been a follower.
//
// Our own runs record their faults and ask the nodes for their roles, so they need no such warning.
func (r *Result) warnOfUnrecordedEvents() {
	h := r.Subject.History
	v := r.Verdict
	isUsersHistory := r.Subject.Run == nil && h != nil
	if !isUsersHistory || r.Answer() != verdicts.Holds || len(v.Failovers) == 0 {
		return
	}
	requires := func(about verdicts.About) bool {
		return slices.ContainsFunc(r.Ruling.Findings, func(f policy.Finding) bool { return f.About == about })
	}
	// A limit on outages also depends on the faults, to tell which nodes were cut off.
	if requires(verdicts.AboutOutages) && len(h.FaultSpans()) == 0 {
		v.Warn(verdicts.CodeUnrecorded, "the history records no faults, so a write ends an outage even if only a cut-off node took it")
	}
	// An old leader that answered a read was evidently alive.
	oldLeaderAnswered := slices.ContainsFunc(v.Failovers, func(f verdicts.Failover) bool { return f.Answered > 0 })
	switch {
	case !requires(verdicts.AboutUntested): // the warnings below concern only that condition
	case len(h.FaultSpans()) == 0 && !oldLeaderAnswered:
		v.Warn(verdicts.CodeUnrecorded, "the history records no faults, so the old leaders that answered no read may have been dead")
	case !h.HasRoleAnswers() && !slices.ContainsFunc(h.Terms(), func(t histories.Term) bool { return t.Resigned != nil }):
		v.Warn(verdicts.CodeUnrecorded, "the history records no resignations, so the old leaders that were asked may have been followers by then")
	}
}
