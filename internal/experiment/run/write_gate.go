package run

import (
	"context"
	"slices"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
)

// keepWritesFromLeader is nemesis.Nemesis.BeforeFault. If the run has a failover.WriteGate and the fault cuts off or
// pauses the leader, it closes the gate for as long as that node may serve stale reads.
func (r *activeRun) keepWritesFromLeader(ctx context.Context, f histories.Fault, healed <-chan struct{}) (inForce func()) {
	gate := r.clients.WriteGate
	leader := r.leaderAmongTargets(f)
	if gate == nil || leader == "" || !f.Traits.Any(histories.Cuts|histories.Pauses) {
		return func() {}
	}
	closed, open := context.WithCancel(ctx)
	go func() {
		select {
		case <-healed:
			time.AfterFunc(r.roleOutlastsFault(ctx), open)
		case <-ctx.Done():
			open()
		}
	}()
	return gate.BeginFailover(closed, leader)
}

// roleOutlastsFault returns for how long an old leader may keep its role after its fault has healed.
func (r *activeRun) roleOutlastsFault(ctx context.Context) time.Duration {
	if r.cluster.Can.Tick == nil {
		return 0
	}
	return r.cluster.Can.Tick(ctx)
}

// leaderAmongTargets returns the leader of the cluster if the fault hits it, also by chance. Otherwise it returns "".
func (r *activeRun) leaderAmongTargets(f histories.Fault) string {
	if f.Deposes && len(f.Targets) > 0 {
		return f.Targets[0]
	}
	leaders := r.elections.Leaders()
	if len(leaders) > 0 && slices.Contains(f.Targets, leaders[len(leaders)-1]) {
		return leaders[len(leaders)-1]
	}
	return ""
}
