package main

import (
	"regexp"

	"github.com/stalemate-io/stalemate/internal/metadata/kafkameta"
	"github.com/stalemate-io/stalemate/internal/verdicts"
)

// bug is a published bug. The hunt sees none of this but the system and the affected version.
type bug struct {
	id, source, effect      string
	system, affected, fixed string
	symptom                 *regexp.Regexp  // see classifyRun
	warning                 verdicts.Code   // takes the place of the symptom, for a bug that no client sees
	differs                 kafkameta.Field // takes the place of the symptom, for a bug that leaves a difference in Kafka's metadata
	breaks                  verdicts.About  // takes the place of the symptom, for a bug that breaks a requirement in the schedule's command
	unless                  *regexp.Regexp  // what the bug cannot cause, so that a run with it shows another bug
	crashAt                 string          // the file of its crash point, if crashes at other files show the symptom by another bug
	schedule                string          // in examples/schedules, if there is one
	flags                   string          // of run, for a bug that needs no fault
	apart                   string          // flags for the replays of a finding, which keep another bug out of them
	afterUpgrade            bool            // affected and fixed are the versions that nodes are upgraded to
}

// versionFlag is the flag that chooses between the affected and the fixed version.
func (b bug) versionFlag() string {
	if b.afterUpgrade {
		return "--upgrade-to"
	}
	return "--server-version"
}

func (b bug) scheduleFile() string { return "examples/schedules/" + b.schedule + ".txt" }
func (b bug) scheduleName() string { return b.id + " schedule" }
func (b bug) huntName() string     { return b.id + " hunt" }

const (
	zookeeperPulls   = "https://github.com/apache/zookeeper/pull/"
	zookeeperCommits = "https://github.com/apache/zookeeper/commit/"
	kafkaIssues      = "https://issues.apache.org/jira/browse/"
	etcdIssues       = "https://github.com/etcd-io/etcd/issues/"
)

