package forensics

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/kafkalogs"
)

// timeline returns a log with a line each minute from 09:00. A message such as "90s|text" sets
// the time since 09:00 instead.
func timeline(name string, messages ...string) *log {
	l, since := file(name), -time.Minute
	for _, m := range messages {
		since += time.Minute
		if at, rest, ok := strings.Cut(m, "|"); ok {
			since, _ = time.ParseDuration(at)
			m = rest
		}
		at := time.Date(2025, 3, 4, 9, 0, 0, 0, time.UTC).Add(since)
		l.lines = append(l.lines, fmt.Sprintf("[%s] INFO %s (kafka.X)", at.Format("2006-01-02 15:04:05,000"), m))
	}
	return l
}

func one(messages ...string) []*log { return []*log{timeline("f", messages...)} }

func texts(all ...string) (logs []*log) {
	for i, text := range all {
		logs = append(logs, &log{fmt.Sprint("t", i), strings.Split(text, "\n")})
	}
	return logs
}

// scene is some logs and their verdict, which is followed by the counts of findings. says are
// parts of the report, or of what it lacks if they begin with "!".
type scene struct {
	name string
	logs []*log
	want string
	says string // separated by "&"
}

func play(t *testing.T, scenes []scene) {
	t.Helper()
	for _, s := range scenes {
		r := judge(t, s.logs...)
		got := r.Verdict
		for _, k := range Kinds() {
			if r.Counts[k] > 0 {
				got += fmt.Sprint(" ", k, ":", r.Counts[k])
			}
		}
		report := fmt.Sprintf("%v", *r)
		if got != s.want {
			t.Errorf("%s: %s, want %s\n%s", s.name, got, s.want, report)
		}
		for part := range strings.SplitSeq(s.says, "&") {
			if part, lacks := strings.CutPrefix(part, "!"); strings.Contains(report, part) == lacks {
				t.Errorf("%s: %q is wrongly there or missing in\n%s", s.name, part, report)
			}
		}
	}
}

func obey(broker, epoch int) string {
	return fmt.Sprintf("[Broker id=%d] Add 1 partitions and deleted 0 partitions from metadata cache in response to UpdateMetadata request sent by controller 1 epoch %d with correlation id 1", broker, epoch)
}

func active(node, epoch int) string {
	return fmt.Sprintf("[QuorumController id=%d] Becoming the active controller at epoch %d, next write offset 1.", node, epoch)
}

func standby(node, epoch int) string {
	return fmt.Sprintf("[QuorumController id=%d] In the new epoch %d, the leader is 7.", node, epoch)
}

// registered is a PartitionRecord of the topic pay.
func registered(node, partition int, id string, leader, epoch int) string {
	return fmt.Sprintf("[QuorumController id=%d] Replayed PartitionRecord for new partition pay-%d with topic ID %s and PartitionRegistration(isr=[1, 2], leader=%d, leaderEpoch=%d, partitionEpoch=%[5]d).", node, partition, id, leader, epoch)
}

// moves is a change of pay-0 from leader 1.
func moves(node, leader, epoch int) string {
	return fmt.Sprintf("[QuorumController id=%d] partition change for pay-0 with topic ID A: leader: 1 -> %d, leaderEpoch: %d -> %d", node, leader, epoch-1, epoch)
}

func follows(broker, leader, epoch int) string {
	return fmt.Sprintf("[Broker id=%d] Follower pay-0 starts at leader epoch %d from offset 0. Current leader is %d. Previous leader epoch was %d.", broker, epoch, leader, epoch-1)
}

