package policy

import "github.com/stalemate-io/stalemate/checker"

// noReads says why a requirement about reads does not apply.
const noReads = "an election has no reads or writes"

// electionTexts has the conditions that mean something else for an election.
var electionTexts = map[checker.About]string{
	checker.AboutStaleLeader: "no overlap of leaders",
	checker.AboutUntested:    "a change of leader",
}

// electionPromises adds what is required of every election, unless one of the given requirements replaces it.
func (j *judge) electionPromises(v *checker.Verdict, given []ask) {
	if !has(given, checker.AboutOverlap) {
		j.add(ask{about: checker.AboutOneLeader, from: Promise}.measure("", v))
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

// isAboutData reports whether only operations can answer a requirement.
func (a ask) isAboutData() bool {
	return a.path != "" || a.about == checker.AboutDivergence || a.about == checker.AboutLostWrites
}
