package kafkameta

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// healthyCopy returns a copy with the brokers 1 and 2, and a topic "orders" whose one partition broker 1 leads in epoch 4.
func healthyCopy(kind Kind, name string) *Copy {
	c := &Copy{Source: Source{kind, name}, HasAllTopics: true, HasAllBrokers: true, Brokers: map[int32]Registration{}}
	c.Topics = map[string]*Topic{"orders": {
		ID: "id-1", PartitionCount: 1, Partitions: []Partition{{Leader: 1, LeaderEpoch: 4, Replicas: []int32{1, 2}, ISR: []int32{1, 2}}},
	}}
	for _, id := range []int32{1, 2} {
		address := fmt.Sprintf("host%d:9092", id)
		c.Brokers[id] = Registration{Addresses: map[string]string{"": address}}
		if kind != Broker {
			c.Brokers[id] = Registration{Addresses: map[string]string{"CLIENT": address, "INTERNAL": "inside:1"}}
		}
	}
	return c
}

func orders(c *Copy) *Partition { return &c.Topics["orders"].Partitions[0] }

func describe(differences []Difference) string {
	var all []string
	for _, d := range differences {
		all = append(all, fmt.Sprintf("%s: %s, %s", d.Item, d.Class, nameSources(d.Differing)))
	}
	return strings.Join(all, "; ")
}

func TestOneObservationWithZooKeeperAsTheAuthority(t *testing.T) {
	for _, test := range []struct {
		name   string
		change func(zooKeeper, one, two *Copy)
		want   string
	}{
		{"all agree", func(_, _, _ *Copy) {}, ""},
		{"another order of replicas and ISR", func(_, one, _ *Copy) {
			slices.Reverse(orders(one).Replicas)
			slices.Reverse(orders(one).ISR)
		}, ""},
		{"a broker without topic ids", func(_, one, _ *Copy) { one.Topics["orders"].ID = "" }, ""},
		{"a broker without epochs", func(_, one, _ *Copy) { orders(one).LeaderEpoch = Unknown }, ""},
		{"a leader without the clients' listener", func(zooKeeper, one, two *Copy) {
			delete(zooKeeper.Brokers[1].Addresses, "CLIENT")
			for _, broker := range []*Copy{one, two} {
				delete(broker.Brokers, 1)
				orders(broker).Leader = NoLeader
			}
		}, ""},
		{"a proxy rewrites all addresses", func(_, one, two *Copy) {
			for _, broker := range []*Copy{one, two} {
				broker.Brokers[1].Addresses[""] = "proxy:1"
				broker.Brokers[2].Addresses[""] = "proxy:2"
			}
		}, ""},
		{"no leader although it is alive", func(_, one, _ *Copy) { orders(one).Leader = NoLeader }, "leader of orders-0: undecided, broker 1"},
		{"all brokers agree and are behind", func(zooKeeper, _, _ *Copy) {
			orders(zooKeeper).Leader = 2
			orders(zooKeeper).LeaderEpoch = 5
		}, "leader of orders-0: lag, broker 1 and broker 2"},
		{"two leaders in one epoch", func(_, _, two *Copy) { orders(two).Leader = 2 }, "leader of orders-0: divergent, broker 2"},
		{"two leaders of what may be two topics", func(_, _, two *Copy) {
			orders(two).Leader = 2
			two.Topics["orders"].ID = ""
		}, "leader of orders-0: undecided, broker 2"},
		{"a broker was read after a change", func(_, one, _ *Copy) { orders(one).LeaderEpoch = 5 }, "leader of orders-0: undecided, broker 1"},
		{"ZooKeeper lacks the id", func(zooKeeper, _, _ *Copy) { zooKeeper.Topics["orders"].ID = NoTopicID }, "topic id of orders: undecided, broker 1 and broker 2"},
		{"another topic hides its details", func(_, one, _ *Copy) {
			one.Topics["orders"].ID = "id-0"
			orders(one).Leader = 2
		}, "topic id of orders: undecided, broker 1"},
		{"a deleted topic stays", func(zooKeeper, one, _ *Copy) {
			clear(zooKeeper.Topics)
			clear(one.Topics)
		}, "topic orders: undecided, broker 2"},
		{"replicas, ISR and count", func(_, one, two *Copy) {
			orders(one).Replicas = []int32{1, 3}
			orders(two).ISR = []int32{}
			two.Topics["orders"].PartitionCount = 2
		}, "partition count of orders: undecided, broker 2; replicas of orders-0: undecided, broker 1; ISR of orders-0: undecided, broker 2"},
		{"a missing broker and an old address", func(_, one, two *Copy) {
			delete(one.Brokers, 2)
			two.Brokers[1].Addresses[""] = "old:9092"
		}, "registration of broker 1: undecided, broker 2; registration of broker 2: undecided, broker 1"},
	} {
		copies := []*Copy{healthyCopy(ZooKeeper, "ZooKeeper"), healthyCopy(Broker, "broker 1"), healthyCopy(Broker, "broker 2")}
		test.change(copies[0], copies[1], copies[2])
		got := describe(Compare(Observation{Copies: copies, Authority: copies[0], MayHaveProxy: true}).Differences)
		if got != test.want {
			t.Errorf("%s: got %q, want %q", test.name, got, test.want)
		}
	}
}

