package filelock_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stalemate-io/stalemate/internal/machine/filelock"
)

func TestAFileIsLockedUntilItIsClosedAndStaysReadable(t *testing.T) {
	path := filepath.Join(t.TempDir(), "journal")
	if err := os.WriteFile(path, []byte("record"), 0o600); err != nil {
		t.Fatal(err)
	}
	first, second := open(t, path), open(t, path)
	wantLock(t, first, true)
	wantLock(t, second, false)
	if text, err := os.ReadFile(path); string(text) != "record" {
		t.Errorf("reading the locked file returned %q and %v", text, err)
	}
	if err := first.Close(); err != nil {
		t.Fatal(err)
	}
	wantLock(t, second, true)
}

func open(t *testing.T, path string) *os.File {
	t.Helper()
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { f.Close() })
	return f
}

func wantLock(t *testing.T, f *os.File, want bool) {
	t.Helper()
	if got, err := filelock.Lock(f); got != want || err != nil {
		t.Fatalf("Lock returned %v and %v, want %v", got, err, want)
	}
}
