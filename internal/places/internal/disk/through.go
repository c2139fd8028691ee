//go:build linux && (amd64 || arm64)

package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"
)

// writesThrough are the writes that include a sync and may not have ended, by their threads. What
// is saved of a file during one may lack it. The kernel does not tell us when a call ends, but it
// has once its thread is seen doing something else.
type writesThrough map[uint32]writeThrough

type writeThrough struct {
	file   pin
	inode  inode
	number uint32
}

func (all writesThrough) beginWrite(c *heldCall) {
	if len(all) >= maxFiles {
		for thread, w := range all {
			if w.hasEnded(thread) {
				all.endWrite(thread)
			}
		}
	}
	file, _ := c.pinFile() // without it, a file that gets the same inode may be spared
	all[c.thread] = writeThrough{file, c.inode, c.number}
}

func (all writesThrough) endWrite(thread uint32) {
	if w, ok := all[thread]; ok {
		w.file.close()
		delete(all, thread)
	}
}

// underWay reports whether one of the writes may still be going to a file.
func (all writesThrough) underWay(i inode) bool {
	for thread, w := range all {
		if w.inode == i {
			if !w.hasEnded(thread) {
				return true
			}
			all.endWrite(thread)
		}
	}
	return false
}

// hasEnded reports whether the thread is gone, or sleeps outside of such a call.
func (w writeThrough) hasEnded(thread uint32) bool { return hasLeftCall(thread, w.number) }

// hasLeftCall reports whether a thread is gone, or sleeps outside of the system call with some number.
func hasLeftCall(thread, call uint32) bool {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/syscall", thread))
	if err != nil {
		return errors.Is(err, fs.ErrNotExist)
	}
	first, _, _ := strings.Cut(string(text), " ")
	number, err := strconv.Atoi(first) // fails for a thread that runs
	return err == nil && number != int(call)
}
