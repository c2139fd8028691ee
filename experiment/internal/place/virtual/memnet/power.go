package memnet

import (
	"cmp"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/reading/messagelog"
)

// A machine without power sends nothing, so its peers keep their ends of its connections. They learn of the
// loss only when the machine is back, and answers something that they send with a reset.

// keepAlive is for how long a connection of package net is idle before it sends a probe.
const keepAlive = 15 * time.Second

// blackout keeps the end of a host's connections from its peers.
type blackout struct {
	// untilBoot holds what peers send, and untilProbe the end of connections on which they send nothing.
	untilBoot, untilProbe hold
}

// LosePower is like Crash, but the peers are not told.
func (s *Sockets) LosePower() {
	n := s.host.network
	n.mu.Lock()
	defer n.mu.Unlock()
	if s.host.sockets != s {
		return
	}
	b := &blackout{untilBoot: hold{cause: messagelog.PowerLoss}, untilProbe: hold{cause: messagelog.PowerLoss}}
	s.host.blackout = b
	s.loseSomeOutput()
	for _, c := range s.conns {
		end := &b.untilProbe
		if slices.ContainsFunc(c.in.sent, func(s segment) bool { return s.due > n.now() }) { // the peer sends it again
			end = &b.untilBoot
		}
		c.in.hold = cmp.Or(c.in.holdInForce(), &b.untilBoot)
		c.out.hold = cmp.Or(c.out.holdInForce(), end)
	}
	s.closeAll()
}

// endBlackout is called with the lock held, when a host comes up.
func (h *Host) endBlackout() {
	n := h.network
	b := h.blackout
	if b == nil {
		return
	}
	h.blackout = nil
	b.untilBoot.released = true
	n.releaseOpenPipes()
	time.AfterFunc(keepAlive, func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		b.untilProbe.released = true
		n.releaseOpenPipes()
	})
}
