package forensics

import (
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/testing/needs"
)

// wrapAsTerminal breaks lines after a number of characters.
func wrapAsTerminal(text string, width int) string {
	var wrapped []string
	for line := range strings.SplitSeq(strings.ReplaceAll(text, "\t", "    "), "\n") {
		for ; len(line) > width; line = line[width:] {
			wrapped = append(wrapped, line[:width])
		}
		wrapped = append(wrapped, line)
	}
	return lines(wrapped...)
}

// wrapAsMail breaks lines between words.
func wrapAsMail(text string, width int) string {
	var wrapped []string
	for line := range strings.SplitSeq(text, "\n") {
		current := ""
		for word := range strings.FieldsSeq(line) {
			if current != "" && len(current)+len(word) >= width {
				wrapped = append(wrapped, current)
				current = ""
			}
			current += " " + word
		}
		wrapped = append(wrapped, current)
	}
	return lines(wrapped...)
}

func TestWrappedOutputGivesTheSameAnswer(t *testing.T) {
	needs.Declare(t, needs.Slow)
	const kcat = `Metadata for all topics (from broker 1001: kafka-1001.example.org:9092/1001):
 2 brokers:
  broker 1001 at kafka-1001.example.org:9092 (controller)
  broker 1002 at kafka-1002.example.org:9092
 2 topics:
  topic "payments-events-of-europe" with 1 partitions:
    partition 0, leader 1001, replicas: 1001,1002,1003, isrs: 1001,1002,1003
  topic "zoo" with 1 partitions:
    partition 0, leader -1, replicas: 1003, isrs: 1003, Broker: Leader not available`
	const described = "$ kafka-topics.sh --bootstrap-server kafka-1001.example.org:9092 --describe --topic payments-events-of-europe\n" +
		"Topic: payments-events-of-europe\tTopicId: q1Zt0w3bS9m2xk7LrA5cEg\tPartitionCount: 1\tReplicationFactor: 3\tConfigs: cleanup.policy=compact,delete,segment.bytes=1073741824\n" +
		"\tTopic: payments-events-of-europe\tPartition: 0\tLeader: 1001\tReplicas: 1001,1002,1003\tIsr: 1001,1002,1003\tElr: N/A\tLastKnownElr: N/A"
	const listed = "$ kafka-topics.sh --list --bootstrap-server kafka-1001.example.org:9092 --command-config /etc/kafka/client.properties\npayments-events-of-europe\nzoo"
	const shell = "[zk: zk1:2181(CONNECTED) 0] get /brokers/topics/payments-events-of-europe/partitions/0/state\n" +
		`{"controller_epoch":3,"leader":1001,"version":1,"leader_epoch":4,"isr":[1001,1002,1003]}` +
		"\n[zk: zk1:2181(CONNECTED) 1] get /brokers/ids/1003\nKeeperErrorCode = NoNode for /brokers/ids/1003"
	wraps := map[string]func(string, int) string{
		"terminal": wrapAsTerminal, "mail": wrapAsMail,
		"double spacing": func(text string, width int) string { return strings.ReplaceAll(wrapAsMail(text, width), "\n", "\n\n") },
		"quoted mail":    func(text string, width int) string { return withPrefix(">", wrapAsMail(text, width)) },
	}
	for _, c := range []struct{ text, right, wrong string }{
		{kcat, "isrs: 1001,1002,1003", "isrs: 1001,1002"},
		{kcat, "1002.example.org:9092", "1002.example.org:9093"},
		{described, "Isr: 1001,1002,1003", "Isr: 1001,1002"},
		{described, "PartitionCount: 1", "PartitionCount: 12"},
		{described, "Leader: 1001", "Leader: 1002"},
		{"Error while executing topic command : Topic 'Optional[zoos]' does not exist as expected", "zoos", "zoo"},
		{listed, "\nzoo", ""},
		{shell, "1002,1003]", "1002]"},
		{shell, "ids/1003", "ids/1002"},
	} {
		for name, wrap := range wraps {
			if c.text == listed && name == "double spacing" {
				continue // an empty line ends a list
			}
			for width := 40; width < 110; width++ {
				agrees := wrap(c.text, width)
				r := judge(t, texts(kcat, strings.Replace(kcat, "broker 1001:", "broker 1002:", 1), agrees)...)
				if c.text == shell && strings.Contains(agrees, "/ids/1") && strings.Count(agrees, "/1003") < 2 && r.Verdict == Undecided {
					continue // the rest of the broker's id might also be a heading
				}
				if r.Verdict != OneOrder {
					t.Errorf("%s, width %d: %s\n%s", name, width, r.Reason, agrees)
					break
				}
				differs := wrap(strings.ReplaceAll(c.text, c.right, c.wrong), width)
				if r := judge(t, texts(kcat, differs)...); r.Counts[Differ] != 1 {
					t.Errorf("%s, width %d: %s\n%s", name, width, r.Reason, differs)
					break
				}
			}
		}
	}
}

func TestPiecesThatFitNoLine(t *testing.T) {
	const start = "Topic: pay\tPartition: 0\tLeader: 1\tReplicas: 1,2"
	play(t, []scene{
		{"a line lacks its end", besideBrokers(start), Undecided, "cut short"},
		{"a line ends within the ISR", besideBrokers(start + "\tIsr: 1,"), Undecided, "cut short"},
		{"a mail marks the break", besideBrokers(start+"\tIsr: 1=", ",2"), OneOrder, plainPass},
		{"its end comes later", besideBrokers(start, "Sent from my phone", "Isr: 1"), Undecided, "t0:3"},
		{"a number follows", besideBrokers(start+"\tIsr: 1,2", "3"), Undecided, "t0:2"},
		{"lines have run together", besideBrokers(strings.ReplaceAll(payDescribed, "\n", " ")), Undecided, "t0:1"},
		{"lines of kcat have run together", besideBrokers(strings.Replace(kcatAnswer(1, payOnBroker), "partitions:\n", "partitions:", 1)), Undecided, "t0:6"},
		{"a heading follows a missing topic", besideBrokers("Node does not exist: /brokers/topics/pay", "zk2"), oneDifference, "topic pay"},
	})
}
