package runs

import (
	"os"

	"github.com/stalemate-io/stalemate/internal/machine/filelock"
)

// A run may write nothing for minutes, while its servers start or its history is checked. A lock on its run.json lets
// other processes tell it from a run that was killed. The lock of the folder itself belongs to the journals in it.

// lockInfo locks run.json. A run works without that lock too, so a failure is ignored.
func (r *Run) lockInfo() {
	file, err := os.Open(r.Path(InfoFile))
	if err != nil {
		return
	}
	_, _ = filelock.Lock(file)
	r.lock = file
}

// Unlock tells other processes that the run is no longer on its way to a verdict.
func (r *Run) Unlock() {
	if r.lock != nil {
		_ = r.lock.Close() // it was only read
		r.lock = nil
	}
}

// IsLocked reports whether a process is working on the run whose run.json is open. The caller must close the file at once,
// since it may now hold the lock itself.
func IsLocked(info *os.File) bool {
	wasFree, err := filelock.Lock(info)
	return !wasFree && err == nil
}
