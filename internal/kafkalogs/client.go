package kafkalogs

import (
	"bytes"
	"slices"
	"strings"

	"github.com/stalemate-io/stalemate/internal/algorithms/xslices"
)

// Users sometimes pass the log of a Kafka producer or consumer instead of a broker's. Such a log
// cannot show what the brokers believed. This file recognizes one, and extracts the topics and a
// broker's address, so that the user can be told what to collect instead.

// Client is what could be learned from the log of a producer or consumer.
type Client struct {
	// Topics are the first few topics named in errors about leadership. If there is no such error,
	// it has the first topic found in a line with the word "partition", or is empty.
	Topics []string
	// Bootstrap is the host:port of a broker, or empty.
	Bootstrap string

	fromErrors bool // Topics comes from errors, and is not just the fallback of one topic
}

// maxClientTopics is the maximum length of Client.Topics.
const maxClientTopics = 5

var (
	// clientLine matches the lines of the Java client, librdkafka and Sarama. brokerLine matches
	// lines that only a broker writes. Both are needed, because a broker may run clients too, for
	// example to report metrics.
	clientLine = lazyRegexp(`\[(Producer|Consumer) (instanceId=\S+ )?clientId=|(Producer|Consumer)Config values:|#(producer|consumer)-\d+\||\[[sS]arama\] `)
	brokerLine = lazyRegexp(`[ (]kafka\.(server|controller|log|cluster|zk|network|coordinator)\.|KafkaConfig values:`)

	// partitionMention matches "topic-partition orders-2", "orders [2]" and Sarama's "producer/leader/orders/2" and
	// "consumer/broker/1 abandoned subscription to orders/2".
	partitionMention = lazyRegexp(`[pP]artition(?:\(s\))?:? \[?([\w.-]+)-\d+\b|record\(s\) for ([\w.-]+)-\d+:|([\w.-]+) \[\d+\]|` +
		`(?:producer/leader/|consumer/| to | on |consuming )([\w.-]+)/\d+\b`)
	// clientError matches the errors that a client gets when it has the wrong leader, or none.
	clientError = lazyRegexp(`NOT_LEADER|LEADER_EPOCH|LEADER_NOT_AVAILABLE|NotLeader|[nN]ot (the )?leader|[lL]eader epoch (in the request )?is (older|newer)|Leader not available|leadership election|Expiring \d+ record`)
	// bootstrapServers captures the first address in the configuration that the Java client logs.
	bootstrapServers = lazyRegexp(`bootstrap\.servers = \[(?:\w+://)?([\w.-]+:\d+)`)
)

// OfClient reports whether a file is the log of a client, that is, of a Kafka producer or consumer.
// It goes by head, the beginning of the file.
func OfClient(head []byte) bool {
	contains := func(word string) bool { return bytes.Contains(head, []byte(word)) }
	// Rule out most files with substring searches, which are cheaper than the regular expressions.
	// These words omit their first letter, which may be in either case.
	if !slices.ContainsFunc([]string{"roducer", "onsumer", "arama"}, contains) {
		return false
	}
	// Jepsen's log has the lines of its Kafka clients, but may contain a history further on.
	if contains("jepsen.") {
		return false
	}
	// A logger such as "(kafka.server.KafkaServer)" is from Kafka's server code. The Java client's
	// loggers begin with "org.apache.kafka" instead.
	if contains("(kafka.") {
		return false
	}
	return clientLine().Match(head) && !brokerLine().Match(head)
}

// readLine updates c with the bootstrap server and the topic that a line of the log names.
func (c *Client) readLine(text string) {
	if c.Bootstrap == "" && strings.Contains(text, "bootstrap.servers") {
		if m := bootstrapServers().FindStringSubmatch(text); m != nil {
			c.Bootstrap = m[1]
		}
	}
	isError := mayBeError(text) && clientError().MatchString(text)
	mayGiveFallback := len(c.Topics) == 0 && strings.Contains(text, "artition") // "partition" or "Partition"
	if len(c.Topics) == maxClientTopics || (!isError && !mayGiveFallback) {
		return
	}
	m := partitionMention().FindStringSubmatch(strings.ReplaceAll(text, "consumer/broker/", "")) // Sarama's prefix would look like a topic "broker"
	if m == nil {
		return
	}
	if isError && !c.fromErrors { // the first error replaces the fallback
		c.fromErrors = true
		c.Topics = nil
	}
	topic := strings.Join(m[1:], "") // only one of the expression's groups has matched
	c.Topics = xslices.AppendNew(c.Topics, topic)
}

// mayBeError is a fast filter before the regular expression clientError. It returns true for every
// line that the expression matches.
func mayBeError(text string) bool {
	return strings.Contains(text, "LEADER") || strings.Contains(text, "eader") || strings.Contains(text, "Expiring")
}
