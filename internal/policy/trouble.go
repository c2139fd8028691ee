package policy

import "github.com/stalemate-io/stalemate/internal/verdicts"

// missedTrouble returns a message if the run was meant to cause a trouble but did not, and
// otherwise "". A trouble is a named failure scenario whose faults must hit at a certain moment,
// such as killing Kafka's controller between a write and its push to the brokers. A run that missed
// the moment has not tested what the user asked for, even if it replaced a leader.
func missedTrouble(v *verdicts.Verdict) string {
	if v.Tested == nil || v.Tested.Trouble == nil || v.Tested.Trouble.MomentCame {
		return ""
	}
	return "the trouble " + v.Tested.Trouble.Name + " was not tested: " + v.Tested.Trouble.Text
}
