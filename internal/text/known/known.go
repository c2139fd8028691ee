// Package known says what each built-in system does by design, although users may take it for a bug, and how to avoid it.
// It also has some of their published bugs. Reports look a system up here, so that this also applies to runs that were stored earlier.
package known

import "github.com/stalemate-io/stalemate/internal/verdicts"

// Behaviour is what is known about one system.
type Behaviour struct {
	// Product is the name by which users know the system.
	Product string
	// StaleLeaderPaths are the read paths on which a deposed leader serves stale reads.
	StaleLeaderPaths []string
	StaleLeaderFix   string
	// LossFix says how to keep acknowledged writes.
	LossFix string
	// PathNeedingNewLeader is a path on which no read succeeds until the leader of a key has changed, or "".
	PathNeedingNewLeader string
	// LosesInFailover is set if a failover can lose acknowledged writes, whatever the system's settings are.
	LosesInFailover bool
	// Weaknesses are allowed in every run, unless the user requires that there be no divergence.
	Weaknesses []Weakness
}

// Weakness is a kind of divergence that a system's makers document for a read path.
type Weakness struct {
	Kind verdicts.Kind
	Path string
	// Reason is a clause that says why the system behaves so.
	Reason string
}

const anyCopyAnswers = "any copy of a NATS bucket may answer a get, however far behind it is"

// The built-in systems.
var (
	ZooKeeper = Behaviour{
		Product:          "ZooKeeper",
		StaleLeaderPaths: []string{"sync", "get", "watch"},
		StaleLeaderFix:   "For a fresh read, do a write or a version check before the get, since sync asks no quorum. Test that with --read check.",
		LossFix:          "ZooKeeper keeps acknowledged writes as long as a majority keeps its disks and syncs them. Do not set forceSync=no.",
		Weaknesses: []Weakness{
			{verdicts.KindFork, "watch", "a ZooKeeper watch fires once and carries no data, so a cache gets the changes of different keys in no particular order"},
		},
	}
	Etcd = Behaviour{
		Product:          "etcd",
		StaleLeaderPaths: []string{"serializable", "any", "watch"},
		StaleLeaderFix:   "For a fresh read, use linearizable reads instead of serializable ones. Test that with --read linearizable.",
		LossFix:          "etcd keeps acknowledged writes as long as a majority keeps its disks and syncs them. Do not set unsafe-no-fsync.",
	}
	Redis = Behaviour{
		Product:          "Redis",
		StaleLeaderPaths: []string{"master", "any"},
		StaleLeaderFix:   "No setting prevents it. Let clients follow the master that the Sentinels name, or keep such data in a store with a quorum.",
		LossFix:          "Redis replicates asynchronously. To lose fewer writes in a failover, send WAIT after each (--wait 1), and treat unconfirmed ones as unknown.",
		LosesInFailover:  true,
	}
	Postgres = Behaviour{
		Product:          "PostgreSQL",
		StaleLeaderPaths: []string{"primary", "any"},
		StaleLeaderFix:   "To prevent it, fence the old primary: stop it before a standby is promoted.",
		LossFix: "Set synchronous_commit = on, so that the standbys have a commit before its client is told, and stop " +
			"the old primary before a standby is promoted.",
	}
	NATS = Behaviour{
		Product:          "NATS",
		StaleLeaderPaths: []string{"leader", "get", "watch"},
		StaleLeaderFix:   "Let clients remember the highest revision and refuse older ones, and write with the revision that was read (Update).",
		Weaknesses: []Weakness{
			{verdicts.KindFork, "get", anyCopyAnswers},
			{verdicts.KindRegress, "get", anyCopyAnswers},
		},
	}
	Kafka = Behaviour{
		Product:              "Kafka",
		StaleLeaderPaths:     []string{"fetch", "broker", "role"},
		PathNeedingNewLeader: "role",
		StaleLeaderFix:       "No setting prevents it. Let clients ask several brokers who leads, and trust the highest leader epoch.",
		LossFix:              "Check that producers use acks=all, that min.insync.replicas is at least 2, and that unclean.leader.election.enable is false.",
	}
)

// BySystem has the behaviour of each system by its name in run.json.
var BySystem = map[string]Behaviour{
	"zookeeper": ZooKeeper, "etcd": Etcd, "redis": Redis, "postgres": Postgres, "nats": NATS,
	"kafka": Kafka, "kafka-zk": Kafka, "kafka-kraft": Kafka,
}
