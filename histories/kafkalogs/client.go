package kafkalogs

import (
	"bytes"
	"slices"
	"strings"
)

// Client is what the log of a producer or consumer names.
type Client struct {
	// Topics are the first few topics in lines about an error. Without such lines, it has the first topic of any line.
	Topics []string
	// Bootstrap is the host:port of a broker, or empty.
	Bootstrap string

	fromErrors bool // the topics are from lines about an error
}

// maxClientTopics is the maximum length of Client.Topics.
const maxClientTopics = 5

var (
	// clientLine matches the lines of the Java client, of librdkafka and of Sarama, and brokerLine those that
	// only a broker writes. A broker may have clients in it, for example to report metrics.
	clientLine = lazyRegexp(`\[(Producer|Consumer) (instanceId=\S+ )?clientId=|(Producer|Consumer)Config values:|#(producer|consumer)-\d+\||\[[sS]arama\] `)
	brokerLine = lazyRegexp(`[ (]kafka\.(server|controller|log|cluster|zk|network|coordinator)\.|KafkaConfig values:`)

	// partitionMention matches "topic-partition orders-2", "orders [2]" and Sarama's "producer/leader/orders/2" and
	// "consumer/broker/1 abandoned subscription to orders/2".
	partitionMention = lazyRegexp(`[pP]artition(?:\(s\))?:? \[?([\w.-]+)-\d+\b|record\(s\) for ([\w.-]+)-\d+:|([\w.-]+) \[\d+\]|` +
		`(?:producer/leader/|consumer/| to | on |consuming )([\w.-]+)/\d+\b`)
	clientError      = lazyRegexp(`NOT_LEADER|LEADER_EPOCH|LEADER_NOT_AVAILABLE|NotLeader|[nN]ot (the )?leader|[lL]eader epoch (in the request )?is (older|newer)|Leader not available|leadership election|Expiring \d+ record`)
	bootstrapServers = lazyRegexp(`bootstrap\.servers = \[(?:\w+://)?([\w.-]+:\d+)`)
)

// OfClient reports whether a text begins like the log of a producer or consumer of Kafka. Such a log shows
// errors, but not what each broker believed, so it has no facts.
func OfClient(head []byte) bool {
	mentionsClient := slices.ContainsFunc([]string{"roducer", "onsumer", "arama"}, func(word string) bool { return bytes.Contains(head, []byte(word)) })
	isJepsenLog := bytes.Contains(head, []byte("jepsen.")) // its history may follow
	return mentionsClient && !isJepsenLog && !bytes.Contains(head, []byte("(kafka.")) && clientLine().Match(head) && !brokerLine().Match(head)
}

// readLine notes what a line of the log names.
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
	m := partitionMention().FindStringSubmatch(strings.ReplaceAll(text, "consumer/broker/", "")) // which is no topic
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

// mayBeError is true for every line that clientError matches, and much faster.
func mayBeError(text string) bool {
	return strings.Contains(text, "LEADER") || strings.Contains(text, "eader") || strings.Contains(text, "Expiring")
}
