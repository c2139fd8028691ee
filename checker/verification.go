package checker

import "slices"

// addVerification records the verifier's answer to a claim. refusal is nil if the claim is confirmed.
func (v *Verdict) addVerification(about About, refusal error) {
	answer := Verification{About: about}
	if refusal != nil {
		answer.Refusal = refusalText(refusal)
	}
	v.Facts.Verifications = append(v.Facts.Verifications, answer)
}

func refusalText(refusal error) string {
	return "the verifier did not confirm this pass: " + refusal.Error() + "; please report this history as a bug"
}

// Verification returns the verifier's answer about a requirement. wasAsked is false if there is none.
func (v *Verdict) Verification(about About) (_ Verification, wasAsked bool) {
	if v.Facts == nil {
		return Verification{}, false
	}
	i := slices.IndexFunc(v.Facts.Verifications, func(answer Verification) bool { return answer.About == about })
	if i < 0 {
		return Verification{}, false
	}
	return v.Facts.Verifications[i], true
}
