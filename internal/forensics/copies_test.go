package forensics

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/kafkalogs"
)

const (
	oneDifference = "undecided differ:1"
	statePath     = "/brokers/topics/pay/partitions/0/state"
	payOnBroker   = "  topic \"pay\" with 1 partitions:\n    partition 0, leader 1, replicas: 1,2, isrs: 1,2"
	payDescribed  = "Topic: pay\tTopicId: A\tPartitionCount: 1\tReplicationFactor: 2\tConfigs: x=y\n" +
		"\tTopic: pay\tPartition: 0\tLeader: 1\tReplicas: 1,2\tIsr: 1,2\tElr: \tLastKnownElr: "
)

func kcatAnswer(broker int, topics ...string) string {
	return fmt.Sprintf("Metadata for all topics (from broker %d: b%[1]d:9092/%[1]d):\n 2 brokers:\n  broker 1 at b1:9092 (controller)\n  broker 2 at b2:9092\n %d topics:\n%s",
		broker, len(topics), strings.Join(topics, "\n"))
}

func stateData(leader, epoch int, isr string) string {
	return fmt.Sprintf(`{"controller_epoch":1,"leader":%d,"version":1,"leader_epoch":%d,"isr":[%s]}`, leader, epoch, isr)
}

func lines(all ...string) string { return strings.Join(all, "\n") }

// withPrefix puts a prefix before each line.
func withPrefix(prefix, text string) string {
	return prefix + strings.ReplaceAll(text, "\n", "\n"+prefix)
}

func TestZooKeeperAgainstBrokers(t *testing.T) {
	state := lines("get "+statePath, stateData(1, 4, "2,1"))
	with := func(shell ...string) []*log {
		return texts(lines(shell...), kcatAnswer(1, payOnBroker), payDescribed)
	}
	const assignment = `{"partitions":{"0":[1,2]},"topic_id":"A","version":3}`
	const banner = "Connecting to zk:2181\nWelcome to ZooKeeper!\nWATCHER::\nWatchedEvent state:SyncConnected type:None path:null"
	broker := func(address string) string { return `{"endpoints":["SSL://x:1","PLAINTEXT://` + address + `"]}` }
	play(t, []scene{
		{"all agree", with(state, "get /brokers/topics/pay", assignment, "ls /brokers/ids", "[1, 2]", "ls /brokers/topics", "[pay]"), OneOrder, "what these nodes wrote"},
		{"a chroot", with("get -s /kafka"+statePath, stateData(2, 5, "1,2"), "dataVersion = 4"), oneDifference, "2 (epoch 5) in ZooKeeper"},
		{"no topic id", with("get /brokers/topics/pay", `{"version":1,"partitions":{"0":[1,2]}}`), oneDifference, "none in ZooKeeper; A in t2"},
		{"another topic id", with("get /brokers/topics/pay", strings.Replace(assignment, `"A"`, `"B"`, 1)), oneDifference, "B in ZooKeeper"},
		{"other replicas", with("get /brokers/topics/pay", strings.Replace(assignment, "1,2", "1,3", 1)), oneDifference, "1,3 in ZooKeeper"},
		{"more partitions", with("ls /brokers/topics/pay/partitions", "[0, 1]"), oneDifference, "partition count"},
		{"JSON from jq", with("get /brokers/topics/pay", "{", `"partitions": {`, `"0": [`, "1,", "3", "]", "},", `"topic_id": "A"`, "}"), oneDifference, "1,3 in ZooKeeper"},
		{"cut JSON", with(state, "get /brokers/topics/pay", `{"partitions":{"0":[1,`), Undecided, "t0:4"},
		{"no path", with(banner, assignment), Undecided, "not read without its path"},
		{"one command", with("$ zookeeper-shell.sh zk:2181 get "+statePath, banner, stateData(2, 5, "1,2")), oneDifference, ""},
		{"a here-document", with("get /brokers/ids/7", "get "+statePath, "ls /brokers/topics", "ls /brokers/ids", "EOF", banner,
			"Node does not exist: /brokers/ids/7", stateData(1, 4, "1,2"), "[pay]", "[1, 2]"), OneOrder, "brokers"},
		{"a topic is missing", with("ls /brokers/topics", "[]"), oneDifference, "missing in ZooKeeper"},
		{"its znode is missing", with("Node does not exist: /brokers/topics/pay"), oneDifference, "missing in ZooKeeper"},
		{"a topic is only there", with(state, "ls /brokers/topics", "[old, pay]"), oneDifference, "topic old"},
		{"it is being deleted", with(state, "ls /brokers/topics", "[old, pay]", "ls /admin/delete_topics", "[old]"), OneOrder, ""},
		{"a state of no topic", with(state, "Node does not exist: /brokers/topics/typo/partitions/0/state"), OneOrder, ""},
		{"a broker is missing", with(state, "ls /brokers/ids", "[1]"), oneDifference, "broker 2: missing in ZooKeeper"},
		{"brokers of KRaft", with(state, "ls /brokers/ids", "[1]", "get /controller", `{"brokerid":9,"kraftControllerEpoch":3}`), OneOrder, ""},
		{"one broker is read", with(state, "get /brokers/ids/1", broker("b1:9092")), OneOrder, ""},
		{"it has another address", with(state, "get /brokers/ids/1", broker("old:9092")), oneDifference, "old:9092"},
		{"its znode is missing", with(state, "Node does not exist: /brokers/ids/2"), oneDifference, "broker 2: missing"},
		{"no permission", with("get "+statePath, "Insufficient permission : "+statePath), Undecided, "Insufficient permission"},
		{"another topic", texts(strings.Replace(state, "pay", "x", 1), payDescribed, payDescribed), OneOrder, "what could be compared&between ZooKeeper and"},
	})
}

