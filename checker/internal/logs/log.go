package logs

import (
	"maps"
	"slices"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// judgeLog checks what one log shows by itself, regardless of who polled it.
func (h *history) judgeLog(l *log) {
	h.judgeOffsets(l)
	h.judgeRealTime(l)
	read := uint32(0)    // how many places precede the end of what was read
	var newest *sighting // a poll of the read message that was sent last
	for _, at := range h.in(l) {
		if at.isRead() {
			read = max(read, at.place+1)
			if h.sentAt(newest) < h.sentAt(at) {
				newest = at
			}
		}
	}
	for n := l.first; n < l.end; n++ {
		h.judgeMessage(l, n, read, newest)
	}
	for _, at := range h.in(l) {
		if at.isPoll {
			h.judgePoll(at)
		}
	}
}

// judgeOffsets looks for offsets with two messages. The worst case is that both were
// polled; it is less serious if one was only acknowledged, or not even that.
func (h *history) judgeOffsets(l *log) {
	found := make(map[uint32]Anomaly)
	for _, at := range h.in(l) {
		place := at.place
		if place == nowhere {
			continue
		}
		first, kind := l.places[place].polled, verdicts.KindOffsetReused
		if at.isPoll {
			kind = verdicts.KindInconsistentOffsets
		} else if first == nobody {
			first = l.places[place].sent
		}
		other := &h.sightings[first]
		if other.number == at.number {
			continue
		}
		messages := []Message{other.Message, at.Message}
		if !h.isSure(at) {
			kind, messages = verdicts.KindPartialWrite, []Message{at.Message, other.Message}
		}
		worst := []verdicts.Kind{"", verdicts.KindPartialWrite, verdicts.KindOffsetReused, verdicts.KindInconsistentOffsets}
		if slices.Index(worst, kind) > slices.Index(worst, found[place].Kind) {
			found[place] = Anomaly{Kind: kind, Messages: messages}
		}
	}
	for _, place := range slices.Sorted(maps.Keys(found)) {
		h.add(found[place].Kind, found[place].Messages...)
	}
}

// sentAt returns the position at which sending a message first began, or nobody if no
// sender is known.
func (h *history) sentAt(at *sighting) int32 {
	if at == nil || h.send(at.number) == nil {
		return nobody
	}
	if first := h.failed[at.number]; first != nil {
		return first.when
	}
	return h.send(at.number).when
}

// storedAt returns a position at which a committed message was certainly in its log: it was
// acknowledged, or another message of its transaction was polled.
func (h *history) storedAt(sent *sighting) int32 {
	op := &h.Operations[sent.Op]
	if op.Outcome == histories.Happened || op.F == histories.Batch {
		return op.Completed
	}
	stored := histories.Open
	for s, to := h.steps(sent.Op); s < to; s++ {
		if h.Data.Step(s).Kind == histories.StepSend {
			stored = min(stored, h.messages[h.at(s).number].read)
		}
	}
	return stored
}

// judgeMessage checks whether a message was lost or duplicated. It comes before those that
// were sent after it was stored.
func (h *history) judgeMessage(l *log, n int32, read uint32, newest *sighting) {
	m, sent := &h.messages[n], h.send(n)
	if m.polled {
		h.Polled++
	}
	if m.first != m.last && h.Counts[verdicts.KindDuplicate] < shown {
		h.add(verdicts.KindDuplicate, h.both(l, n)...)
	} else if m.first != m.last {
		h.add(verdicts.KindDuplicate)
	}
	if sent == nil || !h.committed[sent.Op] {
		return
	}
	if sent.acknowledged {
		h.Sent++
	}
	kind := verdicts.KindLostWrite
	if !sent.acknowledged {
		kind = verdicts.KindPartialWrite
	}
	switch {
	case m.read != histories.Open:
	case !m.polled && m.last < read:
		if h.Counts[kind] < shown {
			h.add(kind, sent.Message, h.readPast(l, m.last))
		} else {
			h.add(kind)
		}
	case !m.polled && h.storedAt(sent) < h.sentAt(newest):
		h.add(kind, sent.Message, newest.Message)
	case sent.acknowledged:
		h.add(verdicts.KindUnseen, sent.Message)
	case !m.polled && h.Operations[sent.Op].F != histories.Batch:
		h.Half++
	}
}

// both returns the steps that show two places of a message, followed by its sender if
// known.
func (h *history) both(l *log, n int32) []Message {
	m := &h.messages[n]
	var best [2]*sighting
	for _, at := range h.in(l) {
		for i, place := range []uint32{m.first, m.last} {
			if at.number == n && at.place == place && (best[i] == nil || !best[i].isPoll && at.isPoll) {
				best[i] = at
			}
		}
	}
	found := []Message{best[0].Message, best[1].Message}
	if sent := h.send(n); sent != nil && !slices.Contains(found, sent.Message) {
		found = append(found, sent.Message)
	}
	return found
}

// isRead reports whether a step polled a message of a known offset in an operation that happened.
func (at *sighting) isRead() bool {
	return at.place != nowhere && at.isPoll && at.outcome == histories.Happened
}

// readPast returns a poll that returned the first message read at or after a place. There
// must be one.
func (h *history) readPast(l *log, place uint32) Message {
	var best *sighting
	for _, at := range h.in(l) {
		if at.isRead() && at.place >= place && (best == nil || at.place < best.place) {
			best = at
		}
	}
	return best.Message
}

// judgePoll checks whose message was polled.
func (h *history) judgePoll(at *sighting) {
	if at.place == nowhere {
		h.Unplaced++
	}
	sent := h.send(at.number)
	if first := h.failed[at.number]; first != nil && at.when < sent.when {
		sent = first
	}
	switch {
	case sent == nil:
		h.add(verdicts.KindUnsent, at.Message)
	case sent.Op == at.Op:
		h.add(verdicts.KindPrecommittedRead, at.Message)
	case at.when < sent.when:
		h.add(verdicts.KindUnsent, at.Message, sent.Message)
	case sent.outcome == histories.Failed:
		h.add(verdicts.KindAbortedMessage, sent.Message, at.Message)
	}
}
