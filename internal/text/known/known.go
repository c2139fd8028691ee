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
	// ResignsByChance is set if only timing decides whether an old leader gives up its role before its successor writes.
	ResignsByChance bool
	// ClientCachePaths are the read paths on which a cache in the client answers, and no server.
	ClientCachePaths []string
	// RegistersAreLogs is set if a register of a run stands for the last message of a partition.
	RegistersAreLogs bool
	// PathNeedingNewLeader is a path on which no read succeeds until the leader of a key has changed, or "".
	PathNeedingNewLeader string
	// LosesInFailover is set if a failover can lose acknowledged writes, whatever the system's settings are.
	LosesInFailover bool
	// Weaknesses are allowed in every run, unless the user requires that there be no divergence.
	Weaknesses []Weakness

	lossAdvice func(lossyRun) string // see LossAdvice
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
		ResignsByChance:  true,
		lossAdvice:       adviceOnSyncing("ZooKeeper", "forceSync=no"),
		ClientCachePaths: []string{"watch"},
		Weaknesses: []Weakness{
			{verdicts.KindFork, "watch", "a ZooKeeper watch fires once and carries no data, so a cache gets the changes of different keys in no particular order"},
		},
	}
	Etcd = Behaviour{
		Product:          "etcd",
		StaleLeaderPaths: []string{"serializable", "any", "watch"},
		StaleLeaderFix:   "For a fresh read, use linearizable reads instead of serializable ones. Test that with --read linearizable.",
		lossAdvice:       adviceOnSyncing("etcd", "unsafe-no-fsync=true"),
		ClientCachePaths: []string{"watch"},
	}
	Redis = Behaviour{
		Product:          "Redis",
		StaleLeaderPaths: []string{"master", "any"},
		StaleLeaderFix:   "No setting prevents it. Let clients follow the master that the Sentinels name, or keep such data in a store with a quorum.",
		lossAdvice:       redisLossAdvice,
		LosesInFailover:  true,
	}
	Postgres = Behaviour{
		Product:          "PostgreSQL",
		StaleLeaderPaths: []string{"primary", "any"},
		StaleLeaderFix:   "To prevent it, fence the old primary: stop it before a standby is promoted.",
		lossAdvice:       postgresLossAdvice,
	}
	NATS = Behaviour{
		Product:          "NATS",
		StaleLeaderPaths: []string{"leader", "get", "watch"},
		StaleLeaderFix:   "Let clients remember the highest revision and refuse older ones, and write with the revision that was read (Update).",
		ClientCachePaths: []string{"watch"},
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
		lossAdvice:           kafkaLossAdvice,
		RegistersAreLogs:     true,
	}
)

// BySystem has the behaviour of each system by its name in run.json.
var BySystem = map[string]Behaviour{
	"zookeeper": ZooKeeper, "etcd": Etcd, "redis": Redis, "postgres": Postgres, "nats": NATS,
	"kafka": Kafka, "kafka-zk": Kafka, "kafka-kraft": Kafka,
}