func TestSeveralReadingsOfZooKeeper(t *testing.T) {
	read := func(server string, prompt int, data string) string {
		return fmt.Sprintf("[zk: %s:2181(CONNECTED) %d] get %s\n%s", server, prompt, statePath, data)
	}
	full := stateData(1, 4, "1,2")
	shrunk := stateData(1, 4, "1")
	play(t, []scene{
		{"an ISR changes in one session", texts(lines(read("a", 0, full), read("a", 1, shrunk))), OneOrder, ""},
		{"two servers call themselves localhost", texts(lines(read("localhost", 0, full), read("localhost", 0, shrunk))), oneDifference, ""},
		{"an older version", texts(read("a", 0, full+"\ndataVersion = 3"), read("b", 0, shrunk+"\ndataVersion = 4")), "ordered-lag behind:1", ""},
		{"the same version", texts(read("a", 0, full+"\ndataVersion = 4"), read("b", 0, shrunk+"\ndataVersion = 4")), "divergent conflict:1", "two ISRs"},
		{"two leaders in one epoch", texts(read("a", 0, full), read("b", 0, stateData(2, 4, "1,2"))), "divergent conflict:1", ""},
		{"the second server in a file is behind", texts(lines(read("a", 0, stateData(2, 5, "2")), read("b", 0, full))), "ordered-lag behind:1", ""},
		{"one server goes back", texts(lines(read("a", 0, stateData(2, 5, "2")), read("a", 1, full))), "divergent regress:1 behind:1", ""},
		{"a set with a new epoch", texts(lines(read("a", 0, full), "set "+statePath+" "+stateData(2, 5, "2"))), OneOrder, ""},
	})
}

