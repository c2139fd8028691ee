package forensics

import (
	"strings"
	"testing"
)

const (
	plainPass   = "what these nodes wrote&!in place of an answer&!not understood"
	shellBanner = "Connecting to zk1:2181\nWelcome to ZooKeeper!\nJLine support is disabled\n\nWATCHER::\n\nWatchedEvent state:SyncConnected type:None path:null"
)

// besideBrokers returns a file together with the answers of two brokers that agree.
func besideBrokers(text ...string) []*log {
	return texts(lines(text...), kcatAnswer(1, payOnBroker), kcatAnswer(2, payOnBroker))
}

func topicsCommand(host, options string) string {
	return "$ kafka-topics.sh --bootstrap-server " + host + ":9092 " + options
}

func TestErrorsInPlaceOfAnswers(t *testing.T) {
	const (
		silent  = "in place of an answer"
		noNode  = "org.apache.zookeeper.KeeperException$NoNodeException: KeeperErrorCode = NoNode for /brokers/ids/2"
		timeout = "Error while executing topic command : Timed out waiting for a node assignment. Call: listTopics"
	)
	get := lines("get "+statePath, shellBanner)
	state := lines(get, stateData(1, 4, "1,2"))
	describe := topicsCommand("b3", "--describe --topic pay")
	play(t, []scene{
		{"NoNode", besideBrokers("get /brokers/ids/2", shellBanner, noNode), oneDifference, "missing in ZooKeeper"},
		{"NoNode alone", besideBrokers(noNode), oneDifference, "missing in ZooKeeper"},
		{"NoNode in a broker's log", besideBrokers("[2025-03-04 09:00:00,000] ERROR x (kafka.X)", noNode), OneOrder, "!ZooKeeper,"},
		{"NodeExists", besideBrokers(state, "KeeperErrorCode = NodeExists for /brokers/ids/2"), Undecided, silent},
		{"NoAuth", besideBrokers(get, "KeeperErrorCode = NoAuth for "+statePath), Undecided, "NoAuth"},
		{"ConnectionLoss", besideBrokers(get, "KeeperErrorCode = ConnectionLoss for "+statePath), Undecided, silent + "&t0:9 (zk1:2181)"},
		{"an expired session", besideBrokers(state, "ls /brokers/ids", "KeeperErrorCode = Session expired for /brokers/ids"), Undecided, silent},
		{"a wrong chroot", besideBrokers("ls /brokers/ids", "Node does not exist: /brokers/ids"), Undecided, silent},
		{"an unknown error", besideBrokers(state, "get /brokers/ids/2", "It went wrong"), Undecided, silent + "&not understood"},
		{"one of two servers is silent", besideBrokers(get, state), Undecided, silent + "&t0:1"},
		{"a script and the shell show the command", besideBrokers(get, "[zk: zk1:2181(CONNECTED) 0] get "+statePath, stateData(1, 4, "1,2")), OneOrder, plainPass},
		{"other znodes", besideBrokers(state, "cZxid = 0x24", "get /controller_epoch", "3", "ls /", "[brokers]", "get /cluster/id", `{"id":"x"}`, "quit"), OneOrder, plainPass},
		{"a timeout", besideBrokers(describe, timeout), Undecided, silent + "&t0:2 (b3:9092)"},
		{"a timeout without a command", besideBrokers(payDescribed, timeout), Undecided, silent},
		{"no output", besideBrokers(describe, topicsCommand("b1", "--describe"), payDescribed), Undecided, silent + "&t0:1 (b3:9092)"},
		{"an old error for a missing topic", besideBrokers(describe, "Error while executing topic command : Topics in [] does not exist"), oneDifference, "missing in a broker via b3"},
		{"an error of another command", besideBrokers(topicsCommand("b1", "--create --topic pay"), "Error while executing topic command : Topic 'pay' already exists.", payDescribed), OneOrder, plainPass},
		{"nothing is under-replicated", besideBrokers(payDescribed, topicsCommand("b1", "--describe --under-replicated-partitions")), OneOrder, plainPass},
		{"output goes to a file", besideBrokers("$ kcat -L -b b1:9092 > b1.txt", "$ cat b1.txt", kcatAnswer(1, payOnBroker)), OneOrder, plainPass},
		{"kcat is silent", besideBrokers("$ kcat -L -b b3:9092", "$ kcat -b b1:9092 -L", kcatAnswer(1, payOnBroker)), Undecided, silent + "&(b3:9092)"},
		{"kcat gives up", besideBrokers("== b3 ==", "%3|1798912045.303|FAIL|rdkafka#producer-1| x", "% ERROR: Failed to acquire metadata: Local: Timed out"), Undecided, silent + "&(b3)&!not understood"},
		{"a heading has nothing below it", besideBrokers("== b3 ==", "== b1 ==", kcatAnswer(1, payOnBroker)), Undecided, silent + "&(b3)"},
		{"each heading has an answer", besideBrokers("=== second try ===", "Mon Mar  2 10:00:00 UTC 2026", "== b1 ==", kcatAnswer(1, payOnBroker), "me@host:~$"), OneOrder, plainPass},
		{"ssh fails", besideBrokers(payDescribed, "ssh: Could not resolve hostname b3"), Undecided, "some output was not understood&t0:3"},
	})
}

