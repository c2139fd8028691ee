//go:build !unix

package outfile

import (
	"io/fs"
	"os"
)

// copyOwner does nothing, since a new file inherits its permissions from its folder.
func copyOwner(*os.File, fs.FileInfo) error { return nil }
