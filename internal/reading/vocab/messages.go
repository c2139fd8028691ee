package vocab

import "strings"

// The words with which a mapping says what a log of messages leaves open. No file has them.
const (
	// EarlierRun has the function none if the messages before the first produced offset come from an earlier run.
	EarlierRun = "earlier-run"
	// NoOffset has the outcome of the sends that have neither an offset nor an outcome.
	NoOffset = "no-offset"
	// Undelivered means fail if the queue was empty when the log ended.
	Undelivered = "undelivered"
)

// IsVerifiableSend reports whether a word is one with which kafka-verifiable-producer logs a message. Each of its runs
// counts from 0, and never sends a value twice.
func IsVerifiableSend(word string) bool { return strings.HasPrefix(word, "producer_send_") }

// IsPartitionName reports whether a field names a partition, and not its topic.
func IsPartitionName(name string) bool {
	return IsCalled(name, "partition", "partitionid", "part", "shard")
}
