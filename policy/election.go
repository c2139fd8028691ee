package policy

import (
	"cmp"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/english"
)

// noReadsReason says why a requirement about reads does not apply.
const noReadsReason = "an election has no reads or writes"

// checkElectionDefaults adds what is required of every election, unless one of the given requirements replaces it.
func (j *judge) checkElectionDefaults(v *checker.Verdict, given []requirement) {
	if !hasRequirement(given, checker.AboutOverlap) {
		j.add(requirement{about: checker.AboutOneLeader, source: Promise, byWork: j.isByWork()}.check("", v))
	}
	if hasRequirement(given, checker.AboutUntested) {
		return
	}
	leaderChange := requirement{about: checker.AboutUntested, source: Promise}.check("", v)
	if leaderChange.Answer == checker.Violated { // which is no fault of the application
		leaderChange.Answer = checker.Undecided
	}
	j.add(leaderChange)
}

func (j *judge) isByWork() bool { return j.Flags.ByWork || (j.policy != nil && j.policy.ByWork) }

// checkElection answers a requirement on the leaders of an election.
func (f *Finding) checkElection(byWork bool) {
	v := f.Verdict
	f.Asked = cmp.Or(conditions[f.About].electionText, f.Asked)
	judge := v.JudgeLeaders
	if byWork && f.About != checker.AboutUntested {
		f.ByWork = true
		f.Asked += ", by work"
		judge = v.JudgeWork
	}
	f.Answer, f.Why, f.Assumes = judge(f.About, f.Limit)
	if f.About != checker.AboutUntested || f.From != Promise {
		return
	}
	// The promise asks for less than the condition, so that a run which only kills leaders can pass.
	f.Asked = "a change of leader"
	if v.Election.Changes > 0 {
		f.setAnswer(checker.Holds, english.Count(v.Election.Changes, "change")+" of leader")
	}
}

// isBrokenBy reports whether an overlap violates a requirement on overlaps.
func (f *Finding) isBrokenBy(t checker.Takeover) bool {
	if f.ByWork {
		t = t.ByWork()
	}
	breaks := conditions[f.About].isBrokenByOverlap
	return breaks != nil && breaks(t, f.Limit)
}

// isAboutData reports whether only operations can answer a requirement.
func (req requirement) isAboutData() bool {
	return req.path != "" || conditions[req.about].checkData != nil
}
