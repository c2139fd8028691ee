package nemesis

import (
	"context"
	"errors"
	"time"

	"github.com/stalemate-io/stalemate/internal/histories"
	"github.com/stalemate-io/stalemate/internal/systems"
)

// This file implements the fault expire-standbys, for applications that elect a leader through a
// store such as ZooKeeper or etcd.
//
// A standby is an instance that waits to become leader. It often has a lease or a session too,
// which holds its place in a queue. A standby that does not notice when its lease expires may later
// act as leader without any right to. Faults at the leader never show this bug, so this fault has
// three stages:
//
//  1. It cuts off all standbys for longer than a lease.
//  2. It heals the network, and gives them time to reconnect.
//  3. It kills the leader.

// ExpireStandbys is the name of the fault that lets the leases of all standbys expire.
const ExpireStandbys = "expire-standbys"

// reconnectTime is how long instances are given to reconnect, as in the second stage.
const reconnectTime = 3 * time.Second

// expireStandbys returns the fault. Its plan covers only the first stage. When that ends, the
// injector, which runs all faults, calls killLeaderAfter for the other two.
func expireStandbys() Fault {
	return Fault{
		name: ExpireStandbys, available: standbysNeeded, plan: cutOffStandbys,
		action: action{name: ExpireStandbys, family: Network, traits: histories.Cuts, onRequest: true, expiresLeases: true},
	}
}

// ExpiresLeases reports whether the fault has to outlast a lease, as ExpireStandbys does.
func (f Fault) ExpiresLeases() bool { return f.action.expiresLeases }

// standbysNeeded returns an error unless the cluster is an application's election, with links that
// can be cut.
func standbysNeeded(s systems.Shape) error {
	if !s.Election {
		return errors.New("only the election of an application has standbys")
	}
	return linksNeeded(2)(s)
}

// cutOffStandbys plans the first stage.
func cutOffStandbys(ctx context.Context, c systems.Cluster, a aim) (Disruption, error) {
	leaderName, err := a.leader(ctx)
	if err != nil {
		return Disruption{}, err
	}
	standbys := without(others(c, leaderName), a.spared...) // spared nodes are hit by other faults
	if len(standbys) == 0 {
		return Disruption{}, errNoTarget
	}
	d := isolateNodes(c, actionArgs{nodes: standbys})
	d.What = "all instances but the leader " + leaderName + " are cut off, to outlast their leases; then the leader is killed"
	return d, nil
}

// basicFault returns the fault with this name from All.
func basicFault(name string) Fault {
	f, _ := findFault(name, All(Settings{}))
	return f
}

// withLeaseProbe returns the faults to inject when f is due. That is usually just f. But
// expire-standbys must know how long a lease is, so isolate-leader comes before it unless that
// fault's failover has been measured already. A kill would not measure the lease, since a closed
// connection may release the leadership at once.
func (s *Succession) withLeaseProbe(f Fault) []Fault {
	const probe = "isolate-leader"
	if f.action.expiresLeases && s.failoverTimes[probe] == 0 {
		return []Fault{basicFault(probe), f}
	}
	return []Fault{f}
}

// timeToOutlastLease returns how long the first stage lasts. The length of a lease is not known, so
// it is estimated from the longest measured failover. Clients commonly renew a lease after a third
// of its length. A failover may therefore have taken only two thirds of a lease, so the time is
// multiplied by 3/2, and a margin of 2 s is added. The result is at least the default length of a
// fault.
func (s *Succession) timeToOutlastLease() time.Duration {
	longest := time.Duration(0)
	for _, failover := range s.failoverTimes {
		longest = max(longest, failover)
	}
	return max(s.Pace.For, longest*3/2+2*time.Second)
}

// killLeaderAfter runs the second and the third stage. partition is the fault of the first stage,
// which has just healed. The leader stays dead until it is replaced, but no longer than the
// partition lasted.
//
// An overlap is a time in which two instances both act as leader. awaitOverlaps lets the run finish
// measuring any, so that the next stage does not cut them short.
func (p *injector) killLeaderAfter(ctx context.Context, partition *activeFault) {
	// Leave these stages out of the times that are saved for replay, since a script's clock stands
	// still during them.
	if p.Script == nil {
		stoppedBefore := p.clockStoppedFor
		defer func() { p.clockStoppedFor = stoppedBefore + time.Since(partition.endedAt) }()
	}
	if partition.failedToBegin || !sleepUntil(ctx, time.Now().Add(reconnectTime)) {
		return
	}
	p.awaitOverlaps(ctx)
	kill, err := p.beginStep(ctx, Step{fault: basicFault("kill-leader")}, "")
	if err != nil {
		p.reportMissedStep(partition.step, err)
		return
	}
	kill.isPartOfOther = true // a replay of expire-standbys includes it, so it is not saved
	limited, cancel := context.WithTimeout(ctx, partition.step.length)
	defer cancel()
	isReplaced := func() bool { return p.Writes != nil && p.Writes.Replaced(kill.Targets[0]) }
	for !isReplaced() {
		if !sleepUntil(limited, time.Now().Add(failoverPollInterval)) {
			break
		}
	}
	p.awaitOverlaps(ctx) // two standbys may both have taken over
	restartOldLeader := p.endFault(ctx, kill)
	restartOldLeader()
	// If a standby now leads without a lease, the restarted instance can win the election, and
	// there are two leaders. Allow time for that to show.
	sleepUntil(ctx, time.Now().Add(reconnectTime))
}
