package nats

import "github.com/stalemate-io/stalemate/internal/systems"

var marks = systems.Marks{
	Ports:        []int{4222, 6222},
	Variables:    []string{"NATS_ENABLE_CLUSTER", "NATS_CLUSTER_ROUTES"},
	Programs:     []string{"nats-server"},
	Names:        []string{"nats"},
	Tools:        []string{"nats", "nsc"},
	DataSettings: []string{"--store_dir", "-store_dir", "--sd", "-sd"},
}

// Marks implements systems.SystemAbilities.Marks.
func (*System) Marks() systems.Marks { return marks }