func TestAnswersOfTools(t *testing.T) {
	kcat := func(broker int, asked string, topics ...string) string {
		return fmt.Sprintf("Metadata for %s (from broker %d: b:9092/1):\n%s", asked, broker, strings.Join(topics, "\n"))
	}
	topic := func(name string, leader int, isr string) string {
		return fmt.Sprintf("topic %q with 1 partitions:\npartition 0, leader %d, replicas: 1,2, isrs: %s", name, leader, isr)
	}
	described := func(id, rest string) string {
		return "Topic: o\tTopicId: " + id + "\tPartitionCount: 1\nTopic: o\tPartition: 0\tLeader: 1\tReplicas: 1,2" + rest
	}
	const all = "all topics"
	o, p := topic("o", 1, "1,2"), topic("p", 1, "1")
	asJSON := `{"originating_broker":{"id":2,"name":"b"},"topics":[{"topic":"o","partitions":[{"partition":0,"leader":1,"isrs":[{"id":2},{"id":1}]}]},` +
		`{"topic":"p","partitions":[{"partition":0,"leader":2}]}]}`
	play(t, []scene{
		{"an ISR is a set", texts(kcat(1, all, o), kcat(2, all, topic("o", 1, "2,1"))), OneOrder, "map[differ:1]"},
		{"leaders", texts(kcat(1, "o", o), kcat(2, "o", topic("o", 2, "1,2"))), "undecided differ:1", "leader of o-0: 1 in broker 1; 2 in broker 2"},
		{"ISRs", texts(kcat(1, "o", o), kcat(2, "o", o), kcat(3, "o", topic("o", 1, "1"))), "undecided differ:1", "ISR of o-0: 1,2 in broker 1 and broker 2; 1 in broker 3"},
		{"the end of JSON", texts(kcat(1, all, o, p), asJSON), "undecided differ:1", "leader of p-0: 1 in broker 1"},
		{"one broker twice", texts(kcat(1, "o", o), kcat(1, "o", o)), Undecided, "all from broker 1"},
		{"one broker that changes", texts(kcat(1, "o", o), kcat(1, "o", topic("o", 2, "2"))), "undecided differ:1", "1 in broker 1 (t0); 2 in broker 1 (t1)"},
		{"addresses given with -b", texts(kcat(-1, "o", o), kcat(-1, "o", o)), OneOrder, ""},
		{"a topic is missing", texts(kcat(1, all, o, p) + "\n" + kcat(2, all, o)), "undecided differ:1", "topic p: exists in broker 1; missing in broker 2"},
		{"it is only in another file", texts(kcat(1, all, o), kcat(2, "p", p)), "undecided differ:1", "after two minutes"},
		{"it was not asked for", texts(kcat(1, all, o, p), kcat(2, "o", o)), OneOrder, ""},
		{"it is unknown", texts(kcat(1, "o", o), kcat(2, "o", `topic "o" with 0 partitions: Broker: Unknown topic or partition`)), "undecided differ:1", ""},
		{"another topic id", texts(described("A", ""), described("B", "")), "undecided differ:1", "topic id of o: A in t0; B in t1&!judged for each topic id"},
		{"an answer without an id or ISR", texts(described("A", "\tIsr: 1,2\tElr: 3"), "Topic: o\tPartition: 0\tLeader: 1", described("A", "\tIsr: 2,1")), Undecided, "cut short"},
		{"an empty ISR", texts(described("A", "\tIsr: 1"), described("A", "\tIsr: \tElr: 1")), "undecided differ:1", ""},
	})
}

