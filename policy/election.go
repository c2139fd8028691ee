package policy

import (
	"cmp"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/english"
)

// noReads says why a requirement about reads does not apply.
const noReads = "an election has no reads or writes"

// electionPromises adds what is required of every election, unless one of the given requirements replaces it.
func (j *judge) electionPromises(v *checker.Verdict, given []ask) {
	if !has(given, checker.AboutOverlap) {
		j.add(ask{about: checker.AboutOneLeader, from: Promise, byWork: j.isByWork()}.measure("", v))
	}
	if has(given, checker.AboutUntested) {
		return
	}
	moved := ask{about: checker.AboutUntested, from: Promise}.measure("", v)
	if moved.Answer == checker.Violated { // which is no fault of the application
		moved.Answer = checker.Undecided
	}
	j.add(moved)
}

func (j *judge) isByWork() bool { return j.Flags.ByWork || (j.policy != nil && j.policy.ByWork) }

// measureElection answers a requirement on the leaders of an election.
func (f *Finding) measureElection(byWork bool) {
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
		f.conclude(checker.Holds, english.Count(v.Election.Changes, "change")+" of leader")
	}
}

// isBrokenBy reports whether an overlap violates a requirement on overlaps.
func (f *Finding) isBrokenBy(t checker.Takeover) bool {
	if f.ByWork {
		t = t.ByWork()
	}
	breaks := conditions[f.About].overlapBreaks
	return breaks != nil && breaks(t, f.Limit)
}

// isAboutData reports whether only operations can answer a requirement.
func (a ask) isAboutData() bool {
	return a.path != "" || conditions[a.about].ofData != nil
}
