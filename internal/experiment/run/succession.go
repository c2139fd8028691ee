package run

import (
	"context"
	"time"

	"github.com/stalemate-io/stalemate/nemesis"
)

// awaitSuccession returns what makes a fault last until it has deposed the leader, or nil if faults
// have a fixed length.
func (r *activeRun) awaitSuccession(ctx context.Context) *nemesis.Succession {
	can := r.cluster.Can
	if r.DeposeWithin == 0 || !r.canElect() {
		return nil
	}
	if r.Pace != nil {
		r.Pace.Steady = r.currentServiceMonitor().Steady
		r.Pace.AwaitWrite = r.currentServiceMonitor().AwaitWrite
		if can.Tick != nil {
			tick := can.Tick(ctx)
			elected := r.firstElection(ctx)
			r.Pace.AwaitTick = func(ctx context.Context) { r.failovers.AwaitTick(ctx, tick, elected) }
		}
	}
	if r.repeatsMissedFaults() {
		r.Pace.Missed = r.missedFaults
	}
	s := &nemesis.Succession{Replaced: r.currentServiceMonitor().Replaced, Limit: r.DeposeWithin, End: r.Load - r.Healthy, Pace: r.Pace}
	if r.HoldsFaults() {
		s.AwaitOverlaps = r.awaitOverlaps
	}
	return s
}

// firstElection returns when the leader was elected that the run has found, or the zero time.
func (r *activeRun) firstElection(ctx context.Context) time.Time {
	if r.cluster.Can.Elected == nil {
		return time.Time{}
	}
	return r.cluster.Can.Elected(ctx)
}

// canElect reports whether another node may take the leader's place.
func (r *activeRun) canElect() bool {
	elects := r.cluster.Can.Elects
	return (elects == nil || elects()) && len(r.cluster.Nodes()) > 1
}

// serviceMonitor tells the nemesis when a leader is replaced, and when the cluster works.
type serviceMonitor interface {
	nemesis.Writes
	Steady() time.Duration
}

func (r *activeRun) currentServiceMonitor() serviceMonitor {
	if r.clients.Election != nil {
		return r.clients.Election
	}
	return r.failovers
}
