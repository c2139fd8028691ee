package kafkalogs

import (
	"strings"

	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// This file turns log messages into facts about when a broker, or one of its replicas, starts and
// stops. A Fact is one piece of information from one line. Users often grep a log for one
// partition, which removes the lines about the whole broker. So the lines in which the broker loads
// and gives up that partition count too.
//
// The rules in messages.go call these functions. A rule has a pattern such as "handling stop
// replica * for partition *". v has the texts that matched its stars, and s is the component that
// logged the message. A function that fills in f reports whether the message gives a fact.

// fillPartitionLoaded makes f say that the broker loaded its replica of the named partition.
// KRaft's own metadata log does not count.
func fillPartitionLoaded(name string, f *Fact) bool {
	f.Kind = logfact.Started
	f.Partition = partition(name)
	return f.Partition != "" && f.Partition != metadataPartition
}

// parsePartitionRemoved handles the message that the log of the partition v[0] was renamed for
// deletion.
func parsePartitionRemoved(_ speaker, v []string, f *Fact) bool {
	f.Kind = logfact.Stopped
	f.Partition = partition(v[0])
	return f.Partition != ""
}

// brokerEventParser returns a rule's function for a message such as "shutting down", which gives a
// fact of the kind k. It accepts the message only from the broker itself, because the broker's
// threads log the same words.
func brokerEventParser(k Kind) func(speaker, []string, *Fact) bool {
	return func(s speaker, _ []string, f *Fact) bool {
		f.Kind = k
		return s.role == "KafkaServer" || s.role == "BrokerServer" || strings.HasPrefix(s.name, "Kafka Server ")
	}
}

// parseReplicasStopped handles a message in which a broker stops replicas without naming them.
func parseReplicasStopped(s speaker, _ []string, f *Fact) bool {
	f.Kind = logfact.ReplicasStopped
	return s.role == "Broker" || s.role == "ReplicaManager"
}

// parseRoleGivenUp handles a message which shows that the broker has heard of a change to the
// partition v[1], but takes no new role for it.
func parseRoleGivenUp(s speaker, v []string, f *Fact) bool {
	f.Partition = partition(v[1])
	return parseReplicasStopped(s, v, f) && f.Partition != ""
}

// parsePreviousEpoch returns the previous leader epoch that a message about a new role names, or
// Unknown.
func parsePreviousEpoch(message string) int32 {
	_, after, _ := strings.Cut(message, "poch was") // "epoch was" or "Epoch was"
	epoch, _, _ := strings.Cut(strings.TrimLeft(after, ": "), " ")
	return number(epoch)
}

// parseRemovingReplicas returns the brokers that a reassignment is removing from a partition, as
// listed in a message of the partition's leader.
func parseRemovingReplicas(message string) []int32 {
	if v, ok := match(message, "*removing*[*]*"); ok {
		return numbers(v[2]) // the text between the brackets
	}
	return nil
}
