package memnet

import (
	"cmp"
	"syscall"
	"time"
)

// These times follow from Linux's defaults, which tcp(7) has under the names in the comments.
const (
	firstSYNTimeout   = time.Second
	maxBackoff        = 2 * time.Minute
	retransmitTimeout = 924600 * time.Millisecond // tcp_retries2
	orphanTimeout     = 102200 * time.Millisecond // tcp_orphan_retries
	finTimeout        = time.Minute               // tcp_fin_timeout
)

// timeoutState is the part of a connection that notices a silent peer.
type timeoutState struct {
	// waitingSince is when the wait for the next acknowledgement began, and heardAt when the peer last sent anything.
	waitingSince, heardAt time.Duration
	// keepAliveFrom is when keep-alive was switched on, or sent its last probe. probes counts the unanswered probes.
	keepAliveFrom time.Duration
	probes        int
	// alarm may ring early, which saves moving it for each segment.
	alarm event
}

// scheduleNextTimeout is called whenever the next timeout may have come closer.
func (c *connection) scheduleNextTimeout() { c.network.scheduleBy(&c.alarm, c.nextTimeout()) }

func (c *connection) nextTimeout() time.Duration {
	o := &c.socket.options
	switch {
	case c.peer == nil:
		return c.waitingSince + min(handshakeTimeout(o.SYNRetries), cmp.Or(o.UserTimeout, never))
	case c.unacknowledged > 0 && c.isOrphan():
		return c.waitingSince + cmp.Or(o.UserTimeout, orphanTimeout)
	case c.unacknowledged > 0:
		return c.waitingSince + cmp.Or(o.UserTimeout, retransmitTimeout)
	case c.isOrphan():
		return c.heardAt + finTimeout
	case !o.KeepAlive:
		return never
	case c.probes > 0:
		return max(c.keepAliveFrom+o.KeepInterval, c.heardAt+o.KeepIdle)
	}
	return max(c.keepAliveFrom, c.heardAt) + o.KeepIdle
}

// handshakeTimeout adds up the waits after each SYN, which double. Six retries give 127 s.
func handshakeTimeout(retries int) (sum time.Duration) {
	wait := firstSYNTimeout
	for range retries + 1 {
		sum += wait
		wait = min(2*wait, maxBackoff)
	}
	return sum
}

func (c *connection) checkTimeouts() {
	now := c.network.now()
	switch {
	case now < c.nextTimeout():
	case c.peer == nil, c.unacknowledged == 0 && c.isOrphan():
		c.endWithError(syscall.ETIMEDOUT)
	case c.unacknowledged == 0:
		c.sendKeepAlive(now)
	case c.isHeld(), c.canReachPeer() && (c.socket.options.UserTimeout == 0 || c.socket.isFrozen()):
		c.waitingSince = now // the peer's host answers, so a full receive buffer is no reason to give up
	default:
		c.endWithError(syscall.ETIMEDOUT)
	}
	if !c.ended {
		c.scheduleNextTimeout()
	}
}

// sendKeepAlive sends a keep-alive probe, or gives up. The host of a paused node answers probes.
func (c *connection) sendKeepAlive(now time.Duration) {
	o := &c.socket.options
	givesUp := c.probes >= o.KeepCount
	if o.UserTimeout > 0 {
		givesUp = c.probes > 0 && now-c.heardAt >= o.UserTimeout
	}
	if givesUp {
		c.abortWithReset(syscall.ETIMEDOUT)
		return
	}
	c.probes++
	c.keepAliveFrom = now
	if !c.link.cut {
		c.takeAnswer()
	}
}
