package forensics

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"
)

func dateLine(seconds int) string {
	return time.Date(2026, 3, 2, 10, 0, seconds, 0, time.UTC).Format(time.UnixDate)
}

// withTimes returns some output with a time above each part.
func withTimes(first, step int, parts ...string) string {
	var all []string
	for i, part := range parts {
		all = append(all, dateLine(first+i*step), part)
	}
	return lines(all...)
}

func namesLeader(broker, leader int) string {
	return kcatAnswer(broker, strings.Replace(payOnBroker, "leader 1", fmt.Sprint("leader ", leader), 1))
}

func TestRoundsOfSavedOutput(t *testing.T) {
	const (
		lasts = "divergent conflict:1"
		lag   = "ordered-lag behind:1"
	)
	stale := namesLeader(1, 1)
	fresh := namesLeader(1, 2)
	other := namesLeader(2, 2)
	steady := withTimes(0, 90, other, other, other)
	znode := func(server, isr string) string {
		return lines("get "+statePath, "Connecting to "+server+":2181", stateData(1, 4, isr))
	}
	described := func(host string, leader int) string {
		return lines(topicsCommand(host, "--describe"), strings.Replace(payDescribed, "Leader: 1", fmt.Sprint("Leader: ", leader), 1))
	}
	viaBootstrap := func(answer, address string) string {
		return strings.Replace(answer, "1: b1:9092/1", "-1: "+address+"/bootstrap", 1)
	}
	onLocalhost := strings.NewReplacer("b1:9092", "localhost:9092").Replace
	asJSON := func(broker, leader int) string { // kcat does not end it with a newline
		return fmt.Sprintf(`{"originating_broker":{"id":%d,"name":"x"},"topics":[{"topic":"pay","partitions":[{"partition":0,"leader":%d}]}]}`, broker, leader)
	}
	twice := func(step int, text string) string { return withTimes(0, step, text, text) }
	play(t, []scene{
		{"it lasts", texts(twice(90, stale), steady), lasts, "for 1m30s&!two minutes"},
		{"it lasts from the second round on", texts(withTimes(0, 90, fresh, stale, stale), steady), lasts, "for 1m30s"},
		{"a file for each round", texts(withTimes(90, 0, lines(stale, other)), withTimes(0, 0, lines(stale, other))), lasts, ""},
		{"other forms of time", texts(lines("== 2026-03-02T10:00:00+00:00 ==", stale, other, "1772445720", stale, other)), lasts, "2m0s"},
		{"JSON", texts(lines(dateLine(0), asJSON(1, 1)+dateLine(90), asJSON(1, 1)), steady), lasts, "for 1m30s"},
		{"the rounds are too close", texts(twice(5, stale), steady), oneDifference, "only 5s apart"},
		{"there are no times", texts(lines(stale, stale), lines(other, other)), oneDifference, "in several rounds&`date`"},
		{"the copies were read at different times", texts(withTimes(600, 90, stale, stale), steady), oneDifference, ""},
		{"the time zones differ", texts(strings.ReplaceAll(twice(90, stale), "UTC", "CET"), steady), oneDifference, ""},
		{"only one was read again", texts(twice(90, stale), withTimes(0, 0, other)), oneDifference, ""},
		{"it comes back", texts(withTimes(0, 90, stale, fresh, stale), steady), oneDifference, ""},
		{"a line is damaged", texts(twice(90, stale), steady, lines(other, "isrs: 1")), oneDifference, "damaged"},

		{"it catches up", texts(withTimes(0, 90, stale, fresh), steady), lag, "broker 1 was behind&!restart that"},
		{"in the third round", texts(withTimes(0, 90, stale, stale, fresh), steady), lag, "1m30s apart"},
		{"without times", texts(lines(stale, fresh), lines(other, other)), lag, ""},
		{"in a later file", texts(withTimes(90, 0, fresh), withTimes(0, 0, stale), steady), lag, ""},
		{"in an earlier file", texts(withTimes(0, 0, fresh), withTimes(90, 0, stale), steady), oneDifference, ""},
		{"in files of unknown order", texts(stale, fresh, other), oneDifference, "nothing shows that the server that differed has caught up"},
		{"in files that tail has joined", texts(lines("==> after <==", stale, "==> before <==", fresh), other), oneDifference, ""},
		{"all change together", texts(lines(stale, fresh), lines(namesLeader(2, 1), other)), OneOrder, ""},
		{"only one broker was asked", texts(lines(stale, fresh)), Undecided, "all from broker 1"},
		{"kcat names only the address", texts(lines(viaBootstrap(stale, "b1:9092"), fresh), other), lag, ""},
		{"that address is localhost", texts(onLocalhost(lines(viaBootstrap(stale, "b1:9092"), viaBootstrap(fresh, "b1:9092"), other))), oneDifference, ""},

		{"kafka-topics differs for long", texts(twice(90, described("b1", 1)), twice(90, described("b2", 2))), lasts, ""},
		{"it may have asked another broker", texts(withTimes(0, 90, described("b1", 1), described("b1", 2)), steady), oneDifference, "`kcat -L`"},
		{"one loop is not several rounds", texts(lines(described("localhost", 1), described("localhost", 1), described("localhost", 2), described("localhost", 2))), oneDifference, "!several rounds"},
		{"ZooKeeper catches up", besideBrokers(znode("zk1", "1"), znode("zk1", "1,2")), lag, "ZooKeeper at zk1:2181"},
		{"localhost may be two servers", besideBrokers(znode("localhost", "1"), znode("localhost", "1,2")), oneDifference, ""},
		{"an ISR may be late for a minute", texts(twice(61, znode("zk1", "1")), twice(61, stale)), oneDifference, "1m5s"},
		{"but not for longer", texts(twice(90, znode("localhost", "1")), twice(90, stale)), lasts, ""},
		{"a topic may be being deleted", texts(twice(90, lines("ls /brokers/topics", "[old, pay]")), twice(90, stale), twice(90, namesLeader(2, 1))), oneDifference, "being deleted"},
		{"a broker may use KRaft", texts(twice(90, lines("ls /brokers/ids", "[1]")), twice(90, stale)), oneDifference, "get /controller"},
		{"it does not", texts(twice(90, lines("ls /brokers/ids", "[1]", "get /controller", `{"brokerid":1}`)), twice(90, stale)), lasts, ""},
		{"a broker may lack the listener", texts(twice(90, lines("ls /brokers/ids", "[1, 2, 3]")), twice(90, stale)), oneDifference, "lack its listener"},
		{"there may be a proxy", texts(twice(90, lines("get /brokers/ids/1", `{"endpoints":["IN://x:1"]}`)), twice(90, stale)), oneDifference, "proxy"},
		{"one broker keeps a topic", texts(twice(90, kcatAnswer(1, payOnBroker)), twice(90, kcatAnswer(2))), lasts, ""},
	})
}