func TestReplayedRecords(t *testing.T) {
	const resigns = "[QuorumController id=9] Renouncing the leadership due to a metadata log event."
	second := strings.ReplaceAll(leads(2, 0, "A"), "pay-0", "pay-1")
	withISR := func(leader, version int, isr string) string {
		return fmt.Sprintf("[Broker id=%d] Leader pay-0 starts at leader epoch 0 from offset 0 with partition epoch %d, high watermark 0, ISR [%s], adding", leader, version, isr)
	}
	opens := func(id string) string { return "[Broker id=3] Creating new partition pay-0 with topic id " + id + "." }
	const conflict, doubt = "divergent conflict:1", "before it committed"
	play(t, []scene{
		{"agree", one(registered(9, 0, "A", 1, 0), leads(1, 0, "A")), OneOrder, ""},
		{"a new partition", one(active(9, 1), registered(9, 0, "A", 1, 0), leads(2, 0, "A")), conflict, ""},
		{"a change", one(active(9, 1), moves(9, 2, 5), leads(3, 5, "A")), conflict, ""},
		{"a change, with no election in the logs", one(moves(9, 2, 5), follows(1, 3, 5)), conflict, ""},
		{"the state before a change", one(moves(9, 2, 5), leads(3, 4, "A"), follows(3, 2, 5)), conflict, ""},
		{"two controllers", one(moves(9, 2, 5), moves(8, 3, 5)), conflict, ""},
		{"a broker is behind", one(moves(9, 2, 5), leads(1, 4, "A")), "ordered-lag behind:1", ""},
		{"a restart", one(registered(9, 0, "A", 1, 0), moves(9, 2, 1), registered(9, 0, "A", 1, 0), leads(2, 1, "A")), OneOrder, ""},
		{"a restart hides nothing", one(registered(9, 0, "A", 1, 0), registered(9, 0, "A", 1, 0), leads(2, 0, "A")), "divergent conflict:2", ""},
		{"another topic", one(registered(9, 0, "A", 1, 0), registered(9, 0, "B", 2, 0), leads(2, 0, "B")), OneOrder, ""},

		{"a replaced controller", one(active(9, 2), moves(9, 2, 5), active(8, 3), leads(3, 5, "A")), Undecided, doubt},
		{"brokers 0", one(active(9, 2), moves(9, 0, 5), active(8, 3), leads(3, 5, "A")), Undecided, doubt},
		{"it agrees", one(active(9, 2), moves(9, 2, 5), active(8, 3), leads(2, 5, "A")), OneOrder, ""},
		{"it knew no leader", one(active(9, 2), moves(9, -1, 5), active(8, 3), leads(2, 5, "A")), Undecided, "!" + doubt},
		{"nobody is behind it", one(active(9, 2), moves(9, 2, 5), active(8, 3), leads(1, 4, "A")), OneOrder, ""},
		{"its election is not in the log", one(moves(9, 2, 5), standby(8, 3), leads(3, 5, "A")), Undecided, doubt},
		{"it resigns", one(active(9, 2), moves(9, 2, 5), resigns, leads(3, 5, "A")), Undecided, doubt},
		{"it takes the record back", one(active(9, 2), moves(9, 2, 5), resigns, standby(9, 3), moves(9, 3, 5), leads(3, 5, "A")), OneOrder, ""},
		{"a later change of the ISR takes nothing back", one(active(9, 2), moves(9, 2, 5),
			"[QuorumController id=9] Replayed partition change PartitionChangeRecord(partitionId=0, topicId=A, leader=-2) for topic pay. (partitionEpoch: 9, leaderEpoch: 5)",
			resigns, leads(3, 5, "A")), Undecided, doubt},
		{"a standby replays what is committed", one(standby(9, 2), moves(9, 2, 5), active(9, 3), resigns, leads(3, 5, "A")), conflict, ""},
		{"the partitions of a new topic", one(active(9, 2), "1m|"+registered(9, 0, "A", 1, 0), "1m0.9s|"+registered(9, 1, "A", 1, 0), resigns, second), conflict, ""},
		{"one that is added", one(active(9, 2), "1m|"+registered(9, 0, "A", 1, 0), "1m1s|"+registered(9, 1, "A", 1, 0), resigns, second), Undecided, doubt},
		{"a quick change of a new topic", one(active(9, 2), "1m|"+registered(9, 0, "A", 1, 0), "1m0.1s|"+moves(9, 2, 1), resigns, leads(3, 1, "A")), Undecided, doubt},
		{"waiting for a quorum", one(standby(9, 0), registered(9, 0, "A", 1, 0), active(9, 1), leads(2, 0, "A")), conflict, "!start over"},

		{"two ISRs in one version", one(registered(9, 0, "A", 1, 0), withISR(1, 0, "1")), conflict, "two ISRs in leader epoch 0 and partition epoch 0"},
		{"with leader 0", one(registered(9, 0, "A", 0, 0), withISR(0, 0, "0")), conflict, ""},
		{"another order", one(registered(9, 0, "A", 1, 0), withISR(1, 0, "2,1")), OneOrder, ""},
		{"another version", one(registered(9, 0, "A", 1, 0), withISR(1, 1, "1")), OneOrder, ""},
		{"a line without an ISR", one(registered(9, 0, "A", 1, 1), moves(9, 2, 2)+", partitionEpoch: 1 -> 2", leads(2, 2, "A")), OneOrder, ""},

		{"followers in two lives", one(opens("A"), follows(3, 1, 0), follows(3, 2, 1), opens("B"), follows(3, 2, 0), leads(2, 0, "B")), OneOrder, "judged for each topic id: pay-0]&!not judged"},
		{"a follower in the second life", one(registered(9, 0, "A", 1, 0), registered(9, 0, "B", 2, 0), opens("B"), follows(3, 1, 0)), conflict, ""},
		{"a follower of no known life", one(leads(1, 0, "A"), leads(2, 0, "B"), follows(3, 1, 0), follows(4, 2, 0)), Undecided, "not judged"},
		{"a missing line", one(opens("A"), follows(3, 1, 0), follows(3, 2, 1), follows(3, 2, 0)), Undecided, "not judged"},
	})
}

