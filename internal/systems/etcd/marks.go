package etcd

import "github.com/stalemate-io/stalemate/internal/systems"

var marks = systems.Marks{
	Ports:        []int{2379, 2380},
	Variables:    []string{"ETCD_NAME", "ETCD_INITIAL_CLUSTER", "ETCD_LISTEN_CLIENT_URLS", "ETCD_LISTEN_PEER_URLS", "ETCD_ADVERTISE_CLIENT_URLS", "ETCD_DATA_DIR"},
	Programs:     []string{"etcd"},
	Names:        []string{"etcd"},
	Tools:        []string{"etcdctl", "etcdutl"},
	DataSettings: []string{"--data-dir", "-data-dir", "ETCD_DATA_DIR"},
}

// Marks implements systems.SystemAbilities.Marks.
func (*System) Marks() systems.Marks { return marks }
