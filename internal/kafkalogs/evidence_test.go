package kafkalogs

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/metadata/logfact"
)

// brief describes facts by the fields that are set.
func brief(all []Fact) string {
	var out []string
	for _, f := range all {
		s := fmt.Sprintln(f.Kind, f.Node, f.To, f.Partition, f.Topic, f.TopicID, f.Cluster, f.ControllerEpoch, f.State.Leader, f.State.LeaderEpoch, f.State.PartitionEpoch, f.State.ISR)
		if f.Kind == Listed {
			s += fmt.Sprint(f.Partitions)
		}
		out = append(out, strings.Join(strings.Fields(strings.NewReplacer(fmt.Sprint(Unknown), "?", "[]", "").Replace(s)), " "))
	}
	return strings.Join(out, "; ")
}

func TestMessagesInEveryLayout(t *testing.T) {
	const (
		state  = "PartitionRegistration(replicas=[1, 2], isr=[2, 1], removingReplicas=[], addingReplicas=[], leader=2, leaderRecoveryState=RECOVERED, leaderEpoch=4, partitionEpoch=6)."
		record = "PartitionChangeRecord(partitionId=3, topicId=T-d, isr=null, leader=%d, replicas=null, leaderRecoveryState=-1) for topic a.b"
		epochs = ". (isr: [1, 2] -> [2], replicaSet: [1, 2] -> [1, 2], partitionEpoch: 6, leaderEpoch: 4)"
		isr    = "PendingShrinkIsr(outOfSyncReplicaIds=Set(2), sentLeaderAndIsr=LeaderAndIsr(leader=1, leaderEpoch=3))"
		quorum = "[QuorumController id=9] "
		leader = "[Partition o-0 broker=1] "
		reject = quorum + "Rejecting AlterPartition request from node 1 for o-0 because "
		stale  = "stale 1 [1] o-0 ? ? ? ?"
	)
	for message, want := range map[string]string{
		"[Controller 9] Created partition o-0 with topic ID T and " + state:                                                                             "replayed 9 o-0 T ? 2 4 6 [2 1]",
		quorum + "Replayed PartitionRecord for new partition o-0 with topic ID T and " + state:                                                          "replayed 9 o-0 T ? 2 4 6 [2 1]",
		quorum + "Replayed PartitionRecord for existing partition o-0 with topic ID T and " + state:                                                     "replayed 9 o-0 T ? 2 4 6 [2 1]",
		quorum + "partition change for o-0 with topic ID T: isr: [1, 2] -> [2], leader: 1 -> 2, leaderEpoch: 3 -> 4, partitionEpoch: 5 -> 6":            "replayed 9 o-0 T ? 1 3 5 [1 2]; replayed 9 o-0 T ? 2 4 6 [2]",
		quorum + "UNCLEAN partition change for o-0 with topic ID T: leader: -1 -> 2, leaderRecoveryState: RECOVERED -> RECOVERING, leaderEpoch: 3 -> 4": "replayed 9 o-0 T ? -1 3 ?; replayed 9 o-0 T ? 2 4 ?; unclean election 9 o-0 T ? 2 4 ?",
		quorum + "partition change for o-0 with topic ID T: leaderEpoch: 3 -> 4, partitionEpoch: 5 -> 6":                                                "replayed 9 o-0 T ? ? 4 6",
		quorum + "partition change for o-0 with topic ID T: isr: [1, 2] -> [2], partitionEpoch: 5 -> 6":                                                 "",
		quorum + "Replayed partition change " + fmt.Sprintf(record, 2):                                                                                  "",
		quorum + "Replayed partition change " + fmt.Sprintf(record, 2) + epochs:                                                                         "replayed 9 a.b-3 T-d ? 2 4 6 [2]",
		quorum + "Replayed partition assignment change " + fmt.Sprintf(record, -2) + epochs:                                                             "replayed 9 a.b-3 T-d ? ? 4 6 [2]",
		quorum + "In the new epoch 5, the leader is (none).":                                                                                            "following 9 5 ? ? ?",
		quorum + "Renouncing the leadership due to a metadata log event. We were the leader at epoch 4":                                                 "resigned 9 ? ? ? ?",
		quorum + "x: event failed with E at epoch 2 in 1 microseconds. Renouncing leadership and reverting to the last committed offset 6.":             "resigned 9 ? ? ? ?",
		"[RaftManager id=1] Completed transition to FollowerState(fetchTimeoutMs=2000, epoch=5, leader=9) from Unattached(epoch=4)":                     "following 1 5 ? ? ?",
		"[Broker id=1] Creating new partition o-0 with topic id T.":                                                                                     "opened 1 o-0 T ? ? ? ?",

		"Partition [o,0] on broker 1: Cached zkVersion [4] not equal to that in zookeeper, skip updating ISR":                                                                          "stale 1 [1] o-0 ? ? ? 4",
		leader + "Cached zkVersion 4 not equal to that in zookeeper, skip updating ISR":                                                                                                "stale 1 [1] o-0 ? ? ? 4",
		leader + "Controller failed to update ISR to " + isr + " since we sent an old leader epoch. Giving up.":                                                                        stale,
		leader + "Controller failed to update ISR to " + isr + " due to invalid zk version. Giving up.":                                                                                stale,
		leader + "Failed to update ISR to " + isr + " since we sent an old leader epoch. Giving up.":                                                                                   stale,
		leader + "Failed to update ISR to " + isr + " due to invalid version. Giving up.":                                                                                              stale,
		leader + "Failed to update ISR to " + isr + " since the leader epoch is old. Giving up.":                                                                                       stale,
		leader + "Failed to update ISR to " + isr + " because the version is invalid. Giving up.":                                                                                      stale,
		leader + "Failed to alter partition to " + isr + " since the leader epoch is old.":                                                                                             stale,
		leader + "Failed to alter partition to " + isr + " because the partition epoch is invalid.":                                                                                    stale,
		leader + "Failed to update ISR to " + isr + " due to unexpected NOT_CONTROLLER. Retrying.":                                                                                     "",
		"[Controller id=2] Failed to update ISR to LeaderAndIsr(leader=1, leaderEpoch=3, isr=List(1), zkVersion=4) for partition o-0, bad ZK version.":                                 "stale 2 [1] o-0 ? 1 3 4 [1]",
		reject + "the current leader epoch is 5, not 3.":                                                                                                                               "stale 9 [1] o-0 ? ? 3 ?",
		reject + "the current leader epoch is 3, not 5.":                                                                                                                               "", // here the controller is behind
		reject + "the current partition epoch is 5, not 3. Proposed ISR was [1].":                                                                                                      "stale 9 [1] o-0 ? ? ? 3",
		reject + "the current leader is 2.":                                                                                                                                            "stale 9 [1] o-0 ? ? ? ?",
		reject + "it specified ineligible replicas [2] in the new ISR [1, 2].":                                                                                                         "",
		leader + "ISR updated to [1] and zkVersion updated to [5]":                                                                                                                     "accepted 1 o-0 ? ? ? 5 [1]",
		leader + "ISR updated to 1,2 (under-min-isr) and version updated to 5":                                                                                                         "accepted 1 o-0 ? ? ? 5 [1 2]",
		"[Broker id=1] Skipped the become-leader state change for o-0 with topic id Some(T), partition registration " + state + " since it is already the leader with leader epoch 4.": "accepted 1 o-0 ? 2 4 6 [2 1]",

		"[SharedServer id=1] Starting SharedServer":                                                  "joined 1 ? ? ? ?",
		"[Partition O-0 broker=1] O-0 starts at leader epoch 4 from offset 0 with high watermark 0.": "became 1 O-0 ? 1 4 ?",
		"Partition [O,0] on broker 1: O-0 starts at Leader Epoch 4 from offset 0.":                   "became 1 O-0 ? 1 4 ?",
		"Cluster ID = a-B_c": "joined ? a-B_c ? ? ? ?",
		"[BrokerLifecycleManager id=1] Incarnation I of broker 1 in cluster C is now STARTING.": "joined 1 C ? ? ? ?",
		"The Cluster ID B doesn't match stored clusterId Some(A) in meta.properties.":           "joined ? A ? ? ? ?",
		"Invalid cluster.id in: /d/meta.properties. Expected B, but read A":                     "joined ? A ? ? ? ?",
	} {
		for _, layout := range []string{
			"[2025-03-04 09:00:00,100] INFO %s (kafka.X)", "k-1  | [2025-03-04 09:00:00,100] INFO %s (kafka.X)",
			"2025-03-04 09:00:00,100 INFO  [main] X:66 - %s", `{"@timestamp":"2025-03-04T09:00:00.1Z","message":"%s"}`,
		} {
			line := fmt.Sprintf(layout, message)
			got, r := facts(t, line)
			if brief(got) != want || r.Unread != 0 || (want != "" && (got[0].Time != "2025-03-04 09:00:00,100" || !Detect([]byte(line)))) {
				t.Errorf("%s\nsays %s, unread %d\nwant %s", line, brief(got), r.Unread, want)
			}
		}
	}
}

