package runtime

import "unsafe"

// Nodes share the variables of packages. This file keeps a kill from breaking two common uses of such variables.

// SeededServesAll reports whether what the caller creates belongs to no single node.
func SeededServesAll() bool { return !seededInNode() || getg().seeded.shared }

// SeededShare makes what the caller starts serve all processes, if a sync.Once is a package variable or servesAll.
func SeededShare[T any](once *T, servesAll bool) (end func()) {
	return seededShare(unsafe.Pointer(once), servesAll)
}

func seededShare(once unsafe.Pointer, servesAll bool) (end func()) {
	s := &getg().seeded
	if s.shared || SeededIsGuest() || !(servesAll || isGoPointerWithoutSpan(once)) {
		return func() {}
	}
	s.shared = true
	return func() { getg().seeded.shared = false }
}

// seededToken is a goroutine's part of a semaphore: a buffered channel of empty values from before the run.
// nats-server 2.12 has one to limit its writes to files.
type seededToken struct {
	semaphore *hchan
	// sent is set if the goroutine took it by sending.
	sent bool
}

// seededHasTokens is set once any was taken.
var seededHasTokens bool

// seededNoteToken is told of each send or receive outside of a select.
func seededNoteToken(c *hchan, sent bool) {
	if c.bubble != nil || c.elemsize != 0 || c.dataqsiz == 0 || !seededInNode() {
		return
	}
	seededHasTokens = true
	held := &getg().seeded.token
	if *held == (seededToken{c, !sent}) {
		*held = seededToken{}
	} else {
		*held = seededToken{c, sent}
	}
}

// seededReturnTokens gives back the tokens of a killed process's goroutines that were waiting for a disk or a socket.
func seededReturnTokens(p Process) {
	if !seededHasTokens {
		return
	}
	forEachGRace(func(gp *g) {
		s := &gp.seeded
		c := s.token.semaphore
		if s.process != p || s.shared || !s.inKernel || c == nil || c.closed != 0 {
			return
		}
		if s.token.sent {
			selectnbrecv(nil, c)
		} else {
			selectnbsend(c, unsafe.Pointer(&zerobase))
		}
	})
}