func TestPartialAnswers(t *testing.T) {
	other := strings.ReplaceAll(payOnBroker, "pay", "audit")
	both := lines(payDescribed, strings.ReplaceAll(payDescribed, "pay", "audit"))
	_, partitionLine, _ := strings.Cut(payDescribed, "\n")
	const command = "$ kafka-topics.sh --bootstrap-server b2:9092 --describe"
	var mixed []string
	second := strings.Split(withPrefix("b2: ", kcatAnswer(2, strings.Replace(payOnBroker, "leader 1", "leader 2", 1))), "\n")
	for i, line := range strings.Split(withPrefix("b1: ", kcatAnswer(1, payOnBroker)), "\n") {
		mixed = append(mixed, line, second[i])
	}
	play(t, []scene{
		{"a filter", texts(both, lines(command+" --under-replicated-partitions", partitionLine)), OneOrder, "only one copy shows the topic audit"},
		{"no filter", texts(both, lines(command, payDescribed)), oneDifference, "missing in a broker via b2:9092"},
		{"an unknown topic", texts(payDescribed, "Error while executing topic command : Topic 'Optional[pay]' does not exist as expected"), oneDifference, ""},
		{"an old version", texts(payDescribed, "Topic:pay\tPartitionCount:2\tReplicationFactor:2\tConfigs:\n"+partitionLine), oneDifference, "partition count"},
		{"a reassignment", texts(payDescribed, strings.Replace(payDescribed, "\tElr", "\tAdding Replicas: 2\tRemoving Replicas: 1\tElr", 1)), OneOrder, ""},
		{"two answers in a file", texts(lines(payDescribed, strings.Replace(payDescribed, "Replicas: 1,2", "Replicas: 1,3", 1))), oneDifference, "t0:1&t0:3"},
		{"kcat and head", texts(kcatAnswer(1, payOnBroker, other), strings.TrimSuffix(kcatAnswer(2, payOnBroker, other), other)), OneOrder, "topic audit"},
		{"kcat and grep", texts(kcatAnswer(1, payOnBroker), strings.Replace(kcatAnswer(2, payOnBroker), "broker 2 at", "", 1)), OneOrder, ""},
		{"kcat and pdsh", texts(lines(mixed...)), oneDifference, "1 in broker 1; 2 in broker 2"},
		{"no permission", texts(kcatAnswer(1, payOnBroker), kcatAnswer(2, `topic "pay" with 0 partitions: Broker: Topic authorization failed`)), Undecided, "authorization failed"},
		{"a broker is down", texts(kcatAnswer(1, payOnBroker), payDescribed, "% ERROR: Failed to acquire metadata"), Undecided, "in place of an answer at t2:1"},
		{"only brokers agree", texts(kcatAnswer(1), kcatAnswer(2)), Undecided, ""},
	})
}

func TestLogsAgainstAnswers(t *testing.T) {
	with := func(messages ...string) []*log {
		return append(texts(payDescribed, kcatAnswer(1, payOnBroker)), timeline("f", messages...))
	}
	play(t, []scene{
		{"they agree", with(leads(2, 3, "A"), leads(1, 4, "A"), follows(2, 1, 4)), OneOrder, "the nodes' logs"},
		{"another leader", with(leads(2, 5, "A")), oneDifference, "2 (epoch 5) in the nodes' logs"},
		{"another topic id", with(leads(1, 5, "B")), oneDifference, "topic id of pay"},
		{"an earlier topic", with(leads(2, 5, "B"), leads(1, 0, "A")), OneOrder, ""},
		{"KRaft logs only the creation", with(registered(9, 0, "A", 2, 0)), OneOrder, ""},
		{"a deleted topic", with(strings.Replace(leads(1, 5, "B"), "pay", "old", 1)), OneOrder, "what could be compared"},
	})
}

