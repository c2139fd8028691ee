package memnet

import (
	"hash/crc32"
	"time"

	"github.com/stalemate-io/stalemate/internal/reading/messagelog"
)

// Observer is told of each message between two hosts when it is sent, and again whenever something happens to it.
// Times count from New, and the message has no Text. The observer may keep the data, but must not change it. It is
// called with the network's lock held.
type Observer func(m messagelog.Message, flow Flow, data []byte)

// Flow is one direction of a connection. It is zero for a packet.
type Flow struct {
	Connection int
	FromDialer bool
}

// Observe sets the observer. It must be called before any host is up.
func (n *Network) Observe(observer Observer) { n.observer = observer }

// messageTrace follows a message for the observer. It is nil if nobody is told, and its methods then do nothing.
type messageTrace struct {
	messagelog.Message
	flow     Flow
	data     []byte
	receiver *Host
	// due is when it reaches the receiver's host.
	due time.Duration
}

func (n *Network) traceSent(l *link, protocol Protocol, port uint16, flow Flow, data []byte) *messageTrace {
	if n.observer == nil || l.from == l.to {
		return nil
	}
	return n.beginTrace(messageTrace{flow: flow, data: data, receiver: l.to, due: never, Message: messagelog.Message{
		From: string(l.from.addr), To: string(l.to.addr), Protocol: protocol.String(), Port: port,
		Size: len(data), Checksum: crc32.ChecksumIEEE(data), Sent: n.now(),
	}})
}

func (n *Network) beginTrace(t messageTrace) *messageTrace {
	n.traced++
	t.Number = n.traced
	t.Fate = messagelog.Undelivered
	t.notifyObserver()
	return &t
}

func (t *messageTrace) notifyObserver() { t.receiver.network.observer(t.Message, t.flow, t.data) }

// traceDuplicate returns the trace of a copy.
func (t *messageTrace) traceDuplicate() *messageTrace {
	if t == nil {
		return nil
	}
	second := *t
	second.CopyOf = t.Number
	second.DroppedBy = ""
	return t.receiver.network.beginTrace(second)
}

func (t *messageTrace) markHeld(by messagelog.Cause) {
	if t != nil && t.HeldBy == "" && by != "" {
		t.HeldBy = by
		t.notifyObserver()
	}
}

// underWay notes when the message is due. If its receiver is frozen, it counts as held until end knows better.
func (t *messageTrace) underWay(due time.Duration) {
	if t == nil {
		return
	}
	t.due = due
	if t.receiver.frozen > 0 {
		t.markHeld(messagelog.ReceiverPause)
	}
}

func (t *messageTrace) markDelivered() {
	if t != nil {
		t.recordFate(messagelog.Delivered, "")
	}
}

func (t *messageTrace) markDropped(by messagelog.Cause) {
	if t != nil {
		t.recordFate(messagelog.Dropped, by)
	}
}

// markNoReceiver drops a message because no socket is there to take it.
func (t *messageTrace) markNoReceiver() {
	switch {
	case t == nil:
	case t.receiver.sockets == nil:
		t.recordFate(messagelog.Dropped, messagelog.ReceiverCrash)
	default:
		t.recordFate(messagelog.Dropped, messagelog.ClosedSocket)
	}
}

func (t *messageTrace) recordFate(fate messagelog.Fate, by messagelog.Cause) {
	if t.Fate != messagelog.Undelivered {
		return
	}
	if t.HeldBy == messagelog.ReceiverPause {
		t.HeldBy = ""
	}
	at := t.receiver.network.now()
	if h := t.receiver; t.HeldBy == "" && t.due < at && (h.frozen > 0 || t.due < h.wokeAt) {
		t.HeldBy = messagelog.ReceiverPause
	}
	t.Fate = fate
	t.DroppedBy = by
	t.Ended = at
	t.notifyObserver()
}
