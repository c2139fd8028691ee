package virtual

import (
	"os"
	"path/filepath"
	"strconv"
)

// nodeDirectory is a node's directory on the real file system.
type nodeDirectory struct {
	parent string
	// shown is the path that the node gets, and real the one without symbolic links.
	shown, real string
}

func makeDirectory(parent, node string) (d nodeDirectory, err error) {
	d = nodeDirectory{parent: parent, shown: filepath.Join(parent, node)}
	if err := os.MkdirAll(d.shown, 0o700); err != nil {
		return d, err
	}
	d.real, err = filepath.EvalSymlinks(d.shown)
	return d, err
}

// addPath gives the directory a new path, and keeps the former ones.
//
// A lock of F_SETLK does not keep out its own process. So Pebble and others also note the path of each such lock in a
// package variable, which no kill can clear.
func (d *nodeDirectory) addPath(number int64) error {
	link := filepath.Join(d.parent, strconv.FormatInt(number, 10))
	d.shown = filepath.Join(link, filepath.Base(d.shown))
	return os.Symlink(".", link)
}
