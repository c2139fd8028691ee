package kafkalogs

import "strings"

// parseReplayedPartition reads a PartitionRecord: "orders-0 with topic ID X" and the whole state.
func parseReplayedPartition(s speaker, v []string, f *Fact) bool {
	name, id, _ := strings.Cut(v[0], " with topic ID ")
	f.Kind = Replayed
	f.Controller = s.id
	f.TopicID = id
	ok := fillPartitionState(v[1], name, f)
	f.New = f.State.PartitionEpoch == 0 && strings.HasSuffix(name, "-0")
	return ok
}

// parseReplayedChange reads a change such as "leader: 1 -> 2, leaderEpoch: 4 -> 5", which omits
// what stays the same. Without a new leader epoch it tells nothing of leaders.
func parseReplayedChange(s speaker, v []string, f *Fact) bool {
	f.Kind, f.Controller, f.Partition, f.TopicID = Replayed, s.id, partition(v[0]), v[1]
	f.State = parseStateInChange(v[2], true)
	return f.Partition != "" && f.State.LeaderEpoch != Unknown
}

// parseStateInChange returns the state before or after a change.
func parseStateInChange(change string, after bool) State {
	side := func(key string) string {
		value, _ := field(change, key)
		from, to, arrow := strings.Cut(value, " -> ")
		if after || !arrow {
			return to
		}
		return from
	}
	st := State{number(side("leader")), number(side("leaderEpoch")), Unknown, number(side("partitionEpoch")), nil}
	if isr := side("isr"); isr != "" {
		st.ISR = replicas(isr)
	}
	return st
}

// parseReplayedChangeRecord reads a PartitionChangeRecord with its topic, and the epochs that result
// from it. Older versions do not add these.
func parseReplayedChangeRecord(s speaker, v []string, f *Fact) bool {
	index, _ := field(v[0], "partitionId")
	leader, _ := field(v[0], "leader")
	epoch, _ := field(v[2], "leaderEpoch")
	version, _ := field(v[2], "partitionEpoch")
	f.Kind, f.Controller, f.Partition = Replayed, s.id, partition(v[1]+"-"+index)
	f.TopicID, _ = field(v[0], "topicId")
	f.State = State{number(leader), number(epoch), Unknown, number(version), parseStateInChange(v[2], true).ISR}
	if f.State.Leader < NoLeader { // -2 means that the leader stays
		f.State.Leader = Unknown
	}
	return f.Partition != "" && f.State.LeaderEpoch != Unknown
}

// parseTransitionFromLeader reads a transition of Raft from the state Leader to any other.
func parseTransitionFromLeader(s speaker, v []string, f *Fact) bool {
	f.Kind = Resigned
	epoch, _ := field(v[1], "epoch")
	f.PreviousEpoch = number(epoch)
	return s.id != Unknown && f.PreviousEpoch != Unknown
}

// parseEpochLed returns the epoch in which a node has led until a message, or Unknown.
func parseEpochLed(message string) int32 {
	if _, state, found := strings.Cut(message, " from Leader("); found {
		epoch, _ := field(state, "epoch")
		return number(epoch)
	}
	// The last wording belongs to an event that failed. Its epoch is the one that the controller had claimed.
	for _, words := range []string{"e were the leader at epoch ", "at oldEpoch ", " at epoch "} {
		if _, rest, found := strings.Cut(message, words); found {
			return number(leadingDigits(rest))
		}
	}
	return Unknown
}

func parseResignation(s speaker, v []string, f *Fact) bool {
	f.PreviousEpoch = parseEpochLed(v[0])
	f.Kind = Resigned
	return s.id != Unknown
}

// fillFollowing builds the fact that a node is not the leader of the quorum in an epoch.
func fillFollowing(epoch string, f *Fact) bool {
	f.Kind, f.ControllerEpoch = Following, number(epoch)
	return f.ControllerEpoch != Unknown
}
