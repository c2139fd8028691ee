//go:build unix

package nodefiles

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/stalemate-io/stalemate/internal/machine/journal"
	"github.com/stalemate-io/stalemate/internal/text/secrets"
)

// openWithConfig opens a folder for the nodes of a command, one of which has written a password.
func openWithConfig(t *testing.T, command string) *Folder {
	t.Helper()
	t.Setenv("TMPDIR", t.TempDir())
	t.Setenv("PW", "hunter2")
	f, err := Open(filepath.Join(t.TempDir(), "nodes"), secrets.Texts{Commands: []string{command}}.Mask())
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(os.MkdirAll(f.Path, 0o755), os.WriteFile(filepath.Join(f.Path, "conf"), []byte("login hunter2"), 0o644)); err != nil {
		t.Fatal(err)
	}
	return f
}

func expectGone(t *testing.T, paths ...string) {
	t.Helper()
	for _, path := range paths {
		if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s exists: %v", path, err)
		}
	}
}

func TestFilesReachTheFinalFolderOnlyMasked(t *testing.T) {
	for command, want := range map[string]struct {
		mode fs.FileMode
		text string
	}{
		"server ${PW}":              {0o700, "login ${PW}"},
		"server --password hunter2": {0o700, "login ***"},
		"server --key hunter2":      {0o711, "login ***"},
	} {
		f := openWithConfig(t, command)
		expectGone(t, filepath.Join(f.Final, "conf"))
		if info, err := os.Stat(filepath.Dir(f.Path)); err != nil || info.Mode().Perm() != want.mode {
			t.Errorf("%s: expected the mode %v, found %v: %v", command, want.mode, info, err)
		}
		if _, err := Clean(f.Final); !errors.Is(err, journal.ErrInUse) {
			t.Errorf("%s: a folder in use is cleaned: %v", command, err)
		}
		if err := f.Close(); err != nil {
			t.Fatal(err)
		}
		if text, err := os.ReadFile(filepath.Join(f.Final, "conf")); string(text) != want.text {
			t.Errorf("%s: the copy has %q: %v", command, text, err)
		}
		expectGone(t, filepath.Dir(f.Path), filepath.Join(f.Final, journalFile))
	}
}

func TestNodesWithoutSecretsUseTheFinalFolder(t *testing.T) {
	f := openWithConfig(t, "server --port ${port}")
	if err := f.Close(); err != nil || f.Path != f.Final {
		t.Errorf("the nodes used %s, and not %s: %v", f.Path, f.Final, err)
	}
}

func TestCleanRemovesWhatAKilledWatchdogHasLeft(t *testing.T) {
	f := openWithConfig(t, "server ${PW}")
	f.stopWatchdog()
	if err := f.journal.Close(); err != nil {
		t.Fatal(err)
	}
	removed, err := Clean(f.Final)
	for errors.Is(err, journal.ErrInUse) { // by the watchdog's cat, which is just ending
		removed, err = Clean(f.Final)
	}
	if err != nil || removed != filepath.Dir(f.Path) {
		t.Errorf("removed %q: %v", removed, err)
	}
	expectGone(t, filepath.Dir(f.Path), filepath.Join(f.Final, "conf"), filepath.Join(f.Final, journalFile))
}

func TestCleanRemovesNoOtherFolder(t *testing.T) {
	final := t.TempDir()
	other := t.TempDir()
	file, err := journal.Create(filepath.Join(final, journalFile), &record{Folder: other})
	if err != nil || file.Close() != nil {
		t.Fatal(err)
	}
	_, refusal := Clean(final)
	if _, err := os.Stat(other); err != nil || refusal == nil {
		t.Errorf("expected a refusal, found %v and %v", refusal, err)
	}
}
