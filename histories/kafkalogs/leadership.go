package kafkalogs

import "strings"

// The functions in this file build the facts of the rules about decisions, requests and roles.

// changeMessage has the state of a partition before and after a change.
const changeMessage = "partition change for * with topic ID *: *"

func stale(broker int32, name, why string, f *Fact) bool {
	f.Kind, f.Partition, f.To, f.Why = Stale, partition(name), []int32{broker}, why
	return f.Partition != "" && broker != Unknown
}

func oldLeaderEpoch(s speaker, _ []string, f *Fact) bool {
	return stale(s.id, s.partition, "its leader epoch was old", f)
}

func oldVersion(s speaker, _ []string, f *Fact) bool {
	return stale(s.id, s.partition, "its version of the partition's state was old", f)
}

func joined(cluster string, f *Fact) bool {
	f.Kind = Joined
	f.Cluster, _, _ = strings.Cut(cluster, " ")
	return f.Cluster != ""
}

// wrongCluster is the error of a broker that found another cluster in ZooKeeper than on its disk.
var wrongCluster = pattern(`(?:match stored clusterId (?:Some\()?|Invalid cluster\.id in: .*, but read )([\w-]+)`)

// stayed reads the cluster in which such a broker stays, although it has just logged the other's id.
func stayed(text string, f *Fact) bool {
	if !strings.Contains(text, "stored clusterId") && !strings.Contains(text, "Invalid cluster.id") {
		return false
	}
	m := wrongCluster().FindStringSubmatch(text)
	if m == nil {
		return false
	}
	f.Detail = storedClusterMismatch(text, m[1])
	return joined(m[1], f)
}

func decided(s speaker, name, rendering string, f *Fact) bool {
	f.Kind, f.Controller, f.ControllerEpoch = Decided, s.id, s.epoch
	return about(rendering, name, f)
}

func sent(k Kind, s speaker, rendering, to, name string, f *Fact) bool {
	f.Kind, f.Controller, f.ControllerEpoch, f.To = k, s.id, s.epoch, numbers(to)
	return about(rendering, name, f)
}

func became(leader int32, name, epoch, from string, f *Fact) bool {
	f.LogOffset = offset(from)
	f.HighWatermark = highWatermark(from)
	f.PreviousEpoch = previousEpoch(from)
	name, _, _ = strings.Cut(name, " with topic id ")
	f.Kind, f.Partition, f.State = Role, partition(name), unknownState()
	f.State.Leader, f.State.LeaderEpoch = leader, number(epoch)
	return f.Partition != "" && f.State.LeaderEpoch != Unknown
}

// partitionLeads reads a role as Kafka 0.11 to 2.5 write it to server.log.
func partitionLeads(s speaker, v []string, f *Fact) bool {
	f.LeadersOnly = true
	return s.role == "Partition" && became(s.id, s.partition, v[1], v[2], f)
}

// stateInRequest matches a partition and its state in a request of Kafka 0.8.0.
var stateInRequest = pattern(`\(([\w.-]+),(\d+)\) -> \(LeaderAndIsrInfo:(\([^)]*\))`)

// wholeRequest returns the states that a broker of Kafka 0.8.0 received, which it logs in one line. Each begins as a copy of blank.
func wholeRequest(s speaker, message string, blank *Fact) (all []Fact) {
	if !strings.HasPrefix(message, "handling LeaderAndIsr request Name:") {
		return nil
	}
	for _, m := range stateInRequest().FindAllStringSubmatch(message, -1) {
		f := *blank
		f.Kind = Received
		f.Node = s.id
		if about(m[3], m[1]+"-"+m[2], &f) {
			all = append(all, f)
		}
	}
	return all
}

func fenced(controller, epoch, correlation, why string, f *Fact) bool {
	f.Kind, f.Controller, f.ControllerEpoch, f.Correlation, f.Why = Fenced, number(controller), number(epoch), number(correlation), why
	return f.Controller != Unknown || controller == ""
}

// refused builds a fact from controller, correlation, controller epoch, partition, the
// refused leader epoch with how it compares, and the current one.
func refused(_ speaker, v []string, f *Fact) bool {
	f.Kind, f.Controller, f.Correlation, f.ControllerEpoch, f.Partition = Refused, number(v[0]), number(v[1]), number(v[2]), partition(v[3])
	epoch, how, _ := strings.Cut(v[4], " ")
	f.State = unknownState()
	f.State.LeaderEpoch = number(epoch)
	f.Why = "leader epoch " + epoch + " " + how + " current " + strings.TrimRight(v[5], ".")
	return f.Partition != ""
}

// about reads a partition and its state.
func about(rendering, name string, f *Fact) bool {
	st, ok := state(rendering)
	if f.Partition = partition(name); f.Partition == "" {
		f.Partition = named(rendering)
	}
	f.State = st
	return ok && f.Partition != "" && st.LeaderEpoch != Unknown
}

// before returns the earlier state that the message of a fact has too, if it does.
func before(message string, f Fact) (Fact, bool) {
	if f.Kind != Replayed {
		return f, false
	}
	v, ok := match(message, "*"+changeMessage[1:])
	if !ok {
		return f, false
	}
	f.State = changed(v[3], false)
	return f, f.State.Leader != Unknown
}
