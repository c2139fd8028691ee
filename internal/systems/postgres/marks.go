package postgres

import "github.com/stalemate-io/stalemate/internal/systems"

var marks = systems.Marks{
	Ports: []int{5432},
	Variables: []string{
		// POSTGRES_PASSWORD is none, since applications often have it too.
		"PGDATA", "POSTGRES_HOST_AUTH_METHOD", "POSTGRESQL_REPLICATION_MODE",
		"REPMGR_NODE_NAME", "PATRONI_NAME", "PATRONI_SCOPE",
	},
	Programs:     []string{"postgres", "pg_ctl", "patroni", "pg_autoctl"},
	Names:        []string{"postgres", "postgresql", "postgresql-repmgr", "postgis", "pgvector", "timescaledb", "patroni"},
	Tools:        []string{"psql", "pg_dump", "pg_dumpall", "pg_restore", "pgbench", "createdb", "dropdb"},
	DataSettings: []string{"PGDATA", "PATRONI_POSTGRESQL_DATA_DIR"},
	// Patroni keeps its leader in etcd, ZooKeeper or Consul.
	Partners: []systems.Marks{{
		Ports: []int{2379, 2181, 8500}, Programs: []string{"etcd", "zkServer.sh", "consul"}, Names: []string{"etcd", "zookeeper"},
	}},
}

// Marks implements systems.SystemAbilities.Marks.
func (*System) Marks() systems.Marks { return marks }