const kcatLine = `{"originating_broker":{"id":2,"name":"b:9092/2"},"query":{"topic":"*"},"controllerid":1,"brokers":[{"id":2,"name":"b:9092"}],"topics":[` +
	`{"topic":"o","partitions":[{"partition":0,"leader":1,"replicas":[{"id":1},{"id":2}],"isrs":[{"id":1},{"id":2}]},` +
	`{"partition":1,"error":"Broker: Leader not available","leader":-1,"replicas":[{"id":1}],"isrs":[]}]}]}`

const kcatLines = `Metadata for all topics (from broker 2: b:9092/2):
 1 brokers:
  broker 2 at b:9092
 1 topics:
  topic "o" with 2 partitions:
    partition 0, leader 1, replicas: 1,2, isrs: 1,2
    partition 1, leader -1, replicas: 1, isrs: , Broker: Leader not available
`

// withoutSaved leaves out the facts that only point to a saved copy.
func withoutSaved(all []Fact) []Fact {
	return slices.DeleteFunc(all, func(f Fact) bool { return f.Kind == logfact.Saved })
}

func TestKcat(t *testing.T) {
	const want = "lists all topics 2 ? ? ? ?; listed 2 o ? ? ? ? 2; shown 2 o-0 ? 1 ? ? [1 2]; shown 2 o-1 ? -1 ? ?"
	var spread bytes.Buffer
	if err := json.Indent(&spread, []byte(kcatLine), "", "  "); err != nil {
		t.Fatal(err)
	}
	long := strings.Replace(kcatLine, `"controllerid"`, strings.Repeat(" ", longest)+`"controllerid"`, 1)
	for text, times := range map[string]int{
		kcatLines: 1, kcatLines + kcatLines: 2, kcatLine: 1, kcatLine + kcatLine: 2, "broker 2: " + kcatLine + "\r\n": 1, long: 1,
		spread.String(): 1, "[\n" + spread.String() + ",\n" + spread.String() + "\n]": 2, "[" + kcatLine + "," + kcatLine + "]": 2,
	} {
		got, r := facts(t, text)
		if brief(withoutSaved(got)) != strings.Repeat("; "+want, times)[2:] || r.Unread != 0 || !Detect([]byte(text[:min(len(text), 1<<16)])) {
			t.Errorf("%.300s\nsays %s, unread %d", text, brief(got), r.Unread)
		}
	}
}

