package policy

import (
	"cmp"
	"fmt"

	"github.com/stalemate-io/stalemate/checker"
)

// silentPaths leaves undecided what the policy requires of the paths on which no read succeeded.
func (j *judge) silentPaths(v *checker.Verdict) {
	for _, path := range v.SilentPaths {
		r := j.policy.requirement(j.system, path, Every)
		if !r.asksAnything() {
			r = j.policy.requirement(j.system, checker.Together)
		}
		if !r.asksAnything() {
			continue
		}
		j.ruling.Findings = append(j.ruling.Findings, Finding{
			Path: path, Asked: "a read that succeeds", From: fmt.Sprintf("%s:%d", j.policy.Name, r.Line), Answer: checker.Undecided,
			Why: "the requirement of path " + path + " could not be checked", Verdict: v, About: AboutReads,
		})
	}
}

func (r Requirement) asksAnything() bool {
	return cmp.Or(r.Level, checker.None) != checker.None || r.MaxStaleness > 0 || r.P99Staleness > 0
}