func TestListenersOfSavedAnswers(t *testing.T) {
	inner := kcatAnswer(1, payOnBroker)
	outside := strings.NewReplacer("b1:9092", "out:1", "b2:9092", "out:2").Replace
	outer := outside(kcatAnswer(2, payOnBroker))
	withoutFirst := strings.NewReplacer(" 2 brokers", " 1 brokers", "  broker 1 at out:1 (controller)\n", "").Replace(outer)
	registered := func(first string) string {
		return lines("get /brokers/ids/1", `{"endpoints":["IN://b1:9092"`+first+`]}`, "get /brokers/ids/2", `{"endpoints":["IN://b2:9092","OUT://out:2"]}`)
	}
	play(t, []scene{
		{"two listeners", texts(inner, outer), OneOrder, "taken for different listeners"},
		{"an address differs on one", texts(inner, outer, strings.Replace(outside(inner), "out:2", "old:2", 1)), oneDifference, "old:2"},
		{"a broker is missing on one", texts(inner, withoutFirst), oneDifference, "broker 1"},
		{"all addresses are old", texts(inner, strings.Replace(outer, "2: out:2/2", "-1: b2:9092/bootstrap", 1)), "undecided differ:2", ""},
		{"ZooKeeper has both", texts(inner, outer, registered(`,"OUT://out:1"`)), OneOrder, "!different listeners"},
		{"it has another address", texts(inner, outer, registered(`,"OUT://new:1"`)), oneDifference, "new:1"},
		{"it has neither", texts(inner, strings.ReplaceAll(outer, "out:", "old:"), registered("")), "undecided differ:2", ""},
		{"a broker lacks the listener", texts(inner, withoutFirst, registered("")), OneOrder, ""},
	})
}

