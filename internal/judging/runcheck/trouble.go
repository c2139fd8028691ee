package runcheck

import (
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// addTroubleResult records in v whether the run triggered the race that its trouble aims at. A
// trouble is a named schedule of faults for one race, such as a controller that crashes between a
// write and its push to the brokers. The names of fields and codes call that race the "moment".
//
// A run that missed the race gets a doubt, and so cannot pass.
func addTroubleResult(info *runs.Info, v *verdicts.Verdict) {
	t := info.Trouble
	if t == nil {
		return
	}
	v.Tested.Trouble = new(verdicts.TestedTrouble(*t))
	text := "the trouble " + t.Name + " was not tested: " + t.Text
	switch {
	case t.MomentCame && v.Incident != nil:
		// The run has described only the first moment, which need not be the one behind the story.
		v.Tested.Trouble.Text = "for example, " + t.Text
	case t.MomentCame: // the run has tested its trouble
	default:
		v.Doubt(verdicts.CodeMomentMissed, text)
	}
}
