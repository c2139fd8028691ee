package runs

import (
	"os"

	"github.com/stalemate-io/stalemate/internal/machine/filelock"
)

// A run may write nothing for minutes, while its servers start or its history is checked. The lock on its folder lets
// other processes tell it from a run that was killed.

// lockFolder returns the open and locked folder. It returns nil where folders cannot be locked, as on Windows.
func lockFolder(dir string) *os.File {
	folder, err := os.Open(dir)
	if err != nil {
		return nil
	}
	if isLocked, _ := filelock.Lock(folder); !isLocked {
		_ = folder.Close() // it was only read
		return nil
	}
	return folder
}

// Unlock tells other processes that the run is no longer on its way to a verdict.
func (r *Run) Unlock() {
	_ = r.lock.Close() // which fails harmlessly if there is no lock
}

// IsLocked reports whether a process is working on the run in an open folder. The caller must close the folder at once,
// since it may now hold the lock itself.
func IsLocked(folder *os.File) bool {
	wasFree, err := filelock.Lock(folder)
	return !wasFree && err == nil
}
