package logs

import (
	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// The consumers of one group share the messages of a log, so the group is to get each message once.
//
//	c1 of group g polls a
//	c2 of group g polls a, a duplicate
//	c3 of group h polls a, which is right
//
// That is also so after a rebalance, in which c2 continues from an offset that c1 had passed and not yet committed.

// groupDeliveries has the first delivery of each message to each consumer group.
type groupDeliveries map[messageForGroup]groupDelivery

type messageForGroup struct {
	group  histories.Value
	number int32
}

type groupDelivery struct {
	Message
	// from is the position of the client that polled the message. isRepeated is set once a duplicate was counted.
	from       *position
	isRepeated bool
}

// judgeDelivery checks whether the group of a poll has had its message. from is the position of the poll's client, and
// isFollowed is set if judgePolls has compared the poll with that position.
//
// A poll counts only if its operation took effect, since the messages of an aborted transaction are rightly polled again.
func (h *history) judgeDelivery(deliveries groupDeliveries, at Message, from *position, isFollowed bool) {
	key := messageForGroup{h.ConsumerGroupOf(&h.Operations[at.Op]), h.at(at.Step).number}
	if key.group.IsNil() || !h.committed[at.Op] {
		return
	}
	first, wasDelivered := deliveries[key]
	if !wasDelivered {
		deliveries[key] = groupDelivery{Message: at, from: from}
		return
	}
	// A client that goes back, and a message at two offsets, are reported as such.
	m := &h.messages[key.number]
	hasOtherName := (isFollowed && first.from == from) || m.first != m.last
	if !hasOtherName && !first.isRepeated {
		first.isRepeated = true
		deliveries[key] = first
		h.add(verdicts.KindDuplicate, first.Message, at)
	}
}
