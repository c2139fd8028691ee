package kafkalogs

import "strings"

// This file parses log messages about the leadership of partitions: what controllers decided and
// sent, and what brokers received, became or refused. Each function writes what one message says
// into the Fact f. It returns false if the message lacks something that the fact needs.
//
// messages.go has a pattern for each message, such as "* starts at leader epoch * from offset *",
// and calls these functions in two ways:
//
//   - Most parse… functions handle a pattern directly. v has the texts that matched the stars, and
//     s is the component that logged the message, such as "[Broker id=2]".
//   - A fill… function serves several patterns that mean the same, since the wording differs
//     between versions of Kafka. Its caller picks the arguments from the message.
//
// An unreadable number becomes Unknown, and an unreadable name of a partition becomes "".

// changeMessage is the pattern of KRaft's message that has a partition's state both before and
// after a change.
const changeMessage = "partition change for * with topic ID *: *"

// fillStale makes f say that broker acted as the leader of the partition name, although its state
// of the partition was outdated. That shows when the broker tries to change the in-sync replicas
// (ISR), and is refused. why is the reason for the refusal.
func fillStale(broker int32, name, why string, f *Fact) bool {
	f.Kind, f.Partition, f.To, f.Why = Stale, partition(name), []int32{broker}, why
	return f.Partition != "" && broker != Unknown
}

// parseOldLeaderEpoch handles a leader's message that it could not change the ISR because of its
// leader epoch.
func parseOldLeaderEpoch(s speaker, _ []string, f *Fact) bool {
	return fillStale(s.id, s.partition, "its leader epoch was old", f)
}

// parseOldVersion is like parseOldLeaderEpoch for an outdated zkVersion or partition epoch.
func parseOldVersion(s speaker, _ []string, f *Fact) bool {
	return fillStale(s.id, s.partition, "its version of the partition's state was old", f)
}

// fillJoined makes f say that a broker belongs to the cluster whose id is the first word of
// cluster.
func fillJoined(cluster string, f *Fact) bool {
	f.Kind = Joined
	f.Cluster, _, _ = strings.Cut(cluster, " ")
	return f.Cluster != ""
}

// wrongCluster matches the error of a broker that finds another cluster id in ZooKeeper than on its
// disk. It captures the id on the disk.
var wrongCluster = lazyRegexp(`(?:match stored clusterId (?:Some\()?|Invalid cluster\.id in: .*, but read )([\w-]+)`)

// parseWrongClusterError handles that error. The broker has just logged ZooKeeper's cluster id, but
// refuses to join that cluster. So f says that it still belongs to the cluster on its disk.
func parseWrongClusterError(text string, f *Fact) bool {
	if !strings.Contains(text, "stored clusterId") && !strings.Contains(text, "Invalid cluster.id") {
		return false
	}
	m := wrongCluster().FindStringSubmatch(text)
	if m == nil {
		return false
	}
	f.Detail = storedClusterMismatch(text, m[1])
	return fillJoined(m[1], f)
}

// fillDecided makes f say that the controller s decided on the state of the partition name.
// stateText is that state as Kafka prints it.
func fillDecided(s speaker, name, stateText string, f *Fact) bool {
	f.Kind, f.Controller, f.ControllerEpoch = Decided, s.id, s.epoch
	return fillPartitionState(stateText, name, f)
}

// fillSent makes f say that the controller s sent a partition's state to the brokers listed in to.
// k is SentRole for a LeaderAndIsr request, or SentCache for an UpdateMetadata request.
func fillSent(k Kind, s speaker, stateText, to, name string, f *Fact) bool {
	f.Kind, f.Controller, f.ControllerEpoch, f.To = k, s.id, s.epoch, numbers(to)
	return fillPartitionState(stateText, name, f)
}

