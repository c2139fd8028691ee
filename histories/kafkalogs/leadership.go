package kafkalogs

import "strings"

// The functions in this file build the facts of the rules about decisions, requests and roles.

// changeMessage has the state of a partition before and after a change.
const changeMessage = "partition change for * with topic ID *: *"

func fillStale(broker int32, name, why string, f *Fact) bool {
	f.Kind, f.Partition, f.To, f.Why = Stale, partition(name), []int32{broker}, why
	return f.Partition != "" && broker != Unknown
}

func parseOldLeaderEpoch(s speaker, _ []string, f *Fact) bool {
	return fillStale(s.id, s.partition, "its leader epoch was old", f)
}

func parseOldVersion(s speaker, _ []string, f *Fact) bool {
	return fillStale(s.id, s.partition, "its version of the partition's state was old", f)
}

func fillJoined(cluster string, f *Fact) bool {
	f.Kind = Joined
	f.Cluster, _, _ = strings.Cut(cluster, " ")
	return f.Cluster != ""
}

// wrongCluster is the error of a broker that found another cluster in ZooKeeper than on its disk.
var wrongCluster = lazyRegexp(`(?:match stored clusterId (?:Some\()?|Invalid cluster\.id in: .*, but read )([\w-]+)`)

// parseWrongClusterError reads the cluster in which such a broker stays, although it has just logged the other's id.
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

func fillDecided(s speaker, name, stateText string, f *Fact) bool {
	f.Kind, f.Controller, f.ControllerEpoch = Decided, s.id, s.epoch
	return fillPartitionState(stateText, name, f)
}

func fillSent(k Kind, s speaker, stateText, to, name string, f *Fact) bool {
	f.Kind, f.Controller, f.ControllerEpoch, f.To = k, s.id, s.epoch, numbers(to)
	return fillPartitionState(stateText, name, f)
}

func fillRole(leader int32, name, epoch, fromOffsetText string, f *Fact) bool {
	f.LogOffset = parseOffset(fromOffsetText)
	f.HighWatermark = parseHighWatermark(fromOffsetText)
	f.PreviousEpoch = parsePreviousEpoch(fromOffsetText)
	name, _, _ = strings.Cut(name, " with topic id ")
	f.Kind, f.Partition, f.State = Role, partition(name), unknownState()
	f.State.Leader, f.State.LeaderEpoch = leader, number(epoch)
	return f.Partition != "" && f.State.LeaderEpoch != Unknown
}

// parseLegacyLeaderRole reads a role as Kafka 0.11 to 2.5 write it to server.log.
func parseLegacyLeaderRole(s speaker, v []string, f *Fact) bool {
	f.LeadersOnly = true
	return s.role == "Partition" && fillRole(s.id, s.partition, v[1], v[2], f)
}

// stateInRequest matches a partition and its state in a request of Kafka 0.8.0.
var stateInRequest = lazyRegexp(`\(([\w.-]+),(\d+)\) -> \(LeaderAndIsrInfo:(\([^)]*\))`)

// parseWholeRequest returns the states that a broker of Kafka 0.8.0 received, which it logs in one line. Each begins as a copy of blank.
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

func fillFenced(controller, epoch, correlation, why string, f *Fact) bool {
	f.Kind, f.Controller, f.ControllerEpoch, f.Correlation, f.Why = Fenced, number(controller), number(epoch), number(correlation), why
	return f.Controller != Unknown || controller == ""
}

// parseRefusal builds a fact from controller, correlation, controller epoch, partition, the
// refused leader epoch with how it compares, and the current one.
func parseRefusal(_ speaker, v []string, f *Fact) bool {
	f.Kind, f.Controller, f.Correlation, f.ControllerEpoch, f.Partition = Refused, number(v[0]), number(v[1]), number(v[2]), partition(v[3])
	epoch, how, _ := strings.Cut(v[4], " ")
	f.State = unknownState()
	f.State.LeaderEpoch = number(epoch)
	f.Why = "leader epoch " + epoch + " " + how + " current " + strings.TrimRight(v[5], ".")
	return f.Partition != ""
}

// fillPartitionState reads a partition and its state.
func fillPartitionState(stateText, name string, f *Fact) bool {
	st, ok := state(stateText)
	if f.Partition = partition(name); f.Partition == "" {
		f.Partition = named(stateText)
	}
	f.State = st
	return ok && f.Partition != "" && st.LeaderEpoch != Unknown
}

// factBeforeChange returns the earlier state that the message of a fact has too, if it does.
func factBeforeChange(message string, f Fact) (Fact, bool) {
	if f.Kind != Replayed {
		return f, false
	}
	v, ok := match(message, "*"+changeMessage[1:])
	if !ok {
		return f, false
	}
	f.State = parseStateInChange(v[3], false)
	return f, f.State.Leader != Unknown
}
