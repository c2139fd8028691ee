package local

import (
	"os"

	"github.com/stalemate-io/stalemate/internal/machine/filelock"
)

// Lock locks a file for this process until it closes the file or ends, however it
// ends. It returns false if another process has the lock.
func Lock(f *os.File) (bool, error) { return filelock.Lock(f) }
