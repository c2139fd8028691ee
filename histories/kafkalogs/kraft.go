package kafkalogs

import "strings"

// This file turns the log messages of KRaft controllers into facts: the partition records that a
// controller replays (applies to its state), and the end of its leadership. A Fact is one piece of
// information from one line.
//
// The rules in messages.go call the functions with the parameters (s, v, f). A rule has a pattern
// such as "completed transition to * from Leader(*". v has the texts that matched its stars, and s
// is the component that logged the message. Each function fills in f, and reports whether the
// message had everything that the fact needs. The helper field finds "key=value" or "key: value" in
// a text, and number returns Unknown for anything but a number.

// parseReplayedPartition handles a PartitionRecord. v[0] is like "orders-0 with topic ID X", and
// v[1] has the partition's whole state.
func parseReplayedPartition(s speaker, v []string, f *Fact) bool {
	name, id, _ := strings.Cut(v[0], " with topic ID ")
	f.Kind = Replayed
	f.Controller = s.id
	f.TopicID = id
	ok := fillPartitionState(v[1], name, f)
	// The first state of partition 0 marks the creation of a topic.
	f.New = f.State.PartitionEpoch == 0 && strings.HasSuffix(name, "-0")
	return ok
}

// parseReplayedChange handles a change of a partition. v has the partition, the topic id, and a
// text such as "leader: 1 -> 2, leaderEpoch: 4 -> 5", which omits the fields that stay the same. A
// change without a new leader epoch says nothing about leaders, and gives no fact.
func parseReplayedChange(s speaker, v []string, f *Fact) bool {
	f.Kind, f.Controller, f.Partition, f.TopicID = Replayed, s.id, partition(v[0]), v[1]
	f.State = parseStateInChange(v[2], afterChange)
	return f.Partition != "" && f.State.LeaderEpoch != Unknown
}

// changeSide selects the old or the new value in a text such as "leader: 1 -> 2".
type changeSide int

const (
	beforeChange changeSide = iota
	afterChange
)

// parseStateInChange returns one side of a text such as "leader: 1 -> 2, leaderEpoch: 4 -> 5".
// Fields that are omitted or have no arrow are Unknown.
func parseStateInChange(change string, side changeSide) State {
	valueOf := func(key string) string {
		value, _ := field(change, key)
		oldValue, newValue, hasArrow := strings.Cut(value, " -> ")
		switch {
		case !hasArrow:
			return ""
		case side == beforeChange:
			return oldValue
		}
		return newValue
	}
	st := unknownState()
	st.Leader = number(valueOf("leader"))
	st.LeaderEpoch = number(valueOf("leaderEpoch"))
	st.PartitionEpoch = number(valueOf("partitionEpoch"))
	if isr := valueOf("isr"); isr != "" {
		st.ISR = replicas(isr)
	}
	return st
}

// parseReplayedChangeRecord handles a PartitionChangeRecord. v has the record's fields, the topic's
// name, and the resulting epochs. Older versions of Kafka do not log these epochs, and so give no
// fact.
func parseReplayedChangeRecord(s speaker, v []string, f *Fact) bool {
	index, _ := field(v[0], "partitionId")
	leader, _ := field(v[0], "leader")
	epoch, _ := field(v[2], "leaderEpoch")
	partitionEpoch, _ := field(v[2], "partitionEpoch")
	f.Kind, f.Controller, f.Partition = Replayed, s.id, partition(v[1]+"-"+index)
	f.TopicID, _ = field(v[0], "topicId")
	f.State = State{
		Leader: number(leader), LeaderEpoch: number(epoch), ControllerEpoch: Unknown, PartitionEpoch: number(partitionEpoch),
		ISR: parseStateInChange(v[2], afterChange).ISR,
	}
	if f.State.Leader < NoLeader { // -2 means that the leader stays
		f.State.Leader = Unknown
	}
	return f.Partition != "" && f.State.LeaderEpoch != Unknown
}

// parseTransitionFromLeader handles a Raft transition from the state Leader to any other. v[1] has
// the fields of the state Leader.
func parseTransitionFromLeader(s speaker, v []string, f *Fact) bool {
	f.Kind = Resigned
	epoch, _ := field(v[1], "epoch")
	f.PreviousEpoch = number(epoch)
	return s.id != Unknown && f.PreviousEpoch != Unknown
}

// parseEpochLed returns the epoch in which a node led until it logged this message, or Unknown.
func parseEpochLed(message string) int32 {
	if _, state, found := strings.Cut(message, " from Leader("); found {
		epoch, _ := field(state, "epoch")
		return number(epoch)
	}
	// " at epoch " occurs in the message about a failed controller event. It names the epoch that
	// the controller had claimed. The first phrase omits the "W" of "We", which may be in either
	// case.
	for _, words := range []string{"e were the leader at epoch ", "at oldEpoch ", " at epoch "} {
		if _, rest, found := strings.Cut(message, words); found {
			return number(leadingDigits(rest))
		}
	}
	return Unknown
}

// parseResignation handles a message in which a controller gives up its leadership. v[0] may name
// the epoch in which it led.
func parseResignation(s speaker, v []string, f *Fact) bool {
	f.PreviousEpoch = parseEpochLed(v[0])
	f.Kind = Resigned
	return s.id != Unknown
}

// fillFollowing makes f say that a node is not the leader of the quorum in the given epoch.
func fillFollowing(epoch string, f *Fact) bool {
	f.Kind, f.ControllerEpoch = Following, number(epoch)
	return f.ControllerEpoch != Unknown
}
