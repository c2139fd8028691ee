package kafkalogs

import (
	"strings"

	"github.com/stalemate-io/stalemate/internal/logfact"
)

// People grep for a partition, and so lose the lines with which a broker starts and stops. Those with which it loads
// and gives up that partition remain.

func partitionLoaded(name string, f *Fact) bool {
	f.Kind = logfact.Started
	f.Partition = partition(name)
	return f.Partition != "" && f.Partition != metadataPartition
}

func partitionRemoved(_ speaker, v []string, f *Fact) bool {
	f.Kind = logfact.Stopped
	f.Partition = partition(v[0])
	return f.Partition != ""
}

// ofServer returns the rule for a message of a whole broker. Its threads use the same words.
func ofServer(k Kind) func(speaker, []string, *Fact) bool {
	return func(s speaker, _ []string, f *Fact) bool {
		f.Kind = k
		return s.role == "KafkaServer" || s.role == "BrokerServer" || strings.HasPrefix(s.name, "Kafka Server ")
	}
}

func replicasStopped(s speaker, _ []string, f *Fact) bool {
	f.Kind = logfact.ReplicasStopped
	return s.role == "Broker" || s.role == "ReplicaManager"
}

// roleGivenUp reads a message whose second part names a partition. The broker has heard of a change, but takes no new role.
func roleGivenUp(s speaker, v []string, f *Fact) bool {
	f.Partition = partition(v[1])
	return replicasStopped(s, v, f) && f.Partition != ""
}

// previousEpoch returns the one that the message of a role names, or Unknown.
func previousEpoch(message string) int32 {
	_, after, named := strings.Cut(message, "poch was")
	if !named {
		return Unknown
	}
	epoch, _, _ := strings.Cut(strings.TrimLeft(after, ": "), " ")
	return number(epoch)
}

// removingReplicas returns the brokers from which a reassignment is taking the partition of a leader's message.
func removingReplicas(message string) []int32 {
	if v, ok := match(message, "*removing*[*]*"); ok {
		return numbers(v[2])
	}
	return nil
}
