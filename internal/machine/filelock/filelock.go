// Package filelock locks open files against other processes.
//
// It makes the system call itself, because libraries such as gofrs/flock take a path and hide the open file. A run passes
// its locked journal to child processes, which must keep the lock if the run dies. On Windows, gofrs/flock also locks a
// file's first byte, so that nobody could read or write a locked journal.
package filelock

import (
	"errors"
	"os"
)

// Lock locks a file until it is closed or the process ends, however that happens. It does not wait, and returns false if
// the file is already locked. The lock keeps nobody from reading or writing.
func Lock(f *os.File) (bool, error) {
	err := tryLock(f)
	if errors.Is(err, errLocked) {
		return false, nil
	}
	return err == nil, err
}
