package kernel

import (
	"cmp"

	"golang.org/x/sys/unix"
)

// This process creates the files of all nodes, so it takes on the umask of each for a moment. A guest keeps its own
// in its real process, where its children and its C code need it too.

const usualUmask = 0o022

// umaskOfWorker is this process's real umask while it has not taken on a node's umask.
var umaskOfWorker = func() int {
	mask := unix.Umask(usualUmask)
	unix.Umask(mask)
	return mask
}()

func (g *guest) swapUmask(mask int) (before int) {
	before, _ = g.MakeCall(unix.SYS_UMASK, "", [6]uintptr{uintptr(mask)}) // which fails only if it has ended
	return before
}

func (p *Process) swapUmask(mask int) (before int) {
	if p.guest != nil {
		return p.guest.swapUmask(mask)
	}
	before = *cmp.Or(p.umask, new(usualUmask))
	p.umask = new(mask & 0o777)
	return before
}

func (c call) setUmask() (int, error) { return c.process.swapUmask(c.intArg(0)), nil }

// withUmask calls a function that creates a real file, and that does not wait.
func (c call) withUmask(create func() (int, error)) (int, error) {
	if !c.isOfNode() {
		return create()
	}
	own := c.process.swapUmask(usualUmask)
	if own != usualUmask {
		c.process.swapUmask(own)
	}
	found := unix.Umask(own)
	defer unix.Umask(found)
	if found != umaskOfWorker && c.process.guest == nil { // golang.org/x/sys makes the call in its own assembly
		c.reportRemark(sharedUmask, "")
		unix.Umask(found)
	}
	return create()
}
