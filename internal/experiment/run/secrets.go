package run

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/experiment/folder"
	"github.com/stalemate-io/stalemate/internal/experiment/place"
	"github.com/stalemate-io/stalemate/internal/experiment/plan"
	"github.com/stalemate-io/stalemate/internal/runs"
	"github.com/stalemate-io/stalemate/internal/systems"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// maskOfSettings returns the mask for the secrets in a system's settings. These have a ${NAME} for each secret.
func maskOfSettings(s systems.System) secrets.Mask {
	return secrets.Texts{Settings: xslices.ConvertAll(s.Settings(), systems.Setting.String)}.Mask()
}

// hiderOf returns the function that hides the secrets of a system in a text.
func hiderOf(s systems.System) func(string) string {
	settings := maskOfSettings(s)
	if masker := s.Abilities().Masker; masker != nil {
		own := masker()
		return func(text string) string { return own(settings.Hide(text)) }
	}
	return settings.Hide
}

// maskError also names the files of the nodes by the paths that they have after the run.
func (r *activeRun) maskError(text string) string {
	return r.hide(strings.ReplaceAll(text, r.nodes.path, r.nodes.finalPath))
}

// nodesFolder is where the nodes have their files during a run.
type nodesFolder struct {
	// path differs from finalPath, which is in the run's folder, if the files have secrets until the nodes have ended.
	path, finalPath string
	release         func()
}

// openNodesFolder keeps the nodes outside the run's folder if their files have secrets, as the configuration of a
// server with a password must. So the run's folder has none, even if the run is killed.
func openNodesFolder(site plan.Site, run *runs.Run) (nodesFolder, error) {
	f := nodesFolder{path: run.Path(runs.NodesDir), finalPath: run.Path(runs.NodesDir), release: func() {}}
	writesSecrets := site.System.Abilities().WritesSecrets
	hasSecrets := !maskOfSettings(site.System).IsZero() || (writesSecrets != nil && writesSecrets())
	hasJournals := place.OutlivesProgram(site) // which stalemate clean must find
	if !hasSecrets || !site.StartsNodes || hasJournals {
		return f, nil
	}
	private, remove, err := place.PrivateFolder()
	f.path = filepath.Join(private, runs.NodesDir)
	f.release = remove
	return f, err
}

// moveToRun must be called after the secrets were taken out of the files.
func (f nodesFolder) moveToRun() error {
	if f.path == f.finalPath {
		return nil
	}
	err := os.Rename(f.path, f.finalPath)
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return os.CopyFS(f.finalPath, os.DirFS(f.path)) // they are on different file systems
}

// hideSecretsInNodes takes the secrets out of the files that nodes have written themselves, once they have ended.
// The journals beside them stay as they are, since stalemate clean may need every word.
func (r *activeRun) hideSecretsInNodes() error {
	if maskOfSettings(r.Site.System).IsZero() && r.Site.System.Abilities().Masker == nil {
		return nil
	}
	entries, _ := os.ReadDir(r.nodes.path) // a run may have none
	var failures error
	for _, entry := range entries {
		if entry.IsDir() {
			failures = errors.Join(failures, secrets.HideInFiles(filepath.Join(r.nodes.path, entry.Name()), r.hide))
		}
	}
	if failures == nil {
		failures = r.nodes.moveToRun()
	}
	if failures == nil {
		return nil
	}
	return folder.Warn(r.run, folder.Notes(verdicts.CodeSystemRemark, "the files of the nodes are incomplete, or may still have secrets: "+failures.Error()))
}

// maskedError is an error that may quote the log of a node.
type maskedError struct {
	error
	mask func(string) string
}

func (m maskedError) Error() string { return m.mask(m.error.Error()) }
func (m maskedError) Unwrap() error { return m.error }