func TestDamagedLinesAreTold(t *testing.T) {
	for _, text := range []string{
		kcatLine[:len(kcatLine)-9], strings.Replace(kcatLine, `"leader":1,`, "", 1),
		"partition 0, leader 1, replicas: 1,2, isrs: 1,2",
		kcatLines + "    partition 2, leader 1, replicas: 1,",
		kcatLines + "    partition 2, leader 1",
		"[2025-03-04 09:00:00,100] INFO [QuorumController id=9] Replayed PartitionRecord for new partition o-0 with topic ID T and PartitionRegistration(isr=[1], lea",
		"[2025-03-04 09:00:00,100] INFO [QuorumController id=9] partition change for o-0 with topic ID T: leader: 1 -> 2, leaderEpoch: 3",
	} {
		if _, r := facts(t, text); r.Unread == 0 {
			t.Errorf("not told: %s", text)
		}
	}
}

func TestALongLineNamesTheLimit(t *testing.T) {
	text := "[2025-03-04 09:00:00,100] INFO " + strings.Repeat("x", longest) + " (kafka.X)\n"
	_, err := Read(strings.NewReader(text), "f", func(*Fact) {})
	if !Detect([]byte(text[:1<<16])) || err == nil || !strings.Contains(err.Error(), "f:1: ") || !strings.Contains(err.Error(), "1 MB") {
		t.Error(err)
	}
}

func TestOfZooKeeper(t *testing.T) {
	for text, want := range map[string]bool{
		"2025-03-04 09:00:00,100 [myid:1] - INFO  [main:Environment@109] - x":                             true,
		"2025-03-04 09:00:00,100 - INFO  [main:QuorumPeerConfig@103] - x":                                 true,
		"09:00:00.100 INFO  [main:QuorumPeerConfig] x":                                                    true,
		"2025-03-04 09:00:00,100 INFO  [main:o.a.z.s.q.Leader@177] - x":                                   true,
		"2025-03-04 09:00:00,100 INFO org.apache.zookeeper.server.quorum.Leader: x":                       true,
		"[2025-03-04 09:00:00,100] INFO x (org.apache.zookeeper.server.ZooKeeperServer)":                  true,
		"[2025-03-04 09:00:00,100] INFO Session establishment complete (org.apache.zookeeper.ClientCnxn)": false,
	} {
		if _, r := facts(t, text); r.ZooKeeper != want || Detect([]byte(text)) {
			t.Errorf("%s: %v", text, r.ZooKeeper)
		}
	}
}
