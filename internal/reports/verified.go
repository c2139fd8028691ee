package reports

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/text/english"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// verifiedClaims has the words for each requirement that the verifier can confirm.
var verifiedClaims = map[verdicts.About]string{
	verdicts.AboutLevel:       "ordered lag",
	verdicts.AboutStaleness:   "the limit on staleness",
	verdicts.AboutLostWrites:  "no lost writes",
	verdicts.AboutDivergence:  "no divergence",
	verdicts.AboutStaleLeader: "no stale-leader reads",
	verdicts.AboutUntested:    "a test of stale-leader reads",
	verdicts.AboutOverlap:     "the limit on overlaps",
	verdicts.AboutOutages:     "the limit on outages",
}

// verified says which requirements of a pass the verifier has confirmed. It is empty if there is none.
func (j *Judged) verified() string {
	if j.answer() != verdicts.Holds || j.Ruling.HasExcuses() { // the verifier was not asked about what is allowed
		return ""
	}
	var claims []string
	for i := range j.Ruling.Findings {
		f := &j.Ruling.Findings[i]
		verification, wasAsked := j.Verdict.Verification(f.About)
		isOtherLevel := f.About == verdicts.AboutLevel && f.Level != verdicts.OrderedLag
		if wasAsked && verification.Refusal == "" && f.Answer == verdicts.Holds && !isOtherLevel && !slices.Contains(claims, verifiedClaims[f.About]) {
			claims = append(claims, verifiedClaims[f.About])
		}
	}
	if len(claims) == 0 {
		return ""
	}
	return "a separate verifier confirmed " + english.List(claims)
}
