package runcmd

import (
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
)

// minNodeDataToMention is the size in bytes from which mentionNodeData prints its message.
const minNodeDataToMention = 100e6

// mentionNodeData tells the user after a run how much disk space the nodes' data and logs take in
// dir, if that is a lot. These files are kept with the run, so repeated runs could otherwise fill
// the disk unnoticed.
func mentionNodeData(w io.Writer, dir string) {
	var total int64
	_ = filepath.WalkDir(dir, func(_ string, entry fs.DirEntry, err error) error {
		if err != nil {
			return nil // what cannot be read is not counted
		}
		if info, err := entry.Info(); err == nil {
			total += diskUsage(info)
		}
		return nil
	})
	if total >= minNodeDataToMention {
		fmt.Fprintf(w, "the nodes left %d MB in %s\n", total/1e6, dir)
	}
}
