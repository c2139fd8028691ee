package logs

import (
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// A log only grows at its end. A message that was acknowledged is in the log by then, and one that
// is sent later cannot be yet. So the later one has the higher offset in every order.
//
//	client 1 sends a  |--|        polled at offset 1
//	client 2 sends b        |--|  polled at offset 0, a violation
//
// A send of unknown outcome may take effect at any time after it began, so it is never the earlier
// of the two. Only offsets that polls returned are compared, and only for messages that have one
// offset and were committed. Leaving a message out can hide a violation, but cannot make one up.

// judgeRealTime looks for messages that stand behind one that was sent after they had been
// acknowledged. It leaves out what has another name: two messages of one client, and
// messages that were lost or duplicated.
func (h *history) judgeRealTime(l *log) {
	type begun struct {
		poll        *sighting
		at, process int32
	}
	// The message so far that was sent last, and the last of any other client.
	latest := begun{at: nobody}
	second := begun{at: nobody}
	for _, there := range l.places {
		if there.polled == nobody {
			continue
		}
		poll := &h.sightings[there.polled]
		m, sent := &h.messages[poll.number], h.send(poll.number)
		if sent == nil || m.first != m.last || !h.committed[sent.Op] {
			continue
		}
		op := &h.Operations[sent.Op]
		other := latest
		if other.process == op.Process {
			other = second
		}
		if op.Outcome == histories.Happened && op.Completed < other.at {
			h.add(verdicts.KindReorderedSend, sent.Message, h.send(other.poll.number).Message, poll.Message, other.poll.Message)
		}
		switch this := (begun{poll, h.sentAt(poll), op.Process}); {
		case this.at > latest.at:
			latest = this
			second = other
		case this.at > second.at && this.process != latest.process:
			second = this
		}
	}
}
