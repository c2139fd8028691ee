package reports

import (
	"slices"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/text/english"
)

// verifiedClaims has the words for each requirement that the verifier can confirm.
var verifiedClaims = map[checker.About]string{
	checker.AboutLevel:       "ordered lag",
	checker.AboutStaleness:   "the limit on staleness",
	checker.AboutLostWrites:  "no lost writes",
	checker.AboutDivergence:  "no divergence",
	checker.AboutStaleLeader: "no stale-leader reads",
	checker.AboutUntested:    "a test of stale-leader reads",
	checker.AboutOverlap:     "the limit on overlaps",
	checker.AboutOutages:     "the limit on outages",
}

// verified says which requirements of a pass the verifier has confirmed. It is empty if there is none.
func (j *Judged) verified() string {
	if j.answer() != checker.Holds || j.Ruling.HasExcuses() { // the verifier was not asked about what is allowed
		return ""
	}
	var claims []string
	for i := range j.Ruling.Findings {
		f := &j.Ruling.Findings[i]
		verification, wasAsked := j.Verdict.Verification(f.About)
		isOtherLevel := f.About == checker.AboutLevel && f.Level != checker.OrderedLag
		if wasAsked && verification.Refusal == "" && f.Answer == checker.Holds && !isOtherLevel && !slices.Contains(claims, verifiedClaims[f.About]) {
			claims = append(claims, verifiedClaims[f.About])
		}
	}
	if len(claims) == 0 {
		return ""
	}
	return "a separate verifier confirmed " + english.List(claims)
}