// fillRole makes f say that a broker became a partition's leader or follower in a leader epoch.
// fromOffsetText is the rest of the message after "from offset ".
func fillRole(leader int32, name, epoch, fromOffsetText string, f *Fact) bool {
	f.LogOffset = parseOffset(fromOffsetText)
	f.HighWatermark = parseHighWatermark(fromOffsetText)
	f.PreviousEpoch = parsePreviousEpoch(fromOffsetText)
	name, _, _ = strings.Cut(name, " with topic id ")
	f.Kind, f.Partition, f.State = Role, partition(name), unknownState()
	f.State.Leader, f.State.LeaderEpoch = leader, number(epoch)
	return f.Partition != "" && f.State.LeaderEpoch != Unknown
}

// parseLegacyLeaderRole handles the message that Kafka 0.11 to 2.5 write to server.log when a
// broker becomes a leader. v[1] is the leader epoch, and v[2] the text after "from offset ".
func parseLegacyLeaderRole(s speaker, v []string, f *Fact) bool {
	f.LeadersOnly = true // these versions log no such message for a follower
	return s.role == "Partition" && fillRole(s.id, s.partition, v[1], v[2], f)
}

// stateInRequest matches a partition and its state in a request of Kafka 0.8.0.
var stateInRequest = lazyRegexp(`\(([\w.-]+),(\d+)\) -> \(LeaderAndIsrInfo:(\([^)]*\))`)

// parseWholeRequest returns a Received fact for each partition in a LeaderAndIsr request, which a
// broker of Kafka 0.8.0 logs in a single line. Each fact starts as a copy of blank. It returns nil
// for other messages.
func parseWholeRequest(s speaker, message string, blank *Fact) (all []Fact) {
	if !strings.HasPrefix(message, "handling LeaderAndIsr request Name:") {
		return nil
	}
	for _, m := range stateInRequest().FindAllStringSubmatch(message, -1) {
		f := *blank
		f.Kind = Received
		f.Node = s.id
		if fillPartitionState(m[3], m[1]+"-"+m[2], &f) {
			all = append(all, f)
		}
	}
	return all
}

// fillFenced makes f say that a broker rejected a whole request from a controller. controller,
// epoch and correlation may be empty, since some messages lack them.
func fillFenced(controller, epoch, correlation, why string, f *Fact) bool {
	f.Kind, f.Controller, f.ControllerEpoch, f.Correlation, f.Why = Fenced, number(controller), number(epoch), number(correlation), why
	return f.Controller != Unknown || controller == ""
}

// parseRefusal handles a message in which a broker rejects one partition's state because of its
// leader epoch. v has the controller, the correlation id, the controller epoch, the partition, the
// rejected leader epoch followed by words such as "is older than the", and the current leader
// epoch.
func parseRefusal(_ speaker, v []string, f *Fact) bool {
	f.Kind, f.Controller, f.Correlation, f.ControllerEpoch, f.Partition = Refused, number(v[0]), number(v[1]), number(v[2]), partition(v[3])
	epoch, comparison, _ := strings.Cut(v[4], " ")
	f.State = unknownState()
	f.State.LeaderEpoch = number(epoch)
	f.Why = "leader epoch " + epoch + " " + comparison + " current " + strings.TrimRight(v[5], ".")
	return f.Partition != ""
}

// fillPartitionState sets f.Partition and f.State. If name is not a partition, it looks for the
// partition's name in stateText.
func fillPartitionState(stateText, name string, f *Fact) bool {
	st, ok := state(stateText)
	if f.Partition = partition(name); f.Partition == "" {
		f.Partition = named(stateText)
	}
	f.State = st
	return ok && f.Partition != "" && st.LeaderEpoch != Unknown
}

// factBeforeChange extracts a second fact from a changeMessage. For example, "leader: 1 -> 2" says
// that 2 leads now, which is the fact f, and also that 1 led before. The result is a copy of f with
// that earlier state. It is false for other messages, and if the message names no previous leader.
func factBeforeChange(message string, f Fact) (Fact, bool) {
	if f.Kind != Replayed {
		return f, false
	}
	// The star replaces the pattern's first letter, whose case varies, and any words before it.
	v, ok := match(message, "*"+changeMessage[1:])
	if !ok {
		return f, false
	}
	f.State = parseStateInChange(v[3], beforeChange)
	return f, f.State.Leader != Unknown
}
