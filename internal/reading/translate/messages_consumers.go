package translate

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/reading/mapping"
	"github.com/stalemate-io/stalemate/internal/reading/plan"
)

// This file decides which messages the consumers of a log were to get.

// lowestOffsets returns for each log the lowest offset among some of the messages, or plan.NoOffset.
func (l *messageLog) lowestOffsets(messages []message, counts func(message) bool) []int64 {
	lowest := slices.Repeat([]int64{plan.NoOffset}, len(l.logs.Values))
	for _, m := range messages {
		isLower := lowest[m.log] == plan.NoOffset || m.offset < lowest[m.log]
		if isLower && m.hasOffset() && counts(m) {
			lowest[m.log] = m.offset
		}
	}
	return lowest
}

// withoutSendsBeforeReset leaves out the messages that consumers skipped because they began at the latest offset. These
// precede the first poll of all, and the first consumed offset of their log.
func (l *messageLog) withoutSendsBeforeReset(messages []message) []message {
	if l.OffsetReset != mapping.ResetToLatest {
		return messages
	}
	firstConsumed := l.lowestOffsets(messages, message.isDelivery)
	hasBegun := false
	return l.without(messages, "messages that were produced before the consumers began", func(m message) bool {
		hasBegun = hasBegun || m.isDelivery()
		return !hasBegun && m.hasOffset() && m.offset < firstConsumed[m.log]
	})
}

// noteSharedMessages says if several consumers that name no group got a message, which the model allows.
func (l *messageLog) noteSharedMessages(messages []message) {
	readers := map[logPosition]*party{}
	shared := 0
	for _, m := range messages {
		if m.isSend() || m.party.group != "" {
			continue
		}
		if reader := readers[m.position()]; reader != nil && reader != m.party {
			shared++
		}
		readers[m.position()] = m.party
	}
	if shared > 0 {
		l.Note("messages that went to several consumers, which the answer assumes to be allowed: %d; if they are in one consumer group, record it in the field group", shared)
	}
}

// A groupGap says that a group lacks a message of a log which another group got. It was to get all from some offset on.
type groupGap struct {
	group string
	from  int64
}

// A groupReading is what one group got from one log.
type groupReading struct {
	offsets map[int64]bool
	lowest  int64
}

// findGaps returns the gaps of each log. A group may begin late, unless it was already polling.
func (l *messageLog) findGaps(messages []message) map[int32][]groupGap {
	readings := map[subscription]groupReading{}
	groupsOf := map[int32][]string{} // by topic
	firstPoll := map[string]int{}    // by group
	for i, m := range slices.Backward(messages) {
		if m.isSend() || !m.hasOffset() {
			continue
		}
		reading, isKnown := readings[m.subscription()]
		if !isKnown {
			reading = groupReading{offsets: map[int64]bool{}, lowest: m.offset}
			groupsOf[l.logOf(m).topic] = xslices.AppendNew(groupsOf[l.logOf(m).topic], m.party.group)
		}
		reading.offsets[m.offset] = true
		reading.lowest = min(reading.lowest, m.offset)
		readings[m.subscription()] = reading
		firstPoll[m.party.group] = i
	}
	gaps := map[int32][]groupGap{}
	for i, m := range messages {
		groups := groupsOf[l.logOf(m).topic]
		gotIt := func(group string) bool { return readings[subscription{group, m.log}].offsets[m.offset] }
		if m.isDelivery() || !slices.ContainsFunc(groups, gotIt) {
			continue
		}
		for _, group := range groups {
			reading, hasRead := readings[subscription{group, m.log}]
			switch {
			case gotIt(group) || slices.ContainsFunc(gaps[m.log], func(gap groupGap) bool { return gap.group == group }):
			case !hasRead:
				gaps[m.log] = append(gaps[m.log], groupGap{group, m.offset})
			case m.offset > reading.lowest || i > firstPoll[group] || l.OffsetReset == mapping.ResetToEarliest:
				gaps[m.log] = append(gaps[m.log], groupGap{group, min(m.offset, reading.lowest)})
			case l.OffsetReset == "":
				l.Note("a group lacks messages from before its first poll, and the answer assumes that it began after them; if not, set --offset-reset earliest")
			}
		}
	}
	return gaps
}

// separateGroupsWithGaps gives each group with a gap its own copy of the log. The model would otherwise take it as
// enough that anybody got the message.
func (l *messageLog) separateGroupsWithGaps(messages []message) (separated []message) {
	first := xslices.Find(messages, message.isDelivery)
	if !slices.ContainsFunc(messages, func(m message) bool { return m.isDelivery() && m.party.group != first.party.group }) {
		return messages
	}
	gaps := l.findGaps(messages)
	if len(gaps) == 0 {
		return messages
	}
	copyFor := func(gap groupGap, m message) message {
		m.log, _ = l.logs.Number(partition{name: histories.LogOfGroup(l.logOf(m).name, gap.group)})
		return m
	}
	for _, m := range messages {
		isMoved := false
		for _, gap := range gaps[m.log] {
			isDelivery := m.isDelivery() && m.party.group == gap.group
			isSend := m.isSend() && (!m.hasOffset() || m.offset >= gap.from)
			if isDelivery || isSend {
				separated = append(separated, copyFor(gap, m))
			}
			isMoved = isMoved || isDelivery
		}
		if !isMoved {
			separated = append(separated, m)
		}
	}
	return separated
}
