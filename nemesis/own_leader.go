package nemesis

import (
	"context"

	"github.com/stalemate-io/stalemate/systems"
)

// NewAtLeader is like New, for a system's own fault that is meant to depose the leader, such as a
// command from the user's experiment file. Each time the fault is used, plan is called with the
// current leader, and returns what to do to it. If an election is in progress, the fault waits for
// its result first.
func NewAtLeader(name string, plan func(c systems.Cluster, leader string) (Disruption, error)) Fault {
	return Fault{
		name: name, action: action{family: Own, exclusive: true}, target: AtLeader, deposes: true,
		available: leaderNeeded(func(systems.Shape) error { return nil }),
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
