package forensics

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/kafkalogs"
)

func srvr(zxid string, znodes int) string {
	return fmt.Sprintf("Zookeeper version: 3.8.4-9316c2a, built on 2024-02-12 22:16 UTC\nOutstanding: 0\nZxid: %s\nMode: follower\nNode count: %d\n", zxid, znodes)
}

func mntr(znodes, mismatches int) string {
	return fmt.Sprintf("zk_version\t3.8.4\nzk_server_state\tfollower\nzk_znode_count\t%d\nzk_digest_mismatches_count\t%d\n", znodes, mismatches)
}

func leading(answer string) string { return strings.ReplaceAll(answer, "follower", "leader") }

// twice returns files of which each has its answer two times.
func twice(answers ...string) []*log {
	for i := range answers {
		answers[i] += answers[i]
	}
	return texts(answers...)
}

// interleaved returns the lines of some answers in turns, each after the name of its server.
func interleaved(answers ...string) string {
	var b strings.Builder
	for i := range strings.Count(answers[0], "\n") {
		for server, answer := range answers {
			fmt.Fprintf(&b, "zk%d: %s\n", server+1, strings.Split(answer, "\n")[i])
		}
	}
	return b.String()
}

func TestZooKeepersServers(t *testing.T) {
	const zxid = "0x300000021"
	changed := func(old, replacement string) string { return strings.Replace(srvr(zxid, 40), old, replacement, 1) }
	keeper := func(znodes int) string {
		return strings.Replace(srvr("33", znodes), "Zookeeper version: 3.8.4", "ClickHouse Keeper version: v22.3.1.1", 1)
	}
	const (
		divergent = "divergent conflict:1"
		unsure    = "undecided differ:1"
		refuses   = "2025-03-04 09:00:00,000 [myid:1] - INFO  [NIOWorkerThread-1:ZooKeeperServer@1418] - Refusing session request for client /10.0.0.9:4711 " +
			"as it has seen zxid 0x300000021 our last zxid is 0x300000005 client must try another server"
	)
	play(t, []scene{
		{"equal", texts(leading(srvr(zxid, 41)), srvr(zxid, 41)), OneOrder, "which znodes each server has&!watch kafka"},
		{"different", twice(leading(srvr(zxid, 41)), srvr(zxid, 40), srvr(zxid, 41)), divergent, "at zxid 0x300000021, the number of znodes is 40 on t1, but 41 on t0 and t2"},
		{"in one file", texts(leading(srvr(zxid, 41)) + srvr(zxid, 40)), unsure, "40 on t0:9, but 41 on t0:4"},
		{"from pdsh", twice(interleaved(leading(srvr(zxid, 41)), srvr(zxid, 40))), divergent, "40 on zk2, but 41 on zk1"},
		{"Keeper", twice(leading(keeper(7)), keeper(8)), divergent, "at zxid 0x21"},
		{"lag", texts(leading(srvr(zxid, 41)), srvr("0x300000020", 40)), "undecided behind:1", "lag at most"},
		{"one lags", texts(leading(srvr(zxid, 41)), srvr(zxid, 41), srvr("0x300000020", 40)), "ordered-lag behind:1", "the data of t2"},
		{"a new leader", texts(srvr(zxid, 41), srvr(zxid, 41), leading(srvr("0x400000000", 41))), OneOrder, "!the data of"},
		{"a new leader differs", texts(srvr(zxid, 41), srvr(zxid, 41), leading(srvr("0x400000000", 40))), unsure, "after the next write"},
		{"a write in progress", twice(leading(srvr(zxid, 41)), changed("Outstanding: 0", "Outstanding: 2")), unsure, ""},
		{"another version", twice(leading(srvr(zxid, 41)), changed("3.8.4", "3.4.14")), unsure, ""},
		{"standalone", texts(leading(srvr(zxid, 41)), changed("follower", "standalone")), "undecided roles:1", "in no ensemble"},
		{"damaged", texts(leading(srvr(zxid, 41)), srvr(zxid, 41), changed("count: 40", "count: 4O")), Undecided, "t2:5"},
		{"alone", texts(leading(srvr(zxid, 41))), Undecided, "from each"},
		{"mntr", texts(leading(mntr(41, 0)), mntr(41, 0)), OneOrder, ""},
		{"mntr differs", texts(leading(mntr(41, 0)), mntr(40, 0)), unsure, "has no zxid"},
		{"mntr after srvr", texts(leading(srvr(zxid, 41)+mntr(45, 0)), srvr(zxid, 41)+mntr(47, 0)), OneOrder, "!the data of"},
		{"mntr counts mismatches", texts(leading(mntr(41, 0)), mntr(41, 3)), divergent, "server of t1"},
		{"a logged mismatch", texts("09:00:00.000 WARN [CommitProcessor:3:DataTree] Message:Digests are not matching. Value is Zxid. Value:4294967297"), divergent, "at zxid 0x100000001"},
		{"Keeper's mismatch", texts("2025.03.04 09:00:00.1 [ 7 ] {} <Fatal> KeeperStateMachine: Digest for nodes is not matching after committing request of type 'Set'."), divergent, ""},
		{"a client is ahead", texts(refuses), "undecided behind:1", "lag if another server has it"},
		{"of one server", texts(refuses, leading(srvr(zxid, 41)), srvr(zxid, 41)), "ordered-lag behind:1", "has reached that zxid"},
		{"of all servers", texts(refuses, leading(srvr("0x100000002", 5)), srvr("0x100000002", 5)), "undecided behind:1", "lost data"},
		{"beside Kafka's logs", append(one(leaderFrom(1, 3, 0), leaderFrom(1, 4, 0)), texts(refuses)...), "undecided behind:1", "lost data"},
		{"mismatches as floats", texts(leading(mntr(41, 0)), "zk_znode_count\t1.6308337E7\nzk_digest_mismatches_count\t25.0"), "divergent conflict:1 differ:1", "16308337"},
		{"no leader", texts(srvr(zxid, 41), srvr(zxid, 41)), "undecided roles:1", "no leader"},
		{"a follower of a newer leader", texts(leading(srvr(zxid, 41)), srvr("0x400000001", 41)), "undecided stale-leader:1", "t0 is a stale leader"},
		{"two rounds in one file", texts(strings.Repeat(leading(srvr(zxid, 41))+srvr(zxid, 41)+srvr(zxid, 41), 2)), OneOrder, "asked more than once"},
		{"grep for the mode", texts("a.txt:Mode: leader\nb.txt:Mode: follower\nc.txt:Mode: leader"), "undecided roles:1", "a.txt and c.txt each say"},
		{"a heading without an answer", texts("== zk1 ==\n" + leading(srvr(zxid, 41)) + "== zk2 ==\n== zk3 ==\n" + srvr(zxid, 41)), "undecided roles:1", "zk2 did not answer"},
		{"after echo -n", texts("zk1: " + leading(srvr(zxid, 41)) + "zk2: zk3: " + srvr(zxid, 41)), "undecided roles:1", "zk2 did not answer&but zk1, zk2, zk3;"},
		{"one line each", texts("zk1 Zxid: 0x300000007 Mode: leader\nzk2\nzk3 Zxid: 0x400000000 Mode: leader"), "undecided stale-leader:1 roles:1", "zk1 is a stale&zk2 did not"},
		{"grep -n", texts("a:7:Zxid: 0x300000007\na:8:Mode: leader\nb:7:Zxid: 0x400000000\nb:8:Mode: leader"), "undecided stale-leader:1", "a is a stale"},
		{"a file for each command", []*log{{"a.srvr", []string{leading(srvr(zxid, 41))}}, {"a.mntr", []string{leading(mntr(41, 0))}}, {"b.srvr", []string{srvr(zxid, 41)}}}, OneOrder, "only two"},
		{"an error of nc", texts(leading(srvr(zxid, 41)), srvr(zxid, 41), "$ echo srvr | nc zk3 2181\nNcat: Connection refused."), "undecided roles:1", "zk3:2181 did not answer"},
		{"srvr is not allowed", texts(leading(srvr(zxid, 41)), srvr(zxid, 41), "srvr is not executed because it is not in the whitelist."), Undecided, "t2 was refused"},
	})
}

