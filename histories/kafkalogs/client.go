package kafkalogs

import (
	"bytes"
	"slices"
	"strings"
)

// Users sometimes pass the log of a Kafka producer or consumer instead of a broker's. Such a log
// cannot show what the brokers believed. This file recognizes one, and extracts the topics and a
// broker's address, so that the user can be told what to collect instead.

// Client is what could be learned from the log of a producer or consumer.
type Client struct {
	// Topics are the first few topics named in errors about leadership. If there is no such error,
	// it has the first topic that any line names.
	Topics []string
	// Bootstrap is the host:port of a broker, or empty.
	Bootstrap string

	fromErrors bool // Topics comes from errors, and not from the fallback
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
	clientError      = lazyRegexp(`NOT_LEADER|LEADER_EPOCH|LEADER_NOT_AVAILABLE|NotLeader|[nN]ot (the )?leader|[lL]eader epoch (in the request )?is (older|newer)|Leader not available|leadership election|Expiring \d+ record`)
	bootstrapServers = lazyRegexp(`bootstrap\.servers = \[(?:\w+://)?([\w.-]+:\d+)`)
)

// OfClient reports whether head, the beginning of a file, looks like the log of a Kafka producer or
// consumer.
func OfClient(head []byte) bool {
	// The cheap searches come first. They omit the first letter, which may be in either case.
	mentionsClient := slices.ContainsFunc([]string{"roducer", "onsumer", "arama"}, func(word string) bool { return bytes.Contains(head, []byte(word)) })
	isJepsenLog := bytes.Contains(head, []byte("jepsen.")) // such a log may contain a history further on
	return mentionsClient && !isJepsenLog && !bytes.Contains(head, []byte("(kafka.")) && clientLine().Match(head) && !brokerLine().Match(head)
}

// readLine updates c with the bootstrap server and the topic that a line of the log names.
func (c *Client) readLine(text string) {
	if c.Bootstrap == "" && strings.Contains(text, "bootstrap.servers") {
		if m := bootstrapServers().FindStringSubmatch(text); m != nil {
			c.Bootstrap = m[1]
		}
	}
	isError := mayBeError(text) && clientError().MatchString(text)
	wantsAnyTopic := len(c.Topics) == 0 && strings.Contains(text, "artition")
	if len(c.Topics) == maxClientTopics || (!isError && !wantsAnyTopic) {
		return
	}
	m := partitionMention().FindStringSubmatch(strings.ReplaceAll(text, "consumer/broker/", "")) // Sarama's prefix would look like a topic "broker"
	if m == nil {
		return
	}
	if isError && !c.fromErrors {
		c.fromErrors = true
		c.Topics = nil
	}
	if topic := strings.Join(m[1:], ""); !slices.Contains(c.Topics, topic) {
		c.Topics = append(c.Topics, topic)
	}
}

// mayBeError is a fast filter before the regular expression clientError. It returns true for every
// line that the expression matches.
func mayBeError(text string) bool {
	return strings.Contains(text, "LEADER") || strings.Contains(text, "eader") || strings.Contains(text, "Expiring")
}
