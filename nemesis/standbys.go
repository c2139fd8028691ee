package nemesis

import (
	"context"
	"errors"
	"time"

	"github.com/stalemate-io/stalemate/histories"
	"github.com/stalemate-io/stalemate/systems"
)

// A standby is an instance that waits for the lead. It often has a lease or a session too, which holds its place in a
// queue. One that does not notice when that expires may later take the lead without any right to it. Faults at the
// leader never show this, so the fault expire-standbys has three steps:
//
//  1. It cuts off all standbys for longer than a lease.
//  2. It heals the cut, and gives them time to reconnect.
//  3. It kills the leader.

// ExpireStandbys is the name of that fault.
const ExpireStandbys = "expire-standbys"

// reconnectTime is the length of the second step.
const reconnectTime = 3 * time.Second

func expireStandbys() Fault {
	return Fault{
		name: ExpireStandbys, available: standbysNeeded, plan: cutOffStandbys,
		action: action{name: ExpireStandbys, family: Network, traits: histories.Cuts, onRequest: true, expiresLeases: true},
	}
}

// ExpiresLeases reports whether the fault has to outlast a lease, as ExpireStandbys does.
func (f Fault) ExpiresLeases() bool { return f.action.expiresLeases }

func standbysNeeded(s systems.Shape) error {
	if !s.Election {
		return errors.New("only the election of an application has standbys")
	}
	return linksNeeded(2)(s)
}

func cutOffStandbys(ctx context.Context, c systems.Cluster, a aim) (Disruption, error) {
	leaderName, err := a.leader(ctx)
	if err != nil {
		return Disruption{}, err
	}
	standbys := without(others(c, leaderName), a.spared...)
	if len(standbys) == 0 {
		return Disruption{}, errNoTarget
	}
	d := isolateNodes(c, actionArgs{nodes: standbys})
	d.What = "all instances but the leader " + leaderName + " are cut off, to outlast their leases; then the leader is killed"
	return d, nil
}

func basicFault(name string) Fault {
	f, _ := findFault(name, All(Settings{}))
	return f
}

// withLeaseProbe returns a fault that is due, after a partition of the leader if it has to learn how long a lease is.
// A kill would not tell, since a closed connection may free the lead at once.
func (s *Succession) withLeaseProbe(f Fault) []Fault {
	if !f.action.expiresLeases {
		return []Fault{f}
	}
	if probe := basicFault("isolate-leader"); s.failoverTimes[probe.name] == 0 {
		return []Fault{probe, f}
	}
	return []Fault{f}
}

// timeToOutlastLease returns a time that is longer than a lease. Clients commonly renew theirs after a third of it, so a
// failover may have taken only two thirds.
func (s *Succession) timeToOutlastLease() time.Duration {
	longest := time.Duration(0)
	for _, failover := range s.failoverTimes {
		longest = max(longest, failover)
	}
	return max(s.Pace.For, longest*3/2+2*time.Second)
}

// killLeaderAfter plays the second and the third step, after the cut has healed. The leader stays dead until it is
// replaced, but no longer than the cut lasted.
func (p *injector) killLeaderAfter(ctx context.Context, cut *activeFault) {
	if p.Script == nil { // a script's clock stands meanwhile
		stoppedBefore := p.clockStoppedFor
		defer func() { p.clockStoppedFor = stoppedBefore + time.Since(cut.endedAt) }()
	}
	if cut.failedToBegin || !sleepUntil(ctx, time.Now().Add(reconnectTime)) {
		return
	}
	p.awaitOverlaps(ctx)
	kill, err := p.beginStep(ctx, Step{fault: basicFault("kill-leader")}, "")
	if err != nil {
		p.reportMissedStep(cut.step, err)
		return
	}
	kill.isPartOfOther = true
	limited, cancel := context.WithTimeout(ctx, cut.step.length)
	defer cancel()
	for (p.Writes == nil || !p.Writes.Replaced(kill.Targets[0])) && sleepUntil(limited, time.Now().Add(failoverPollInterval)) {
	}
	p.awaitOverlaps(ctx) // two standbys may both have taken over
	p.endFault(ctx, kill)()
	sleepUntil(ctx, time.Now().Add(reconnectTime)) // in which it may take the lead beside a standby that has no right to it
}