func TestLoggedIDMismatches(t *testing.T) {
	const (
		conflict = "divergent conflict:1"
		refuses  = "[Broker id=1] Topic ID in memory: A does not match the topic ID for partition pay-0 received: B."
		fetcher  = "[ReplicaFetcher replicaId=1, leaderId=2, fetcherId=0] Received INCONSISTENT_TOPIC_ID from the leader for partition pay-0. This error may"
		ids      = "topic id A for pay-0, and the controller has B"
	)
	play(t, []scene{
		{"from 3.0", one(refuses, refuses), conflict, ids},
		{"2.8", one("[Broker id=1] Topic Id in memory: A does not match the topic Id for partition pay-0 provided in the request: B."), conflict, ids},
		{"on disk", texts("org.apache.kafka.common.errors.InconsistentTopicIdException: Tried to assign topic ID B to log for topic partition pay-0,but log already contained topic ID A"), conflict, ids},
		{"KRaft", texts("Caused by: java.lang.IllegalStateException: Topic pay-0 exists, but its ID is A, not B as expected"), conflict, ids},
		{"it then takes the new id", one(refuses, leads(1, 0, "B")), "ordered-lag behind:1", ""},
		{"only after a restart", one(refuses, "[KafkaServer id=1] shutting down", leads(1, 0, "B")), conflict, ""},
		{"a fetcher, briefly", one(leads(2, 1, ""), follows(1, 2, 1), "2m|"+fetcher, "2m1s|"+fetcher), "one-order refused:1", ""},
		{"a fetcher, for long", one(leads(2, 1, ""), follows(1, 2, 1), fetcher, fetcher), oneDifference, "for 1m0s"},
		{"a fetcher, after each creation", one(fetcher, follows(1, 2, 1), leads(2, 1, ""), fetcher), "one-order refused:2", ""},
		{"a fetcher's line alone", one(strings.Replace(fetcher, "INCONSISTENT", "UNKNOWN", 1)), "undecided refused:1", "whether that lasted"},
		{"a cluster id on disk", texts("Invalid cluster.id in: /d/meta.properties. Expected B, but read A"), oneDifference, "A on its disk and was given B"},
		{"a registration", texts("InconsistentClusterIdException: Expected cluster ID A, but got cluster ID B"), oneDifference, ""},
		{"its answer", one("[BrokerLifecycleManager id=1] Unable to register broker 1 because the controller returned error INCONSISTENT_CLUSTER_ID"), oneDifference, ""},
		{"a vote", one("[RaftManager id=1] Unexpected error INCONSISTENT_CLUSTER_ID in VOTE response: x"), oneDifference, "node 1"},
	})
}

func TestSecretsAreNeverQuoted(t *testing.T) {
	const secret = "made-up-secret"
	config := func(value string) string {
		return record("CONFIG", `"name":"sasl.jaas.config","value":"x password=`+value+` y"`)
	}
	r := judge(t, texts(
		lines("addauth digest admin:"+secret, "get /config/users/a", `{"config":{"SCRAM":"`+secret+`"}}`, "get "+statePath, stateData(2, 4, "1"),
			`[zk: a:2181(CONNECTED) 1] set /config/users/a {"x": "`+secret+`"}`),
		lines("kcat -L -X sasl.password="+secret, kcatAnswer(1, payOnBroker)),
		strings.NewReplacer("x=y", secret, "Count: 1", "Count: 2").Replace(payDescribed),
		dumpedLog(0, 1, config(secret)), dumpedLog(0, 1, config(secret+"s")), " payload: "+config(secret),
	)...)
	text, err := json.Marshal(r)
	if err != nil || r.Counts[Conflict] != 1 || bytes.Contains(text, []byte(secret)) {
		t.Errorf("%v: %s", err, text)
	}
}

func TestASavedReportCanBeLoaded(t *testing.T) {
	saved, err := json.Marshal(judge(t, texts(lines("ls /brokers/ids", "[1]", "get "+statePath, stateData(2, 4, "1")), kcatAnswer(1, payOnBroker))...))
	if err != nil {
		t.Fatal(err)
	}
	var loaded Report
	if err := json.Unmarshal(saved, &loaded); err != nil {
		t.Fatal(err)
	}
	again, err := json.Marshal(&loaded)
	if err != nil || len(loaded.Differences) != 3 || !bytes.Equal(saved, again) {
		t.Errorf("%v:\n%s\n%s", err, saved, again)
	}
}

func TestFactsWithoutDetailsAreStillCompared(t *testing.T) {
	for want, inputs := range map[string][]string{
		OneOrder:  {kcatAnswer(1, payOnBroker), payDescribed},
		Undecided: {kcatAnswer(1, payOnBroker), strings.Replace(payDescribed, "Leader: 1", "Leader: 2", 1)},
		Divergent: {dumpedLog(0, 1, payTopic, payPartition(1, 0)), dumpedLog(0, 1, payTopic, payPartition(1, 1))},
	} {
		var facts []kafkalogs.Fact
		for i, text := range inputs {
			_, err := kafkalogs.Read(strings.NewReader(text), fmt.Sprint(i), func(f *kafkalogs.Fact) {
				facts = append(facts, *f)
				facts[len(facts)-1].Detail = nil
			})
			if err != nil {
				t.Fatal(err)
			}
		}
		if r, err := Judge(facts, nil); err != nil || r.Verdict != want {
			t.Errorf("%+v, %v, want %s", r, err, want)
		}
	}
}
