package verdicts

import "slices"

// Verification is the answer of the verifier to one claim of a verdict. The verifier shares no code with the checks.
// It is asked only about claims that could give a pass.
type Verification struct {
	// About is the kind of requirement that the claim would meet. If that is a level, the claim is that ordered lag
	// holds, whichever level was promised.
	About About `json:"about"`
	// Refusal is empty if the claim is confirmed. Otherwise it says why not, and the requirement cannot hold.
	Refusal string `json:"refusal,omitempty"`
}

// Verification returns the verifier's answer about a requirement. wasAsked is false if there is none.
func (v *HistoryResult) Verification(about About) (_ Verification, wasAsked bool) {
	i := slices.IndexFunc(v.Facts.Verifications, func(answer Verification) bool { return answer.About == about })
	if i < 0 {
		return Verification{}, false
	}
	return v.Facts.Verifications[i], true
}

// conditionsWithCertificates are the conditions that hold for a history with stale reads only if the verifier has confirmed
// them. Ordered lag and staleness need a certificate too, but the checker withdraws these for each read path.
var conditionsWithCertificates = []About{AboutLostWrites, AboutDivergence, AboutStaleLeader, AboutUntested, AboutOverlap}

// WhyUnverified says why a requirement cannot hold although the checks found no violation. It returns "" if the
// verifier has confirmed the requirement, or if it needs no certificate.
func (v *HistoryResult) WhyUnverified(about About) string {
	if verification, wasAsked := v.Verification(about); wasAsked {
		return verification.Refusal
	}
	hasNoReads := v.Election != nil
	if hasNoReads || v.Levels[Linearizable] == Holds || !slices.Contains(conditionsWithCertificates, about) {
		return ""
	}
	return "no violation was found, but neither was an order of the operations that rules one out"
}
