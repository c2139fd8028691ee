package postgres

import "github.com/stalemate-io/stalemate/systems"

var marks = systems.Marks{
	Ports: []int{5432},
	Variables: []string{
		"PGDATA", "POSTGRES_PASSWORD", "POSTGRES_PASSWORD_FILE", "POSTGRES_HOST_AUTH_METHOD", "POSTGRESQL_REPLICATION_MODE",
		"REPMGR_NODE_NAME", "PATRONI_NAME", "PATRONI_SCOPE",
	},
	Programs:     []string{"postgres", "pg_ctl", "pg_basebackup", "patroni", "pg_autoctl"},
	DataSettings: []string{"PGDATA", "PATRONI_POSTGRESQL_DATA_DIR"},
	// Patroni keeps its leader in etcd, ZooKeeper or Consul.
	Partners: []systems.Marks{{Ports: []int{2379, 2181, 8500}, Programs: []string{"etcd", "zkServer.sh", "consul"}}},
}

// Marks implements systems.Marked.
func (*System) Marks() systems.Marks { return marks }
