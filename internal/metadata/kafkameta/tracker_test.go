package kafkameta

import (
	"testing"
	"time"
)

// firstConfirmed observes once a second, and returns the first confirmed difference with its second, or "" and 0.
func firstConfirmed(observe func(second int) Observation) (difference string, second int) {
	tracker := Tracker{MaxDelay: 10 * time.Second}
	for second := range 100 {
		now := time.Duration(second) * time.Second
		for _, d := range tracker.Next(observe(second), now, now).Differences {
			if d.IsConfirmed {
				return describe([]Difference{d}), second
			}
		}
	}
	return "", 0
}

func TestWhenADifferenceFromZooKeeperIsConfirmed(t *testing.T) {
	for _, test := range []struct {
		name       string
		change     func(second int, broker *Copy)
		want       string
		wantSecond int
	}{
		{"a proof at its second sighting", func(_ int, b *Copy) { orders(b).Leader = 2 }, "leader of orders-0: divergent, broker 1", 1},
		{"lag stays lag", func(_ int, b *Copy) { orders(b).LeaderEpoch = 3 }, "leader of orders-0: lag, broker 1", 10},
		{"undecided becomes divergent", func(_ int, b *Copy) { b.Topics["orders"].ID = "id-0" }, "topic id of orders: divergent, broker 1", 10},
		{"an ISR may take a minute", func(_ int, b *Copy) { orders(b).ISR = []int32{1} }, "ISR of orders-0: divergent, broker 1", 65},
		{"a repair starts the wait again", func(second int, b *Copy) {
			if second%10 > 0 {
				orders(b).LeaderEpoch = 3
			}
		}, "", 0},
		{"a copy that keeps changing is not stuck", func(second int, b *Copy) { orders(b).LeaderEpoch = int32(5 + second/5) }, "", 0},
	} {
		got, second := firstConfirmed(func(second int) Observation {
			copies := []*Copy{healthyCopy(ZooKeeper, "ZooKeeper"), healthyCopy(Broker, "broker 1")}
			test.change(second, copies[1])
			return Observation{Copies: copies, Authority: copies[0]}
		})
		if got != test.want || second != test.wantSecond {
			t.Errorf("%s: got %q at second %d, want %q at %d", test.name, got, second, test.want, test.wantSecond)
		}
	}
}

func TestSilenceNeitherCountsNorRepairs(t *testing.T) {
	_, second := firstConfirmed(func(second int) Observation {
		zooKeeper := healthyCopy(ZooKeeper, "ZooKeeper")
		broker := healthyCopy(Broker, "broker 1")
		orders(broker).LeaderEpoch = 3
		if second >= 5 && second < 25 {
			return Observation{Copies: []*Copy{zooKeeper}, Authority: zooKeeper, Unread: []Source{broker.Source}}
		}
		return Observation{Copies: []*Copy{zooKeeper, broker}, Authority: zooKeeper}
	})
	if second != 30 {
		t.Errorf("confirmed at second %d, want 30", second)
	}
}

// Two of three brokers lack a topic. Their offsets decide whether they lag, or whether the third one has diverged.
func TestOffsetsTellLagFromDivergenceAmongKRaftBrokers(t *testing.T) {
	for areCutOff, want := range map[bool]string{true: "topic orders: lag, broker 1 and broker 2", false: "topic orders: divergent, broker 3"} {
		got, _ := firstConfirmed(func(second int) Observation {
			copies := []*Copy{healthyCopy(Broker, "broker 1"), healthyCopy(Broker, "broker 2"), healthyCopy(Broker, "broker 3")}
			copies[2].NextOffset = int64(100 + 2*second)
			for _, broker := range copies[:2] {
				clear(broker.Topics)
				broker.NextOffset = copies[2].NextOffset - 1
				if areCutOff {
					broker.NextOffset = 90
				}
			}
			return Observation{Copies: copies}
		})
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// A broker of the hybrid phase lacks a topic that is in the log's snapshot. It has no offset, so only ZooKeeper's offset
// shows whether it should have been told.
func TestABrokerWaitsForZooKeeperDuringAMigration(t *testing.T) {
	for zooKeeperOffset, want := range map[int64]string{0: "topic orders: undecided, broker 1", 100: "topic orders: divergent, broker 1"} {
		got, _ := firstConfirmed(func(int) Observation {
			log := NewLog("log")
			log.CreateTopic("orders", "id-1")
			log.EndSnapshot(100)
			o := Observation{Authority: log.Copy(), Copies: []*Copy{log.Copy(), {Source: Source{Broker, "broker 1"}, HasAllTopics: true}}}
			if zooKeeperOffset > 0 {
				o.Copies = append(o.Copies, &Copy{Source: Source{ZooKeeper, "ZooKeeper"}, NextOffset: zooKeeperOffset})
			}
			return o
		})
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// Broker 0 has no replica, and is never asked about its role. Only its metadata shows that broker 2 was deposed.
func TestADeposedLeaderRecoversAlthoughItsWitnessHasNoRole(t *testing.T) {
	name := PartitionName{Topic: "orders"}
	observe := func(isDeposed bool) Observation {
		copies := []*Copy{healthyCopy(Broker, "broker 0"), healthyCopy(Broker, "broker 1"), healthyCopy(Broker, "broker 2")}
		copies[0].Replicas = &Replicas{Broker: 0}
		copies[1].Replicas = &Replicas{Broker: 1, Leads: map[PartitionName]bool{name: true}}
		copies[2].Replicas = &Replicas{Broker: 2, Leads: map[PartitionName]bool{name: isDeposed}}
		if isDeposed {
			orders(copies[2]).Leader = 2
			orders(copies[2]).LeaderEpoch = 3
		}
		return Observation{Copies: copies, ComparesReplicas: func(string) bool { return true }}
	}
	tracker := Tracker{MaxDelay: time.Second}
	tracker.Next(observe(true), 0, 0)
	if _, isOpen := tracker.OpenItems()[Item{Field: FieldActingLeader, Topic: "orders"}]; !isOpen {
		t.Fatal("the deposed leader was not noticed")
	}
	tracker.Next(observe(false), time.Second, time.Second)
	if open := tracker.OpenItems(); len(open) > 0 {
		t.Errorf("these items are still open: %v", open)
	}
}
