package main

import (
	"slices"
	"strings"
)

// system is what is run of one system, and what its documentation says.
type system struct {
	// title is the system's name for readers. name is its name on the command line, and software is its
	// name in run.json.
	title, name, software string
	// settings are flags that matter to what clients see; the first row has the usual ones.
	settings []string
	// claims are what the documentation promises of each read path, in words of ours, and of
	// acknowledged writes.
	claims []documentedGuarantee
	// length is the duration of a run with one fault.
	length string
	// faults that are usual for all are aimed at the leader; these come on top.
	faults []string
}

type documentedGuarantee struct{ Path, Says, Page string }

// summaryName is what the README calls a path, which has no room to explain it.
func (c documentedGuarantee) summaryName() string {
	if c.Path == "watch" {
		return "a cache fed by watches"
	}
	return c.Path
}

// writes stands for a path in the claim about acknowledged writes.
const writes = "acknowledged writes"

// metadata is where Kafka's developers compare both ways to keep it.
const metadata = "https://cwiki.apache.org/confluence/display/KAFKA/KIP-500%3A+Replace+ZooKeeper+with+a+Self-Managed+Metadata+Quorum"

var systems = []system{
	{
		title: "ZooKeeper", name: "zookeeper", software: "zookeeper",
		settings: []string{""}, length: "20s",
		claims: []documentedGuarantee{
			{"get", "one order for all, which a server may be behind", "https://zookeeper.apache.org/doc/current/zookeeperProgrammers.html#ch_zkGuarantees"},
			{"sync", "may be stale; the newest value is a common assumption", "https://zookeeper.apache.org/doc/current/zookeeperInternals.html"},
			{"write", "the newest value", "https://zookeeper.apache.org/doc/current/zookeeperInternals.html"},
			{"check", "not mentioned; assumed to be like a write", ""},
			{"watch", "a change is announced before it can be read", "https://zookeeper.apache.org/doc/current/zookeeperProgrammers.html#sc_WatchGuarantees"},
			{writes, "kept", "https://zookeeper.apache.org/doc/current/zookeeperProgrammers.html#ch_zkGuarantees"},
		},
	},
	{
		title: "etcd", name: "etcd", software: "etcd",
		settings: []string{""}, length: "20s",
		claims: []documentedGuarantee{
			{"linearizable", "the newest value", "https://etcd.io/docs/v3.5/learning/api_guarantees/"},
			{"serializable", "may be stale", "https://etcd.io/docs/v3.5/learning/api_guarantees/"},
			{"any", "may be stale", "https://etcd.io/docs/v3.5/learning/api_guarantees/"},
			{"watch", "every change, in order, once", "https://etcd.io/docs/v3.5/learning/api_guarantees/"},
			{writes, "kept", "https://etcd.io/docs/v3.5/learning/api_guarantees/"},
		},
	},
	{
		title: "PostgreSQL", name: "postgres --workload register", software: "postgres",
		length: "20s", faults: []string{"failover-cut"},
		settings: []string{"", "--synchronous-commit remote_apply", "--synchronous-commit local"},
		claims: []documentedGuarantee{
			{"primary", "the newest value", "https://www.postgresql.org/docs/current/transaction-iso.html"},
			{"standby", "behind; with remote_apply it shows every acknowledged commit", "https://www.postgresql.org/docs/current/warm-standby.html"},
			{"any", "not mentioned; one order is a common assumption", ""},
			{writes, "kept where a standby confirms them; with local the last ones may be lost", "https://www.postgresql.org/docs/current/runtime-config-wal.html"},
		},
	},
	{
		title: "Redis", name: "redis", software: "redis",
		length: "20s", settings: []string{"", "--wait 1", "--min-replicas-to-write 1"},
		claims: []documentedGuarantee{
			{"master", "eventually consistent; the newest value is a common assumption", "https://redis.io/docs/latest/operate/oss_and_stack/management/sentinel/"},
			{"replica", "behind; replication does not wait", "https://redis.io/docs/latest/operate/oss_and_stack/management/replication/"},
			{"any", "the same", "https://redis.io/docs/latest/operate/oss_and_stack/management/replication/"},
			{writes, "may be lost at a failover; WAIT makes that less likely", "https://redis.io/docs/latest/commands/wait/"},
		},
	},
	{
		title: "NATS", name: "nats", software: "nats",
		length: "35s", settings: []string{"", "--direct-reads off"},
		claims: []documentedGuarantee{
			{"get", "no older value after a newer one", "https://docs.nats.io/nats-concepts/jetstream/key-value-store"},
			{"leader", "more consistent than get; the newest value is a common assumption", "https://docs.nats.io/nats-concepts/jetstream/key-value-store"},
			{"watch", "every change, in order", "https://docs.nats.io/nats-concepts/jetstream/key-value-store"},
			{writes, "kept", "https://docs.nats.io/nats-concepts/jetstream"},
		},
	},
	{
		title: "Kafka with ZooKeeper", name: "kafka-zk", software: "kafka",
		settings: []string{"--workload leadership"}, length: "25s",
		claims: []documentedGuarantee{
			{"broker", "may differ from what ZooKeeper holds", metadata},
			{"role", "the same", metadata},
		},
	},
	{
		title: "Kafka with KRaft", name: "kafka-kraft", software: "kafka",
		settings: []string{"--workload leadership"}, length: "25s",
		claims: []documentedGuarantee{
			{"broker", "one log for all, which a broker may be behind", metadata},
			{"role", "the same", metadata},
		},
	},
}

// struck are the faults that every system has to bear.
var struck = []string{"none", "isolate-leader", "pause-leader", "kill-leader"}

// summaryFaults returns the faults that the summary covers. It leaves out power loss, which several
// systems do not claim to survive.
func (s system) summaryFaults() []string { return slices.Concat(struck, s.faults) }

func (s system) faultColumns() []string { return append(s.summaryFaults(), "power-loss-all") }

func (s system) newTrial(settings, fault string) trial {
	return trial{strings.TrimSpace(s.name + " " + settings), fault, s.length, s.software}
}

// readTrials lists all that is run of all systems.
func readTrials() (all []trial) {
	for _, s := range systems {
		for _, settings := range s.settings {
			for _, fault := range s.faultColumns() {
				all = append(all, s.newTrial(settings, fault))
			}
		}
	}
	return all
}
