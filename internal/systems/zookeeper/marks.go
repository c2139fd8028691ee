package zookeeper

import "github.com/stalemate-io/stalemate/internal/systems"

// marks are the ports, environment variables, programs and image names by which a ZooKeeper server
// is recognised among the services of a Compose file, before any of them runs.
var marks = systems.Marks{
	Ports:        []int{2181, 2888, 3888},
	Variables:    []string{"ZOO_MY_ID", "ZOO_SERVER_ID", "ZOO_SERVERS", "ZOOKEEPER_SERVER_ID", "ZOOKEEPER_SERVERS", "ZOOKEEPER_CLIENT_PORT"},
	Programs:     []string{"zkServer.sh", "zookeeper-server-start", "zookeeper-server-start.sh"},
	Names:        []string{"zookeeper", "cp-zookeeper"},
	Tools:        []string{"zkCli.sh", "zookeeper-shell", "zookeeper-shell.sh"},
	DataSettings: []string{"ZOO_DATA_DIR", "ZOO_DATA_LOG_DIR"},
}

// Marks implements systems.SystemAbilities.Marks.
func (*System) Marks() systems.Marks { return marks }