var bugs = []bug{
	{
		id: "ZOOKEEPER-4925", source: zookeeperPulls + "2254", effect: "a server misses committed writes",
		system: "zookeeper", affected: "3.9.3", fixed: "3.9.4", schedule: "zookeeper-4925",
		symptom: anomalyPattern("fork", "regress", "stuck"),
	},
	{
		id: "ZOOKEEPER-4785", source: zookeeperPulls + "2111", effect: "acknowledged writes are lost",
		system: "zookeeper", affected: "3.9.1", fixed: "3.9.2", schedule: "zookeeper-4785",
		symptom: anomalyPattern("log-lost"),
	},
	{
		id: "ZOOKEEPER-2332", source: zookeeperPulls + "2141", effect: "a server does not start with an empty log",
		system: "zookeeper", affected: "3.9.2", fixed: "3.9.3", schedule: "zookeeper-2332",
		symptom: regexp.MustCompile(`(?s)EOFException.*FileHeader\.deserialize`),
	},
	{
		id: "ZOOKEEPER-4269", source: zookeeperPulls + "1668", effect: "a server does not start after it got a snapshot",
		system: "zookeeper", affected: "3.6.2", fixed: "3.6.3", schedule: "zookeeper-4269",
		symptom: regexp.MustCompile(`is older than the last zxid`),
		crashAt: "currentEpoch.tmp", // an earlier crash has the same symptom, by ZOOKEEPER-2354
	},
	{
		id: "ZOOKEEPER-2355", source: zookeeperPulls + "112", effect: "an ephemeral node outlives its session",
		system: "zookeeper", affected: "3.4.10", fixed: "3.4.11", schedule: "zookeeper-2355",
		symptom: anomalyPattern("orphan"),
		// A hunt misses it, because ZOOKEEPER-2845 makes nearly every trial of this version diverge.
	},
	{
		id: "ZOOKEEPER-2845", source: zookeeperPulls + "453", effect: "a server keeps changes that were never committed",
		system: "zookeeper", affected: "3.4.11", fixed: "3.4.12", schedule: "zookeeper-2845",
		symptom: anomalyPattern("conflict"),
	},
	{
		id: "ZOOKEEPER-3145", source: zookeeperCommits + "42ea26b75", effect: "a watch is missed",
		system: "zookeeper", affected: "3.5.9", fixed: "3.6.0", symptom: anomalyPattern("missed-watch", "conflict"),
		unless: anomalyPattern("lost", "orphan", "phantom", "undeleted"), // it changes a parent's pzxid, but no children
		// It needs a fault that holds a snapshot between a parent and its children, which stalemate lacks.
	},
	{
		id: "KIP-966", source: "https://kafka.apache.org/41/operations/eligible-leader-replicas", effect: "committed messages are lost",
		system: "kafka-kraft", affected: "4.0.0", fixed: "4.1.0", schedule: "kafka-kip-966",
		symptom: anomalyPattern("lost-write", "inconsistent-offsets"),
	},
	{
		id: "KAFKA-15489", source: kafkaIssues + "KAFKA-15489", effect: "two controllers are active",
		system: "kafka-kraft", affected: "3.5.1", fixed: "3.7.0", schedule: "kafka-15489", warning: verdicts.CodeDeposedController,
		// A hunt cannot find it: it keeps only runs that break a requirement, and no client reads from a controller.
	},
	{
		id: "KAFKA-14616", source: kafkaIssues + "KAFKA-14616", effect: "a broker never creates its replica of a re-created topic",
		system: "kafka-kraft", affected: "3.6.2", fixed: "3.7.0", schedule: "kafka-14616", differs: kafkameta.FieldReplicaLog,
	},
	{
		id: "KAFKA-13972", source: kafkaIssues + "KAFKA-13972", effect: "a broker keeps the replica of a cancelled reassignment",
		system: "kafka-zk", affected: "3.4.0", fixed: "3.4.1", schedule: "kafka-13972", differs: kafkameta.FieldReplicaLog,
	},
	{
		id: "KAFKA-14296", source: kafkaIssues + "KAFKA-14296", effect: "a replaced leader keeps its role during its controlled shutdown",
		system: "kafka-kraft", affected: "3.3.1", fixed: "3.3.2", schedule: "kafka-14296", breaks: verdicts.AboutOverlap,
	},
	{
		id: "KAFKA-16583", source: kafkaIssues + "KAFKA-16583", effect: "an upgraded controller does not start",
		system: "kafka-kraft", affected: "3.7.0", fixed: "3.7.1", schedule: "kafka-16583", afterUpgrade: true,
		symptom: regexp.MustCompile(`UnwritableMetadataException`),
	},
	{
		id: "KAFKA-19354", source: kafkaIssues + "KAFKA-19354", effect: "a broker stops following the metadata log",
		system: "kafka-kraft", affected: "4.1.2", fixed: "4.2.0", schedule: "kafka-19354", differs: kafkameta.FieldLeader,
	},
	{
		id: "etcd-14370", source: etcdIssues + "14370", effect: "a single member loses acknowledged writes",
		system: "etcd", affected: "3.5.4", fixed: "3.5.5", schedule: "etcd-14370",
		symptom: anomalyPattern("log-lost", "inconsistent-offsets", "offset-reused"),
	},
	{
		id: "etcd-15271", source: etcdIssues + "15271", effect: "a watch goes back in time",
		system: "etcd", affected: "3.5.7", fixed: "3.5.8", schedule: "etcd-15271",
		// The member of a watch must get a snapshot, which few trials of a hunt bring about.
		symptom: anomalyPattern("nonmonotonic-poll", "int-nonmonotonic-poll"),
	},
	{
		id: "etcd-18089", source: etcdIssues + "18089", effect: "a watch misses a delete after a compaction",
		system: "etcd", affected: "3.5.15", fixed: "3.5.16", flags: "--workload log --compact --size 1 --time 15s",
		symptom: anomalyPattern("poll-skip"),
	},
	{
		id: "NATS-4320", source: "https://github.com/nats-io/nats-server/pull/4319", effect: "two conditional writes both succeed",
		system: "nats", affected: "2.9.20", fixed: "2.9.21", flags: "--read leader --keys 1 --clients 2 --time 10s",
		symptom: regexp.MustCompile(`succeeded on another value`),
		apart:   "--read leader", // get breaks its promise even in 2.15.3
	},
}

// server is a system in a version.
type server struct{ system, version string }

func (s server) name() string { return s.system + " survey" }

// surveys are the current versions.
var surveys = []server{{"zookeeper", "3.10.0"}, {"etcd", "3.7.5"}, {"kafka-kraft", "4.4.0"}}
