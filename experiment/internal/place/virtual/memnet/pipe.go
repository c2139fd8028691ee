package memnet

import (
	"slices"
	"sort"
	"time"

	"github.com/stalemate-io/stalemate/internal/reading/messagelog"
)

// pipe is one direction of a connection.
type pipe struct {
	network *Network
	link    *link
	back    *pipe  // the other direction
	port    uint16 // that was dialled

	// sent are under way or have arrived, and waiting are held back by the sender's side.
	sent, waiting []segment
	size          int // of both
	isListed      bool
	// hold keeps all that is waiting, until it is released.
	hold *hold
	// unaccepted is the far end, if the dial has not reached its host yet.
	unaccepted *Conn

	// resetAt is when the reader learns that the connection is broken.
	resetAt time.Duration
	// unread is set once the reader has closed its end.
	unread bool
	alarm  alarm
}

// segment is what one call has written. Without data, it is the end of the stream.
type segment struct {
	data  []byte
	due   time.Duration
	trace *trace
}

func (p *pipe) isBlocked() bool { return p.blockedBy() != "" }

// blockedBy returns what keeps the pipe from sending, or "".
func (p *pipe) blockedBy() messagelog.Cause {
	switch {
	case p.link.cut, p.unaccepted != nil && p.back.link.cut: // a handshake needs both directions
		return messagelog.Partition
	case p.link.from.frozen > 0:
		return messagelog.SenderPause
	case p.holdInForce() != nil:
		return p.hold.cause
	}
	return ""
}

// holdInForce returns the pipe's hold unless that has been released, or nil.
func (p *pipe) holdInForce() *hold {
	if p.hold == nil || p.hold.released {
		return nil
	}
	return p.hold
}

// waitForHeal makes the network look at the pipe again when something heals.
func (p *pipe) waitForHeal() {
	if !p.isListed {
		p.isListed = true
		p.network.blocked = append(p.network.blocked, p)
	}
}

// write takes over some data, or with nil ends the stream.
func (p *pipe) write(data []byte) {
	p.link.countMessage()
	p.size += len(data)
	s := segment{data: data, trace: p.network.traceSent(p.link, "tcp", p.port, data)}
	p.waiting = append(p.waiting, s)
	if cause := p.blockedBy(); cause != "" {
		s.trace.held(cause)
		p.waitForHeal()
	} else if !p.isListed {
		p.sendWaiting()
	}
}

// sendWaiting sends what was held back.
func (p *pipe) sendWaiting() {
	n := p.network
	p.isListed = false
	if p.unaccepted != nil && !p.link.to.accept(p.unaccepted) {
		p.unread = true
		p.back.resetIn(n.drawArrival(p.back.link))
	}
	p.unaccepted = nil
	for _, s := range p.waiting {
		s.due = n.drawArrival(p.link)
		if p.unread {
			p.size -= len(s.data)
			p.back.resetIn(s.due)
			s.trace.unwanted(s.due)
			continue
		}
		if last := len(p.sent) - 1; last >= 0 {
			s.due = max(s.due, p.sent[last].due)
		}
		s.trace.underWay(s.due)
		p.sent = append(p.sent, s)
		p.alarm.ringAt(n.now(), s.due)
	}
	clear(p.waiting)
	p.waiting = p.waiting[:0]
}

// resetIn tells the reader that the connection is broken, at a time. It first gets all that is under way.
func (p *pipe) resetIn(at time.Duration) {
	if last := len(p.sent) - 1; last >= 0 {
		at = max(at, p.sent[last].due)
	}
	if !p.link.cut {
		p.resetAt = min(p.resetAt, at)
		p.alarm.ringAt(p.network.now(), at)
	}
}

// reset breaks the pipe now.
func (p *pipe) reset() {
	p.dropUnarrived(messagelog.Reset)
	p.resetAt = min(p.resetAt, p.network.now())
	p.alarm.ring()
}

// dropUnarrived loses all that has not arrived yet, unless a hold has it.
func (p *pipe) dropUnarrived(cause messagelog.Cause) {
	if p.hold != nil {
		return
	}
	arrived := sort.Search(len(p.sent), func(i int) bool { return p.sent[i].due > p.network.now() })
	for _, s := range slices.Concat(p.sent[arrived:], p.waiting) {
		s.trace.dropped(cause)
	}
	p.waiting = nil
	p.sent = p.sent[:arrived]
	p.size = 0
	for _, s := range p.sent {
		p.size += len(s.data)
	}
}

// read copies what has arrived by now. ended reports that nothing else will follow.
func (p *pipe) read(b []byte, now time.Duration) (n int, ended bool) {
	for len(p.sent) > 0 && p.sent[0].due <= now && n < len(b) {
		head := &p.sent[0]
		if head.data == nil {
			return n, n == 0
		}
		head.trace.delivered()
		copied := copy(b[n:], head.data)
		n += copied
		p.size -= copied
		head.data = head.data[copied:]
		if len(head.data) == 0 {
			p.sent = slices.Delete(p.sent, 0, 1)
		}
	}
	return n, false
}

// nextReadTime returns when the reader has something to do.
func (p *pipe) nextReadTime() time.Duration {
	if len(p.sent) > 0 {
		return min(p.sent[0].due, p.resetAt)
	}
	return p.resetAt
}
