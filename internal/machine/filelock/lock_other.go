//go:build !unix

package filelock

import "os"

// Lock does nothing on systems where files cannot be locked.
func Lock(*os.File) (bool, error) { return true, nil }
