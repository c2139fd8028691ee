package policy

import "github.com/stalemate-io/stalemate/checker"

// missedTrouble explains that the faults of a run missed the moment of its trouble, or returns "" if they did not.
// Such a run has not tested what was asked for, even if it replaced a leader.
func missedTrouble(v *checker.Verdict) string {
	if v.Tested == nil || v.Tested.Trouble == nil || v.Tested.Trouble.MomentCame {
		return ""
	}
	return "the trouble " + v.Tested.Trouble.Name + " was not tested: " + v.Tested.Trouble.Text
}
