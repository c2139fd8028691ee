package judge

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/reading/convert"
	"github.com/stalemate-io/stalemate/internal/reading/folders"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// The folder of a Jepsen or Maelstrom test says which workload produced its history (folders.Test).
// This file applies that knowledge, so that the user does not have to pass the model and the
// consistency level as flags.

// applyTestSettings fills in the model and the promise (the required level) from the test, unless o
// already sets them. It skips a level that the model does not support. The notes tell the user what
// was taken from the test.
func applyTestSettings(o checker.Options, t folders.Test) (_ checker.Options, notes []string) {
	if o.Promise == "" {
		notes = slices.Clone(t.Notes)
	}
	var taken []string
	if o.Model == (checker.Model{}) && t.Model != (checker.Model{}) {
		o.Model = t.Model
		taken = append(taken, "the model is "+t.Model.String())
	}
	if o.Promise == "" && t.Level != "" && maySupportLevel(o.Model, t.Level) {
		o.Promise = t.Level
		taken = append(taken, fmt.Sprintf("the promise is %s, unless --require or a policy sets another", t.Level))
	}
	if len(taken) > 0 {
		notes = append(notes, fmt.Sprintf("this is %s, so %s", t.Workload, strings.Join(taken, " and ")))
	}
	return o, notes
}

// maySupportLevel reports whether histories of a model can be checked for a level. It also returns
// true for the zero model, which is yet to be detected.
func maySupportLevel(m checker.Model, level verdicts.Level) bool {
	return m == (checker.Model{}) || m.Ask(level) == nil
}

// markFinalReads marks the last reads of the history as final, if the workload is known to end with
// such reads and the history has not marked them itself. Final reads come after the system has had
// time to settle, and must show its final state.
func (s *Subject) markFinalReads() (notes []string) {
	if convert.MarkLastReads(s.History, s.Test.FinalReads) {
		return []string{"the test ends with a pause and one read by each client, so these reads must show the final state"}
	}
	return nil
}