func TestNamedControllers(t *testing.T) {
	first := kcatAnswer(1, payOnBroker)
	second := strings.NewReplacer(" (controller)", "", "at b2:9092", "at b2:9092 (controller)").Replace(kcatAnswer(2, payOnBroker))
	agreeing := kcatAnswer(2, payOnBroker)
	znode := func(fields string) string { return lines("get /controller", `{"brokerid":`+fields+`}`) }
	elected := timeline("f", "[Controller id=1] 1 successfully elected as the controller. Epoch incremented to 3 and epoch zk version is now 3")
	play(t, []scene{
		{"all agree", texts(first, agreeing, znode("1")), OneOrder, "!which controller"},
		{"each names itself", texts(first, second, znode("2")), oneDifference, "2 in ZooKeeper and broker 2; 1 in broker 1"},
		{"ZooKeeper names another", texts(first, agreeing, znode("2")), oneDifference, ""},
		{"ZooKeeper names none", texts(first, agreeing, "Node does not exist: /controller"), oneDifference, "none in ZooKeeper"},
		{"another znode shows ZooKeeper", texts(first, second, lines("ls /brokers/ids", "[1, 2]")), oneDifference, "get /controller"},
		{"a log shows it", append(texts(first, second), elected), oneDifference, "get /controller"},
		{"it may be KRaft", texts(first, second), OneOrder, "normal only with KRaft"},
		{"a migration", texts(first, second, znode(`9,"kraftControllerEpoch":3`)), OneOrder, "!different controllers"},
		{"a later round agrees", texts(first, lines(second, agreeing), znode("1")), OneOrder, ""},
		{"it lasts", texts(withTimes(0, 90, first, first), withTimes(0, 90, second, second), znode("2")), "divergent conflict:1", "1m30s"},
	})
}

// hugeTopic returns an answer with one topic, whose partitions are in random order. One of them has the leader 2.
func hugeTopic(broker, partitions, moved int) string {
	all := []string{fmt.Sprintf(`topic "pay" with %d partitions:`, partitions)}
	for _, index := range rand.New(rand.NewPCG(uint64(broker), 1)).Perm(partitions) {
		leader := 1
		if index == moved {
			leader = 2
		}
		all = append(all, fmt.Sprintf("partition %d, leader %d, replicas: 1,2, isrs: 1,2", index, leader))
	}
	return kcatAnswer(broker, lines(all...))
}

func TestPartitionsInRandomOrder(t *testing.T) {
	play(t, []scene{
		{"they agree", texts(hugeTopic(1, 200, 7), hugeTopic(2, 200, 7)), OneOrder, "differ:200"},
		{"one differs", texts(hugeTopic(1, 200, 7), hugeTopic(2, 200, -1)), oneDifference, "pay-7"},
	})
}

func BenchmarkPartitionsInRandomOrder(b *testing.B) {
	for _, partitions := range []int{10_000, 100_000} {
		answers := texts(hugeTopic(1, partitions, 7), hugeTopic(2, partitions, 7))
		b.Run(fmt.Sprint(partitions), func(b *testing.B) {
			for b.Loop() {
				judge(b, answers...)
			}
		})
	}
}
