// Package nodefiles keeps the files of nodes outside a run's folder for as long as they may have secrets, as the
// configuration of a server with a password must.
//
// The nodes work in a temporary folder, of which the run's folder gets a masked copy at the end. If this program is
// killed, a watchdog makes that copy. If the watchdog is killed too, Clean removes the temporary folder.
package nodefiles

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/stalemate-io/stalemate/internal/machine/journal"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

const (
	// journalFile names the temporary folder. It is in the final folder, and locked while the run or its watchdog lives.
	journalFile     = "temporary-folder.json"
	temporaryPrefix = "stalemate-private-"
	// nodesDir is below the temporary folder, so that a node which changes the mode of its parent folder opens nothing.
	nodesDir = "nodes"
)

// record is the content of journalFile.
type record struct {
	Folder string `json:"folder"`
}

// Folder is where nodes have their files.
type Folder struct {
	// Path is the folder that the nodes use, and Final the one that has their files after Close.
	Path, Final string

	mask secrets.Mask
	// journal and stopWatchdog are nil if Path is Final.
	journal      *journal.File[record]
	stopWatchdog func()
}

// Open returns a folder for nodes that may write the secrets of a mask. If it has none, that is the final folder itself.
func Open(final string, mask secrets.Mask) (_ *Folder, err error) {
	f := &Folder{Path: final, Final: final, mask: mask}
	if mask.IsZero() {
		return f, nil
	}
	temporary, err := os.MkdirTemp("", temporaryPrefix)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, os.RemoveAll(temporary))
		}
	}()
	// A command may start its server as another user, who has to reach its folder. Arguments are no reason to
	// prevent that, since the list of processes shows them to all users anyway.
	if mask.HasOnlyGuesses() {
		if err := os.Chmod(temporary, 0o711); err != nil {
			return nil, err
		}
	}
	absolute, err := filepath.Abs(temporary)
	if err != nil {
		return nil, err
	}
	f.Path = filepath.Join(absolute, nodesDir)
	if f.journal, err = journal.Create(filepath.Join(final, journalFile), &record{Folder: absolute}); err != nil {
		return nil, err
	}
	if f.stopWatchdog, err = f.startWatchdog(); err != nil {
		return nil, errors.Join(fmt.Errorf("the watchdog of %s: %w", temporary, err), f.journal.Remove())
	}
	return f, nil
}

// WithFinalPaths returns a text in which the nodes' files have the paths that they get by Close.
func (f *Folder) WithFinalPaths(text string) string { return strings.ReplaceAll(text, f.Path, f.Final) }

// Close copies the files to the final folder, without their secrets, and removes the originals. The nodes should have ended.
func (f *Folder) Close() error {
	if f.journal == nil {
		return nil
	}
	defer f.stopWatchdog()
	copyErr := f.mask.CopyFolder(f.Final, f.Path)
	return errors.Join(copyErr, remove(filepath.Dir(f.Path), f.journal))
}

// Clean removes the temporary folder that a killed run has left, and returns its path, or "" if there is none. It cannot
// save the files, since it does not know the secrets. It returns journal.ErrInUse while the run or its watchdog lives.
func Clean(final string) (removed string, err error) {
	file, left, err := journal.Take[record](filepath.Join(final, journalFile))
	if file == nil {
		return "", err
	}
	if !strings.HasPrefix(filepath.Base(left.Folder), temporaryPrefix) {
		return "", errors.Join(fmt.Errorf("%s: expected a temporary folder of stalemate, found %q", file.Name(), left.Folder), file.Close())
	}
	return left.Folder, remove(left.Folder, file)
}

// remove keeps the journal if something is left, so that Clean can try again.
func remove(temporary string, file *journal.File[record]) error {
	if err := os.RemoveAll(temporary); err != nil {
		return errors.Join(err, file.Close())
	}
	return file.Remove()
}