func TestOnlyBrokersWithZooKeeperMayListAFencedBroker(t *testing.T) {
	log := NewLog("log")
	log.Advance(9)
	log.RegisterBroker(2, Registration{Addresses: map[string]string{"CLIENT": "host2:9092"}, IsFenced: true})
	for offset, want := range map[int64]string{0: "", 10: "registration of broker 2: divergent, broker 1"} {
		broker := &Copy{Source: Source{Broker, "broker 1"}, NextOffset: offset, Brokers: healthyCopy(Broker, "").Brokers}
		delete(broker.Brokers, 1)
		got := describe(Compare(Observation{Copies: []*Copy{log.Copy(), broker}, Authority: log.Copy()}).Differences)
		if got != want {
			t.Errorf("with the offset %d: got %q, want %q", offset, got, want)
		}
	}
}

func TestACopyThatSharesNoItemIsNotCompared(t *testing.T) {
	other := &Copy{Source: Source{ZooKeeper, "ZooKeeper"}, Topics: map[string]*Topic{"audit": {}}}
	one := healthyCopy(Broker, "broker 1")
	two := healthyCopy(Broker, "broker 2")
	one.HasAllTopics = false
	two.HasAllTopics = false
	result := Compare(Observation{Copies: []*Copy{other, one, two}})
	if len(result.Differences) > 0 || !slices.Equal(result.Uncompared, []Source{other.Source}) {
		t.Errorf("got %+v", result)
	}
}

func TestConfigValuesHideSecrets(t *testing.T) {
	const secret = "123456789"
	for _, item := range []Item{BrokerConfig("1", "listener.name.a.plain.sasl.jaas.config"), BrokerConfig("", "plugin.password"), TopicConfig("t", "store.secret")} {
		if value := ConfigValue(item, secret); strings.Contains(value, secret) {
			t.Errorf("%s is kept as %q", item, value)
		}
	}
	plugin := BrokerConfig("1", "plugin.login")
	first := ConfigValue(plugin, "alice:one")
	if strings.Contains(first, "alice") || first == ConfigValue(plugin, "alice:two") {
		t.Errorf("a text in a broker's config is kept as %q", first)
	}
	password := BrokerConfig("1", "ssl.key.password")
	if ConfigValue(password, "plain") != ConfigValue(password, "encryptedPassword:abc") {
		t.Error("a password differs from its encrypted form")
	}
	if value := ConfigValue(TopicConfig("t", "cleanup.policy"), "compact"); value != "compact" {
		t.Errorf("a topic's config is kept as %q", value)
	}
}