func TestAClientsLogGetsTheCommandForItsTopic(t *testing.T) {
	for text, want := range map[string]string{
		"[2025-03-04 12:00:00,000] WARN [Producer clientId=p] Got error produce response with correlation id 7 on topic-partition shop.orders-2, retrying. Error: NOT_LEADER_OR_FOLLOWER": `--addr BROKER:9092 --topics '^shop\.orders$'`,
		"INFO 1 --- [main] o.a.k.c.c.ConsumerConfig : ConsumerConfig values: \n\tbootstrap.servers = [b1:9093, b2:9093]\n" +
			"[Consumer clientId=c, groupId=g] Seeking to offset 0 for partition quiet-0\n" +
			"[Consumer clientId=c, groupId=g] Error in fetch for partition a-b-1: FENCED_LEADER_EPOCH\n" +
			"[Consumer clientId=c, groupId=g] Error in fetch for partition c-0: NOT_LEADER_OR_FOLLOWER": "--addr b1:9093 --topics '^(a-b|c)$'",
		"%3|1741089600.1|FAIL|rdkafka#producer-1| [thrd:b1]: orders [2]: Broker: Not leader for partition":                                                "--topics '^orders$'",
		"[sarama] consumer/broker/1 abandoned subscription to orders/2 because kafka server: Tried to send a message to a replica that is not the leader": "--topics '^orders$'",
		"%4|1741089600.1|FETCH|rdkafka#consumer-1| [thrd:b1]: orders [2]: Broker: Leader epoch is older than broker epoch":                                "--topics '^orders$'",
		"[Producer clientId=p] Closing the Kafka producer":                                                                                                "--addr BROKER:9092",
	} {
		r, err := kafkalogs.Read(strings.NewReader(text), "f", func(f *kafkalogs.Fact) { t.Errorf("a fact: %+v", f) })
		if err != nil {
			t.Fatal(err)
		}
		if _, err := Judge(nil, []kafkalogs.Reading{*r}); err == nil || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("%s\n%v\nwant the end %s", text, err, want)
		}
	}
	ofBroker := "[2025-03-04 12:00:00,000] INFO [Producer clientId=metrics] Cluster ID: c (org.apache.kafka.clients.Metadata)\n[2025-03-04 12:00:00,000] INFO started (kafka.server.KafkaServer)"
	if kafkalogs.OfClient([]byte(ofBroker)) {
		t.Error("a broker with a producer in it was taken for a client")
	}
}