func TestStaleLeaders(t *testing.T) {
	cached := func(version int) string {
		return fmt.Sprintf("[Partition pay-0 broker=1] Cached zkVersion [%d] not equal to that in zookeeper, skip updating ISR", version)
	}
	rejects := func(what string) string {
		return "[QuorumController id=9] Rejecting AlterPartition request from node 1 for pay-0 because the current " + what + " epoch is 6, not 4."
	}
	updated := func(version int) string {
		return fmt.Sprint("[Partition pay-0 broker=1] ISR updated to 1 and version updated to ", version)
	}
	old, version := rejects("leader"), rejects("partition")
	play(t, []scene{
		{"a loop", one(cached(4), cached(4), cached(4)), "undecided behind:1", "3 times in 2m0s; no line&from state-change.log"},
		{"without times", texts(cached(4) + "\n" + cached(4)), "undecided behind:1", "2 times; no line"},
		{"beside other lines", one(leads(1, 4, ""), follows(2, 1, 4), cached(4)), "ordered-lag behind:1", "!times"},
		{"it becomes a follower", one(leads(1, 4, ""), cached(4), cached(4), follows(1, 2, 5)), "one-order fenced:1", "then it got a newer state"},
		{"and is stale again", one(cached(4), updated(6), cached(4)), "undecided behind:1 fenced:1", ""},
		{"with another version", one(cached(4), cached(6)), "undecided behind:1 fenced:1", ""},
		{"with another epoch", one(old, strings.Replace(old, "not 4", "not 5", 1)), "undecided fenced:2", ""},
		{"its own earlier line ends nothing", one(updated(6), cached(4)), "undecided behind:1", ""},
		{"one late request", one(old), "undecided fenced:1", ""},
		{"a controller's loop", one(leads(1, 4, ""), old, old), "undecided behind:1", ""},
		{"a newer leader epoch ends it", one(old, old, follows(1, 2, 5)), "undecided fenced:1", ""},
		{"a newer version ends it", one(version, version, updated(5)), "undecided fenced:1", ""},
		{"the same does not", one(version, version, updated(4)), "undecided behind:1", ""},
		{"nor do epochs of another kind", one(version, version, leads(1, 7, "")), "undecided behind:1", ""},
	})
}

