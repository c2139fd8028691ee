package forensics

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestTheOrderOfLines(t *testing.T) {
	const sorted = "sorted by its own clock"
	at := func(when string, epoch int) string { return when + "|" + leads(1, epoch, "") }
	// newestFirst has lines of one millisecond, which only a reversal puts right.
	newestFirst := func(falls int) []*log {
		lines := []string{at("1h", 99), at("1h", 98)}
		for i := range falls {
			lines = append(lines, at(fmt.Sprint(50-i, "m"), 50-i))
		}
		return one(append(lines, at("55m", 55))...)
	}
	untimed := func(name string, lines ...string) *log { return &log{name, lines} }
	state := `/brokers/topics/pay/partitions/0/state {"leader":1,"leader_epoch":4}`
	play(t, []scene{
		{"in order", one(at("1s", 1), at("1s", 2), at("2s", 3)), OneOrder, "!" + sorted},
		{"one time", one(at("1s", 1), at("1s", 2)), OneOrder, "!" + sorted},
		{"jitter", one(at("1s", 1), at("3s", 2), at("2.001s", 3)), OneOrder, "!" + sorted},
		{"more than jitter", one(at("1s", 1), at("3s", 3), at("2s", 2)), OneOrder, sorted},
		{"newest first", newestFirst(11), OneOrder, sorted},
		{"mostly so", newestFirst(10), "divergent regress:1 behind:1", ""},
		{"files that meet in one millisecond", []*log{timeline("a", at("2s", 3)), timeline("b", at("1s", 1), at("2s", 2))}, OneOrder, ""},
		{"a file that begins without a time", []*log{
			untimed("a", append([]string{state}, timeline("", at("2s", 5)).lines...)...), timeline("b", at("1s", 3), at("2s", 4)),
		}, "ordered-lag behind:1", ""},
		{"a file without times, twice", slices.Repeat([]*log{untimed("a", state)}, 2), Undecided, ""},
	})
}

func TestWhenAClusterStartsOver(t *testing.T) {
	const split = "start over"
	sends := func(request string, epoch int) string {
		return fmt.Sprintf("[Controller id=1 epoch=%d] Sending %s request (Leader:1,LeaderEpoch:1) to broker%s 1 for partition o-0", epoch, request, map[string]string{"UpdateMetadata": "s"}[request])
	}
	decides := func(epoch int) string {
		return fmt.Sprintf("[Controller id=1 epoch=%d] Changed partition o-0 from A to B with state (Leader:1,LeaderEpoch:1)", epoch)
	}
	unnamed := func(epoch int) string { return strings.Replace(decides(epoch), "id=1", "id=?", 1) }
	began := func(when string) string { return "before and after 2025-03-04 " + when }
	play(t, []scene{
		{"decides", one(decides(2), decides(1)), Undecided, split},
		{"sends roles", one(sends("become-leader LeaderAndIsr", 2), sends("become-leader LeaderAndIsr", 1)), Undecided, split},
		{"sends metadata", one(sends("UpdateMetadata", 2), sends("UpdateMetadata", 1)), Undecided, split},
		{"goes on", one(decides(1), decides(1)), OneOrder, "!" + split},
		{"a deposed controller goes on", one(obey(1, 2), decides(1)), Undecided, "!" + split},
		{"nodes without names", one(unnamed(2), unnamed(1)), OneOrder, "!" + split},
		{"elected in an older epoch", one(active(1, 5), active(1, 4)), Undecided, split},
		{"told twice", one(active(1, 5), active(1, 5)), OneOrder, "!" + split},
		{"told twice at the start", one(active(1, 1), "10s|"+active(1, 1)), OneOrder, "!" + split},
		{"in one millisecond", one(active(1, 5), "0s|"+active(1, 4)), Undecided, "!" + split},
		{"after the longest silence", one(active(1, 5), "55s|"+obey(2, 1), "59s|"+obey(2, 1), "60s|"+active(1, 1), "2h|"+obey(2, 1)), OneOrder, began("09:00:55")},
		{"the later of two silences", one("52s|"+active(1, 5), "56s|"+obey(2, 1), "60s|"+active(1, 1)), Undecided, began("09:01:00")},
		{"not while the old one runs", one(active(1, 5), "55s|"+obey(2, 5), "56s|"+obey(3, 1), "60s|"+active(1, 1)), Undecided, began("09:01:00")},
	})
}

func TestTheFirstLifeOfAPartition(t *testing.T) {
	dropped := func(broker int) string {
		return fmt.Sprintf("[Broker id=%d] Deleted partition pay-0 from metadata cache in response to UpdateMetadata request sent by controller 1 epoch 7 with correlation id 4", broker)
	}
	const doubt = "unless the partition had been created anew"
	play(t, []scene{
		{"the broker's own clock", one(leads(1, 5, ""), "55s|"+leads(1, 4, ""), "60s|"+dropped(1)), Undecided, doubt},
		{"another's may be ahead", one(leads(1, 5, ""), "55s|"+leads(1, 4, ""), "60s|"+dropped(2)), Undecided, "!" + doubt},
		{"epoch 0 is told again after a restart", one(leads(1, 0, ""), leads(1, 0, "")), OneOrder, "!not judged"},
	})
}
