package runcheck

import (
	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/runs"
	"github.com/stalemate-io/stalemate/systems"
)

// addTroubleResult says in a verdict whether the moment of a run's trouble came. A real run cannot pass without it. A seed of
// the simulator keeps its answer, on which pipelines rely, unless they fail on the condition untested.
func addTroubleResult(info *runs.Info, v *checker.Verdict) {
	t := info.Trouble
	if t == nil {
		return
	}
	v.Tested.Trouble = new(checker.TestedTrouble(*t))
	text := "the trouble " + t.Name + " was not tested: " + t.Text
	switch {
	case t.MomentCame:
	case info.Deployment == string(systems.Simulator):
		v.Warn(checker.CodeMomentMissed, text)
	default:
		v.Doubt(checker.CodeMomentMissed, text)
	}
}
