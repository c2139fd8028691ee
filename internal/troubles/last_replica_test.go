package troubles

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

func leadsPartition(broker, partition string, when int) fact {
	f := leads(broker, when)
	f.events[0].Key = histories.String(partition)
	return f
}

func produces(broker string, outcome histories.Type, when int) fact {
	return operation(histories.Event{F: "write", Key: histories.String("t-0"), Node: broker}, histories.Event{Type: outcome}, when, when)
}

func cutOffPartitionLeader(broker string, from, to int) fact {
	f := fault(CutOff, broker, from, to)
	f.faults[0].AtPartitionLeader = true
	return f
}

func TestTheMomentOfLastReplica(t *testing.T) {
	start := []fact{leads("c1", 0), leadsPartition("b1", "t-0", 0), leadsPartition("b2", "t-1", 0), cutOffPartitionLeader("b1", 2, 14)}
	takeover := leadsPartition("b2", "t-0", 11)
	write := produces("b2", histories.OK, 12)
	second := cutOffPartitionLeader("b2", 13, 40)
	short := cutOffPartitionLeader("b2", 13, 20)
	const (
		came   = "b2 was cut off at 13.0 s, after it had taken over t-0, and b1 came back at 14.0 s without the writes since"
		missed = "the run shows no moment at which the last in-sync replica of a partition is cut off while the former leader comes back"
	)
	for name, c := range map[string]struct {
		facts []fact
		want  string
	}{
		"the partition stays offline":  {[]fact{takeover, write, second}, came},
		"an unclean election":          {[]fact{takeover, write, short, leadsPartition("b1", "t-0", 19)}, came},
		"another partition fails over": {[]fact{takeover, write, short, leadsPartition("b3", "t-1", 19)}, came},

		"the second fault is too short":    {[]fact{takeover, write, short}, missed},
		"a third replica takes over":       {[]fact{takeover, write, second, leadsPartition("b3", "t-0", 25)}, missed},
		"the second fault hits another":    {[]fact{takeover, write, cutOffPartitionLeader("b3", 13, 40)}, missed},
		"the first leader was back before": {[]fact{takeover, write, cutOffPartitionLeader("b2", 15, 40), leadsPartition("b3", "t-1", 1)}, missed},
		"the successor takes no write": {
			[]fact{takeover, produces("b2", histories.Fail, 12), second},
			missed + "; the failover of t-0 never came after b1 was cut off at 2.0 s",
		},
		"one partition has no successor": {
			[]fact{takeover, write, second, leadsPartition("b1", "t-2", 0)},
			came + "; the failover of t-2 never came after b1 was cut off at 2.0 s",
		},
		"the controller is replaced": {[]fact{takeover, write, second, fault(CutOff, "c1", 50, 60), leads("c2", 55)}, came},
		"the controller is not replaced": {
			[]fact{takeover, write, second, fault(CutOff, "c1", 50, 95)},
			came + "; the failover of the controller never came after c1 was cut off at 50.0 s",
		},
	} {
		hasCome, text := confirm(LastReplica, slices.Concat(start, c.facts))
		if hasCome != strings.HasPrefix(c.want, came) || !strings.HasPrefix(text, c.want) || (hasCome && text != c.want) {
			t.Errorf("%s: got %v and %q, want %q", name, hasCome, text, c.want)
		}
	}
}

func TestTheExampleScheduleIsOneRoundOfLastReplica(t *testing.T) {
	file, err := os.ReadFile("../../examples/schedules/kafka-ci.txt")
	if err != nil {
		t.Fatal(err)
	}
	var want strings.Builder
	for line := range strings.Lines(string(file)) {
		if strings.HasPrefix(line, "at ") {
			want.WriteString(line)
		}
	}
	combined := shapeOf(systems.ByFetch, 3, systems.RoleSizes{Controllers: 3, Brokers: 3})
	if got, err := lastReplica.Schedule(combined, Timeouts{}, time.Second); got != want.String() {
		t.Errorf("got %v\n%swant\n%s", err, got, &want)
	}
}

func TestLastReplicaFitsTheCluster(t *testing.T) {
	slow := Timeouts{Failover: 2 * time.Minute, Takeover: time.Minute}
	for name, c := range map[string]struct {
		shape             systems.Shape
		cutsOffController bool
		refusal           string
	}{
		"two brokers with ZooKeeper": {shape: shapeOf(systems.ByPush, 2, systems.RoleSizes{Controllers: 2, Brokers: 2}), cutsOffController: true},
		"one separate controller":    {shape: shapeOf(systems.ByFetch, 3, systems.RoleSizes{Controllers: 1, Brokers: 2})},
		"two nodes in combined mode": {shape: shapeOf(systems.ByFetch, 2, systems.RoleSizes{Controllers: 2, Brokers: 2}), refusal: "at least 3 nodes"},
		"one broker":                 {shape: shapeOf(systems.ByFetch, 4, systems.RoleSizes{Controllers: 3, Brokers: 1}), refusal: "a single broker"},
	} {
		text, err := lastReplica.Schedule(c.shape, slow, time.Second)
		if c.refusal != "" {
			if err == nil || !strings.Contains(err.Error(), c.refusal) {
				t.Errorf("%s: got %v, want %q", name, err, c.refusal)
			}
			continue
		}
		if !strings.Contains(text, "at 4.5s for 1m30s await failover") || strings.Contains(text, "isolate-leader") != c.cutsOffController {
			t.Errorf("%s: got %v\n%s", name, err, text)
		}
		if got, want := lastReplica.RecoveriesPerRound(c.shape), strings.Count(text, "await recovery"); got != want {
			t.Errorf("%s: %d recoveries, want %d", name, got, want)
		}
	}
}
