package redis

import "github.com/stalemate-io/stalemate/internal/systems"

var marks = systems.Marks{
	Ports:        []int{6379, 26379},
	Variables:    []string{"REDIS_REPLICATION_MODE", "REDIS_MASTER_SET", "REDIS_SENTINEL_QUORUM", "VALKEY_REPLICATION_MODE"},
	Programs:     []string{"redis-server", "redis-sentinel", "valkey-server", "valkey-sentinel"},
	Names:        []string{"redis", "redis-stack", "redis-stack-server", "redis-sentinel", "valkey", "valkey-sentinel", "sentinel"},
	Tools:        []string{"redis-cli", "valkey-cli", "redis-benchmark"},
	DataSettings: []string{"--dir"},
	DialledBy:    "Sentinels",
}

// Marks implements systems.SystemAbilities.Marks.
func (*System) Marks() systems.Marks { return marks }
