package judge

import (
	"fmt"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/internal/reading/folders"
	"github.com/stalemate-io/stalemate/internal/reading/formats"
)

// This file applies what a test of Jepsen or Maelstrom recorded about its history.

// applyTestSettings completes options with the model and the level of a test. The notes say what was taken.
func applyTestSettings(o checker.Options, t folders.Test) (_ checker.Options, notes []string) {
	if o.Promise == "" {
		notes = slices.Clone(t.Notes)
	}
	var taken []string
	if o.Model == (checker.Model{}) && t.Model != (checker.Model{}) {
		o.Model = t.Model
		taken = append(taken, "the model is "+t.Model.String())
	}
	if o.Promise == "" && t.Level != "" && (o.Model == (checker.Model{}) || o.Model.Ask(t.Level) == nil) {
		o.Promise = t.Level
		taken = append(taken, fmt.Sprintf("the promise is %s, unless --require or a policy sets another", t.Level))
	}
	if len(taken) > 0 {
		notes = append(notes, fmt.Sprintf("this is %s, so %s", t.Workload, strings.Join(taken, " and ")))
	}
	return o, notes
}

// markFinalReads marks the final reads of a test that does not mark them itself.
func (s *Subject) markFinalReads() (notes []string) {
	if formats.MarkLastReads(s.History, s.Test.FinalReads) {
		return []string{"the test ends with a pause and one read by each client, so these reads must show the final state"}
	}
	return nil
}
