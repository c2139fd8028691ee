package run

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/stalemate-io/stalemate/checker"
	"github.com/stalemate-io/stalemate/experiment/internal/folder"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
	"github.com/stalemate-io/stalemate/systems"
)

// secretsOf returns a mask for the secrets in a system's settings and in its file.
func secretsOf(s systems.System) secrets.Mask {
	var texts []string
	if source := systems.SystemAbilitiesOf(s).Source; source != nil {
		texts = append(texts, source())
	}
	for _, setting := range s.Settings() {
		texts = append(texts, setting.String())
	}
	return secrets.Of(texts...)
}

// secretMasker returns the function that hides the system's secrets in a text.
func (r *activeRun) secretMasker() func(string) string {
	if masker := systems.SystemAbilitiesOf(r.Site.System).Masker; masker != nil {
		own := masker()
		return func(text string) string { return own(r.secrets.Hide(text)) }
	}
	return r.secrets.Hide
}

// hideSecretsInNodes takes the secrets out of the settings and logs of nodes that have ended. The journals beside
// them stay as they are, since stalemate clean may need every word.
func (r *activeRun) hideSecretsInNodes() error {
	dir := r.run.Path(folder.NodesDir)
	entries, _ := os.ReadDir(dir) // a run may have none
	var failures error
	for _, entry := range entries {
		if entry.IsDir() || filepath.Ext(entry.Name()) == ".log" {
			failures = errors.Join(failures, r.secrets.HideInFiles(filepath.Join(dir, entry.Name())))
		}
	}
	if failures == nil {
		return nil
	}
	return folder.Warn(r.run, folder.Notes(checker.CodeSystemRemark, "the files of the nodes may still have secrets: "+failures.Error()))
}

// maskedError is an error that may quote the log of a node.
type maskedError struct {
	error
	mask func(string) string
}

func (m maskedError) Error() string { return m.mask(m.error.Error()) }
func (m maskedError) Unwrap() error { return m.error }