func TestClusterIDs(t *testing.T) {
	const a, b, zombie = "Cluster ID = A", "Cluster ID = B", "divergent zombie:1"
	const starts, names = "[SharedServer id=1] Starting SharedServer", "[BrokerLifecycleManager id=1] Incarnation I of broker 1 in cluster B is now STARTING."
	anew := timeline("1/server.log", a, "1h|"+b)
	play(t, []scene{
		{"created again", one(a, obey(1, 7), leads(1, 5, ""), b, obey(1, 2), leads(1, 1, ""), obey(1, 2)), OneOrder, "each cluster is judged alone: A, B"},
		{"a restart", one(a, obey(1, 7), a, obey(1, 1)), zombie, "!alone"},
		{"one id", one(obey(1, 7), b, obey(1, 1)), zombie, ""},
		{"a zombie in the old cluster", one(a, obey(1, 7), obey(1, 6), b), zombie, "!alone"},
		{"a zombie in the new cluster", one(a, obey(1, 7), b, obey(1, 2), obey(1, 1)), zombie, ""},
		{"a zombie before the first id", one(obey(1, 7), a, obey(1, 6), b), zombie, ""},
		{"a line at the time of the id", one(a, obey(1, 7), "2m|"+b, "2m|"+obey(1, 1), obey(1, 1)), OneOrder, ""},
		{"back in the first cluster", one(a, obey(1, 7), b, a, obey(1, 6)), zombie, ""},
		{"a broker that fails to join", one(a, obey(1, 7), b, "The Cluster ID B doesn't match stored clusterId Some(A) in", obey(1, 6)), zombie + " differ:1", ""},
		{"the id is in another file", []*log{anew, timeline("1/state-change.log", obey(1, 7), "1h|"+obey(1, 1), obey(1, 2))}, OneOrder, ""},
		{"and the epoch does not start over", []*log{anew, timeline("x", obey(1, 7), leads(1, 5, ""), "1h|"+obey(1, 6), obey(1, 6))}, Undecided, "unless the broker had joined cluster B"},
		{"or does not fall", []*log{anew, timeline("x", obey(1, 7), "1h|"+obey(1, 7), obey(1, 7))}, OneOrder, ""},
		{"a broker that stays", []*log{anew, timeline("2/server.log", a), timeline("2/state-change.log", obey(2, 7), "2h|"+obey(2, 1))}, zombie, ""},
		{"a rotated file", []*log{timeline("1/server.log", a), timeline("2/server.log", "1m|"+obey(2, 7), b, obey(2, 2), obey(2, 2))}, OneOrder, ""},
		{"lines before all ids", []*log{timeline("1/server.log", "1h|"+a), timeline("2/server.log", obey(2, 7), "2h|"+b, obey(2, 1))}, zombie, ""},
		{"a dump belongs to the last", append(texts(`/brokers/topics/pay/partitions/0/state {"leader":2,"leader_epoch":5}`), timeline("f", a, leads(1, 5, ""), b, leads(2, 5, ""))), OneOrder, ""},
		{"also if it has nothing else", append(texts(`/brokers/topics/pay/partitions/0/state {"leader":2,"leader_epoch":5}`), timeline("f", a, leads(1, 5, ""), b)), Undecided, "nothing could be compared"},
		{"no times", texts(strings.Join([]string{obey(1, 6), a, obey(1, 7), b, obey(1, 1), obey(1, 2)}, "\n")), OneOrder, "alone: A, B"},
		{"no times, and a zombie", texts(strings.Join([]string{obey(1, 7), a, obey(1, 6), b}, "\n")), zombie, ""},
		{"an election before the id", one(a, active(2, 3), active(2, 3), starts, active(1, 3), names), OneOrder, "alone: A, B"},
		{"a start that names no cluster", one(a, active(2, 3), starts, active(1, 3), starts, names), "divergent conflict:1", ""},
		{"two at once", []*log{timeline("x", a, obey(1, 7), obey(1, 7)), timeline("y", b, obey(2, 1), obey(2, 1))}, Undecided, "A and B ran at the same time"},
		{"clocks differ a little", []*log{timeline("x", a, obey(1, 7), obey(1, 7)), timeline("y", "110s|"+b, "110s|"+obey(2, 1), obey(2, 1))}, OneOrder, ""},

		{"only the topic id changes", one(leads(1, 5, "A"), obey(1, 7), leads(1, 0, "B"), obey(1, 1)), Undecided, "no zombie if the cluster was created again"},
		{"in the other order", one(leads(1, 5, "A"), obey(1, 7), obey(1, 1), leads(1, 0, "B")), Undecided, "no zombie"},
		{"and a controller is elected", one(active(2, 7), leads(1, 5, "A"), obey(1, 7), "1h|"+active(2, 1), leads(1, 0, "B"), obey(1, 1), obey(1, 1)), OneOrder, ""},
		{"the newer controller made the topic", one(leads(1, 5, "A"), obey(1, 7), leads(1, 0, "B"), obey(1, 7), obey(1, 1)), zombie, "!start over"},
		{"the epoch does not start over", one(leads(1, 5, "A"), obey(1, 7), leads(1, 0, "B"), obey(1, 6)), zombie, ""},
		{"the topic is the same", one(obey(1, 7), leads(1, 5, "A"), leads(1, 6, ""), leads(1, 7, "A"), obey(1, 1)), zombie, ""},
	})
}

func TestWhyThereIsNothing(t *testing.T) {
	joined := []kafkalogs.Fact{{Kind: kafkalogs.Joined, Line: 1}}
	for _, c := range []struct {
		file kafkalogs.Reading
		says []string
	}{
		{kafkalogs.Reading{File: "f", Lines: 1}, nil},
		{kafkalogs.Reading{File: "f", Skipped: "it is odd"}, []string{"skipped, as it is odd: f"}},
		{kafkalogs.Reading{File: "f", Unread: 3}, []string{"damaged or in an unknown layout: f:3; bring whole lines, with their times"}},
		{kafkalogs.Reading{File: "f", ZooKeeper: true}, []string{"skipped, as it is the log of a ZooKeeper server: f", insteadOfZooKeeper}},
	} {
		_, err := Judge(joined, []kafkalogs.Reading{c.file})
		if !errors.Is(err, ErrNothing) || !slices.Equal(strings.Split(err.Error(), "\n")[1:], c.says) {
			t.Errorf("%+v: %v", c.file, err)
		}
	}
}
