package checker

import "github.com/stalemate-io/stalemate/internal/verdicts"

// addVerification records the verifier's answer to a claim. refusal is nil if the claim is confirmed.
func (v *draft) addVerification(about verdicts.About, refusal error) {
	answer := verdicts.Verification{About: about}
	if refusal != nil {
		answer.Refusal = refusalText(refusal)
	}
	v.Facts.Verifications = append(v.Facts.Verifications, answer)
}

func refusalText(refusal error) string {
	return "the verifier did not confirm this pass: " + refusal.Error() + "; please report this history as a bug"
}
