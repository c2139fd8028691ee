package forensics

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stalemate-io/stalemate/internal/kafkalogs"
)

func TestWhatIsSaidOfFiles(t *testing.T) {
	r, _ := Judge(nil, []kafkalogs.Reading{
		{File: "plain", Lines: 2, Facts: 1}, {File: "empty"}, {File: "other", Lines: 1}, {File: "folder", Skipped: "it is a folder"},
		{File: "json", Lines: 1, Facts: 1, Layout: "JSON"}, {File: "cut", Lines: 7, Facts: 1, Cut: true},
	})
	input := []string{"read as JSON: json", "skipped, as it is a folder: folder", "skipped, as no line is about leadership: other"}
	doubts := []string{"cut is compressed and ends too early: what it held after line 7 is missing"}
	if !slices.Equal(r.Input, input) || !slices.Equal(r.Doubts, doubts) {
		t.Errorf("input %q, doubts %q", r.Input, r.Doubts)
	}
}

func TestListsAreCutShort(t *testing.T) {
	for names, want := range map[string]string{"a b c d e": "a, b, c, d, e", "a b c d e f": "a, b, c, d, e and 1 more"} {
		if got := some(strings.Fields(names)); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
	l := file("f").cached(1, "o-0", 1, 1, 9, 1)
	for range MaxFindings + 1 {
		l.cached(1, "o-0", 1, 1, 8, 1)
	}
	if r := judge(t, l); r.Counts[Zombie] != MaxFindings+1 || len(r.Findings) != MaxFindings {
		t.Errorf("%v, %d listed", r.Counts, len(r.Findings))
	}
}

func TestObservers(t *testing.T) {
	r := judge(t, timeline("f", "Cluster ID = A", leads(1, 1, ""), obey(1, 1), follows(2, 1, 1), "Cluster ID = B", leads(1, 1, ""), leads(1, 2, "")))
	if want := []Observer{{"broker 1's roles", 2, 3}, {"broker 2's roles", 1, 1}}; !slices.Equal(r.Observers, want) || r.Doubts != nil {
		t.Errorf("%v, %q", r.Observers, r.Doubts)
	}
}

func TestUnnamedNodes(t *testing.T) {
	play(t, []scene{
		{"a broker", one("[KafkaApi-3] Received UpdateMetadata request with broker epoch 1 smaller than the current broker epoch 2 from controller 1 with epoch 7."), "undecided fenced:1", "a broker refused"},
		{"a controller", one(obey(1, 2), strings.Replace(obey(1, 1), "controller 1", "controller ?", 1)), "divergent zombie:1", "controller (unnamed)"},
	})
}

func TestMetadataLogs(t *testing.T) {
	dump := func(batch, offset, partition, leader, epoch int) string {
		return fmt.Sprintf("baseOffset: 0 partitionLeaderEpoch: %d x\n"+
			`| offset: %d keySize: -1 payload: {"type":"PARTITION_RECORD","data":{"partitionId":%d,"topicId":"T","leader":%d,"leaderEpoch":%d}}`, batch, offset, partition, leader, epoch)
	}
	first := dump(1, 0, 0, 1, 0)
	const differ = "differ at offset 0"
	play(t, []scene{
		{"the same", texts(first, first), OneOrder, "metadata log t0"},
		{"another batch", texts(first, dump(2, 0, 0, 1, 0)), "undecided differ:1", "may never have been committed"},
		{"another partition", texts(first, dump(1, 0, 1, 1, 0)), "divergent conflict:1", differ},
		{"another leader", texts(first, dump(1, 0, 0, -1, 0)), "divergent conflict:1", differ},
		{"another epoch", texts(first, dump(1, 0, 0, 1, 1)), "divergent conflict:1 behind:1", differ},
		{"snapshots in one file each count from 0", texts(first + "\n" + dump(1, 0, 1, 1, 0)), Undecided, ""},
	})
}

func TestBrokerZeroIsALeader(t *testing.T) {
	play(t, []scene{
		{"first", one(leads(0, 4, ""), leads(1, 4, "")), "divergent conflict:1", ""},
		{"second", one(leads(1, 4, ""), leads(0, 4, "")), "divergent conflict:1", ""},
	})
}

func TestRolesAreNotSentToTheCache(t *testing.T) {
	controller := file("c").add("[Controller id=1 epoch=7] Sending become-leader LeaderAndIsr request (Leader:2,LeaderEpoch:4) to broker 2 for partition o-0").sent("o-0", 2, 5, "2")
	play(t, []scene{{"nothing is lost", []*log{controller, file("b").cached(2, "o-0", 2, 5, 7, 1)}, OneOrder, ""}})
}

func TestWhatAForkNeeds(t *testing.T) {
	const handles = "[Broker id=3] Handling LeaderAndIsr request correlationId 1 from controller 1 for 0 partitions"
	const dropped = "[Broker id=2] Deleted partition o-1 from metadata cache in response to UpdateMetadata request sent by controller 1 epoch 7 with correlation id 4"
	start := func(broker int) *log {
		return file(fmt.Sprint("b", broker)).cached(broker, "o-0", 1, 4, 7, 1).cached(broker, "o-1", 1, 4, 7, 1)
	}
	play(t, []scene{
		{"two observers", []*log{start(2).add(handles)}, OneOrder, "!fork"},
		{"no partition that was deleted", []*log{
			start(2).cached(2, "o-0", 1, 5, 7, 2).add(dropped).cached(2, "o-1", 1, 0, 7, 5), start(3).cached(3, "o-1", 1, 0, 7, 2).cached(3, "o-0", 1, 5, 7, 3),
		}, OneOrder, "not judged"},
		{"no partition that went back", []*log{start(2).cached(2, "o-0", 1, 5, 7, 2).cached(2, "o-0", 1, 4, 7, 3).cached(2, "o-0", 1, 5, 7, 4)}, "divergent regress:1", ""},
		{"requests in between", []*log{
			start(2).cached(2, "o-0", 1, 5, 7, 2).cached(2, "o-2", 1, 1, 7, 3).cached(2, "o-1", 1, 6, 7, 4), start(3).cached(3, "o-1", 1, 6, 7, 2), file("c").decided("o-1", 1, 5),
		}, "divergent fork:1 behind:1", "changes: broker 2's metadata cache had leader epoch 5 of o-0 while o-1 was still at 4; broker 3"},
		{"epochs that were skipped count", []*log{
			start(2).cached(2, "o-0", 1, 6, 7, 2), start(3).cached(3, "o-1", 1, 5, 7, 2), file("c").decided("o-0", 1, 5),
		}, "divergent fork:1 behind:2", "had leader epoch 6 of o-0 while o-1 was still at 4"},
	})
}