func TestListsOfTopics(t *testing.T) {
	list := func(host string, names ...string) string {
		return lines(topicsCommand(host, "--list"), lines(names...))
	}
	const loop = "$ for b in b1 b2; do echo $b; kafka-topics.sh --bootstrap-server $b:9092 --list; done"
	play(t, []scene{
		{"they differ", texts(list("b1", "old", "pay"), list("b2", "pay")), oneDifference, "topic old"},
		{"they agree, and show no partition", texts(list("b1", "pay"), list("b2", "pay")), Undecided, "the lists of topics agree"},
		{"one agrees with kcat", besideBrokers(list("b1", "pay")), OneOrder, plainPass},
		{"one lacks a topic of kcat", besideBrokers(list("b1", "Picked up JAVA_TOOL_OPTIONS: x", "audit")), "undecided differ:2", ""},
		{"an empty list", besideBrokers(list("b1", ""), "$ exit"), oneDifference, "topic pay"},
		{"an error", besideBrokers(list("b1", "", "Error while executing topic command : Timed out")), Undecided, "in place of an answer"},
		{"the tool is killed", besideBrokers(list("b1", "Killed")), Undecided, "in place of an answer"},
		{"grep", besideBrokers(topicsCommand("b1", "--list | grep x"), "", payDescribed), OneOrder, ""},
		{"wc", besideBrokers(topicsCommand("b1", "--list | wc -l"), "1", payDescribed), Undecided, "not understood"},
		{"sort", besideBrokers(topicsCommand("b1", "--list 2>&1 | sort"), "audit"), "undecided differ:2", ""},
		{"marked for deletion", besideBrokers("$ kafka-topics.sh --zookeeper zk:2181 --list", "old - marked for deletion", "pay"), OneOrder, ""},
		{"hosts between the lists", besideBrokers("b1", list("b1", "pay"), "b2", list("b2", "pay")), OneOrder, "!not understood"},
		{"a loop", besideBrokers(loop, "b1", "pay", "b2", "pay"), OneOrder, "via b2&!not understood"},
		{"a loop over lists that differ", texts(lines(loop, "b1", "pay", "b2", "pay", "zoo")), oneDifference, "topic zoo"},
		{"pdsh", texts(lines("$ pdsh -w b1,b2 kafka-topics.sh --bootstrap-server localhost:9092 --list", "b1: old", "b2: pay", "b1: pay")), oneDifference, "missing in a broker via b2"},
		{"a command in several lines", besideBrokers(`$ kafka-topics.sh \`, `> --bootstrap-server b1:9092 \`, "> --list", "old", "pay"), oneDifference, "topic old"},
	})
}

func TestAnswersOfKafkaTopicsAreOfAnyBroker(t *testing.T) {
	answer := func(host, text string) string { return lines(topicsCommand(host, "--describe"), text) }
	stale := strings.Replace(payDescribed, "Leader: 1", "Leader: 2", 1)
	play(t, []scene{
		{"they agree", texts(answer("b1", payDescribed), answer("b2", payDescribed)), OneOrder, "what could be compared&one broker may have given all"},
		{"they differ", texts(answer("b1", payDescribed), answer("b2", stale)), oneDifference, "2 in a broker via b2:9092&Find the broker that differs"},
		{"it asked ZooKeeper", besideBrokers("$ kafka-topics.sh --zookeeper zk:2181 --describe", stale), oneDifference, "!any broker"},
	})
}
