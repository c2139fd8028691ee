package nemesis

import (
	"context"

	"github.com/stalemate-io/stalemate/internal/systems"
)

// NewAtLeader returns a fault that is not built in, and is meant to depose the leader, such as a
// command from the user's experiment file. Like a fault from New, it never overlaps with another
// fault.
//
// Each time the fault is used, plan is called with the current leader. It returns a Disruption,
// which says how to break that node and how to heal it. If an election is in progress, the fault
// waits for its result first.
func NewAtLeader(name string, plan func(c systems.Cluster, leader string) (Disruption, error)) Fault {
	noFurtherCheck := func(systems.Shape) error { return nil }
	return Fault{
		name: name, action: action{family: Own, exclusive: true}, target: AtLeader, deposes: true,
		available: leaderNeeded(noFurtherCheck),
		plan: func(ctx context.Context, c systems.Cluster, a aim) (Disruption, error) {
			leader, err := a.leader(ctx)
			if err != nil {
				return Disruption{}, err
			}
			d, err := plan(c, leader)
			d.Deposes = true
			return d, err
		},
	}
}
