package kafkalogs

import "strings"

// This file parses two kinds of log message of KRaft controllers: that a controller has replayed
// (applied) a record about a partition, and that it no longer leads.
//
// messages.go has a pattern for each message, and calls the matching function here. For example:
//
//	pattern  partition change for * with topic ID *: *
//	message  partition change for orders-0 with topic ID X: leader: 1 -> 2
//	v        "orders-0", "X", "leader: 1 -> 2"
//
// So the parameter v has the texts that matched the stars, and s is the controller that logged the
// message. The function writes what the message says into the Fact f. It returns false if the
// message lacks something that the fact needs. A number that is missing or unreadable becomes
// Unknown.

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

// parseReplayedChangeRecord handles the message "replayed partition change * for topic *. (*)". v
// has the fields of the PartitionChangeRecord, the topic's name, and the resulting epochs. The
// result is false for older versions of Kafka, which do not log these epochs.
func parseReplayedChangeRecord(s speaker, v []string, f *Fact) bool {
	index, _ := field(v[0], "partitionId")
	f.Kind, f.Controller, f.Partition = Replayed, s.id, partition(v[1]+"-"+index)
	f.TopicID, _ = field(v[0], "topicId")
	f.State = State{
		Leader: numberField(v[0], "leader"), LeaderEpoch: numberField(v[2], "leaderEpoch"), ControllerEpoch: Unknown,
		PartitionEpoch: numberField(v[2], "partitionEpoch"), ISR: parseStateInChange(v[2], afterChange).ISR,
	}
	if f.State.Leader < NoLeader { // -2 means that the leader stays
		f.State.Leader = Unknown
	}
	return f.Partition != "" && f.State.LeaderEpoch != Unknown
}

// parseTransitionFromLeader handles the Raft message "completed transition to * from Leader(*",
// with which a controller resigns. v[1] has the fields of its old state, including the epoch in
// which it led.
func parseTransitionFromLeader(s speaker, v []string, f *Fact) bool {
	f.Kind = Resigned
	f.PreviousEpoch = numberField(v[1], "epoch")
	return s.id != Unknown && f.PreviousEpoch != Unknown
}

// parseEpochLed returns the epoch in which a node led until it logged this message, or Unknown.
func parseEpochLed(message string) int32 {
	if _, state, found := strings.Cut(message, " from Leader("); found {
		return numberField(state, "epoch")
	}
	// Otherwise look for one of three phrases. The first omits the "W" of "We", which may be in
	// either case. The last occurs in the message about a failed controller event, before the epoch
	// that the controller had claimed.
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
