package run

import (
	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/machine/nodefiles"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// maskOf returns the mask for the secrets of a system. Its settings have a ${NAME} for each of theirs.
func maskOf(s systems.System) secrets.Mask {
	mask := secrets.Texts{Settings: xslices.ConvertAll(s.Settings(), systems.Setting.String)}.Mask()
	if others := s.Abilities().Secrets; others != nil {
		return mask.With(others())
	}
	return mask
}

// maskError also names the files of the nodes by the paths that they have after the run.
func (r *activeRun) maskError(text string) string { return r.mask.Hide(r.nodes.WithFinalPaths(text)) }

// openNodesFolder keeps the nodes outside the run's folder if they may write secrets. Nodes that run elsewhere write
// nothing here themselves, and their output is masked on its way.
func (r *activeRun) openNodesFolder() (*nodefiles.Folder, error) {
	var mayWrite secrets.Mask
	if r.Site.StartsNodes && !r.Site.UsersHosts {
		mayWrite = r.mask
	}
	return nodefiles.Open(r.run.Path(runs.NodesDir), mayWrite)
}

// closeNodesFolder must be called when the nodes have ended. A file that cannot be copied does not fail the run.
func (r *activeRun) closeNodesFolder() error {
	err := r.nodes.Close()
	if err == nil {
		return nil
	}
	return folder.Warn(r.run, folder.Notes(verdicts.CodeSystemRemark, "not all files of the nodes were moved to the run's folder: "+r.mask.Hide(err.Error())))
}
