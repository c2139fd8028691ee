package policy

import (
	"cmp"

	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// This file has the requirements for a test of an application's leader election. Such a history has
// no reads or writes. It only records which instance led when, and when each did work as the
// leader. An overlap is a period in which two instances both acted as the leader.
//
// A requirement's source says who asked for it. The source Promise marks a default, which applies
// without a flag or a policy. judge holds the state while Policy.Rule collects the findings.

// noReadsReason explains why a requirement about reads does not apply to an election.
const noReadsReason = "an election has no reads or writes"

// checkElectionDefaults adds a Finding (a requirement with its answer) for each of the two things
// that every election must show: only one leader at a time, and at least one change of leader.
// given has the user's own requirements. A limit on overlaps replaces the first default, and
// --fail-on untested replaces the second.
func (j *judge) checkElectionDefaults(v *verdicts.Verdict, given []requirement) {
	if !hasRequirement(given, verdicts.AboutOverlap) {
		j.add(requirement{about: verdicts.AboutOneLeader, source: Promise, byWork: j.isByWork()}.check("", WholeOf(v)))
	}
	if hasRequirement(given, verdicts.AboutUntested) {
		return
	}
	leaderChange := requirement{about: verdicts.AboutUntested, source: Promise}.check("", WholeOf(v))
	if leaderChange.Answer == verdicts.Violated { // the run tested nothing, which is not the application's fault
		leaderChange.Answer = verdicts.Undecided
	}
	j.add(leaderChange)
}

// isByWork reports whether overlaps count only for the time in which both leaders did work.
func (j *judge) isByWork() bool { return j.Flags.ByWork || (j.policy != nil && j.policy.ByWork) }

// checkElection checks a requirement about leaders on an election, and stores the answer in f. It
// also rewords f.Asked, the requirement's text in reports, for an election.
func (f *Finding) checkElection(byWork bool) {
	v := f.Verdict
	f.Asked = cmp.Or(conditions[f.About].electionText, f.Asked)
	check := v.JudgeLeaders
	if byWork && f.About != verdicts.AboutUntested {
		f.ByWork = true
		f.Asked += ", by work"
		check = v.JudgeWork
	}
	f.Answer, f.Why, f.Assumes = check(f.About, f.Limit)
	if f.About != verdicts.AboutUntested || f.From != Promise {
		return
	}
	// --fail-on untested demands that a leader was replaced while it was still alive. The default
	// is weaker: any change of leader is enough, so that a run which only kills leaders can pass.
	f.Asked = "a change of leader"
	if v.Election.Changes > 0 {
		f.setAnswer(verdicts.Holds, english.Count(v.Election.Changes, "change")+" of leader")
	}
}

// isBrokenBy reports whether the change of leader t violates f's requirement.
func (f *Finding) isBrokenBy(t verdicts.Takeover) bool {
	if f.ByWork {
		t = t.ByWork()
	}
	breaks := conditions[f.About].isBrokenByOverlap
	return breaks != nil && breaks(t, f.Limit)
}

// isAboutData reports whether the requirement is about reads or writes, and so cannot apply to an
// election.
func (req requirement) isAboutData() bool {
	return req.path != "" || conditions[req.about].checkData != nil
}
