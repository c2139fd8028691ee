// Package folder has what an experiment keeps in the folder of its run, besides the files of package runs.
package folder

import (
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/verdicts"
	"github.com/stalemate-io/stalemate/workloads"
)

// BeginningFile says when the history of a run began. With run.json, the record of the clients and the folders of the
// nodes, it is all that is needed to complete the history of a run that was killed.
const BeginningFile = "beginning.json"

// Notes gives several warnings the same code.
func Notes(code verdicts.Code, texts ...string) (all []verdicts.Note) {
	for _, text := range texts {
		all = append(all, verdicts.Note{Code: code, Text: text})
	}
	return all
}

// Warn adds warnings to run.json, so that every verdict of the run shows them.
func Warn(run *runs.Run, warnings []verdicts.Note) error {
	if len(warnings) == 0 {
		return nil
	}
	return UpdateInfo(run, func(info *runs.Info) { info.Warn(warnings...) })
}

// UpdateInfo changes the run.json of a run.
func UpdateInfo(run *runs.Run, change func(*runs.Info)) error {
	info := run.Info
	change(&info)
	return run.SetInfo(info)
}

// Harmless returns the counts of harmless failures as run.json has them. A check knows that a write failed,
// but not why.
func Harmless(c workloads.Counts) runs.Harmless {
	return runs.Harmless{Accepted: int(c.Accepted), Declined: int(c.Declined), Conflicts: int(c.Conflicts)}
}
