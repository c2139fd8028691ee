package kafkalogs

import (
	"strings"

	"github.com/stalemate-io/stalemate/internal/logfact"
)

// People grep for a partition, and so lose the lines with which a broker starts and stops. Those with which it loads
// and gives up that partition remain.

func fillPartitionLoaded(name string, f *Fact) bool {
	f.Kind = logfact.Started
	f.Partition = partition(name)
	return f.Partition != "" && f.Partition != metadataPartition
}

func parsePartitionRemoved(_ speaker, v []string, f *Fact) bool {
	f.Kind = logfact.Stopped
	f.Partition = partition(v[0])
	return f.Partition != ""
}

// brokerEventParser returns the rule for a message of a whole broker. Its threads use the same words.
func brokerEventParser(k Kind) func(speaker, []string, *Fact) bool {
	return func(s speaker, _ []string, f *Fact) bool {
		f.Kind = k
		return s.role == "KafkaServer" || s.role == "BrokerServer" || strings.HasPrefix(s.name, "Kafka Server ")
	}
}

func parseReplicasStopped(s speaker, _ []string, f *Fact) bool {
	f.Kind = logfact.ReplicasStopped
	return s.role == "Broker" || s.role == "ReplicaManager"
}

// parseRoleGivenUp reads a message whose second part names a partition. The broker has heard of a change, but takes no new role.
func parseRoleGivenUp(s speaker, v []string, f *Fact) bool {
	f.Partition = partition(v[1])
	return parseReplicasStopped(s, v, f) && f.Partition != ""
}

// parsePreviousEpoch returns the one that the message of a role names, or Unknown.
func parsePreviousEpoch(message string) int32 {
	_, after, named := strings.Cut(message, "poch was")
	if !named {
		return Unknown
	}
	epoch, _, _ := strings.Cut(strings.TrimLeft(after, ": "), " ")
	return number(epoch)
}

// parseRemovingReplicas returns the brokers from which a reassignment is taking the partition of a leader's message.
func parseRemovingReplicas(message string) []int32 {
	if v, ok := match(message, "*removing*[*]*"); ok {
		return numbers(v[2])
	}
	return nil
}
