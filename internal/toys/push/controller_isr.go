package push

import (
	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// codeIneligibleReplica refuses an in-sync set with a member that is not live.
const codeIneligibleReplica protocol.Code = "INELIGIBLE_REPLICA"

// alterPartition commits in-sync sets that a leader requests. The leader epoch stays the
// same. Brokers get the change only as metadata, since the leader learns it from the
// answer.
func (c *Controller) alterPartition(r *AlterPartitionRequest, reply func(node.Message)) {
	if c.cfg.Guards.BrokerEpoch && (!c.cluster.isLive(r.Broker) || r.BrokerEpoch != c.cluster.epochs[r.Broker]) {
		reply(&AlterPartitionResponse{Error: protocol.StaleBrokerEpoch})
		return
	}
	answer := &AlterPartitionResponse{Partitions: make([]AlterPartitionResult, len(r.Partitions))}
	var ps []*partition
	asked := map[*partition]int{} // index in the request
	for i := range r.Partitions {
		a := &r.Partitions[i]
		p := c.cluster.byID[a.Partition]
		code, write := c.admit(p, r.Broker, a)
		switch {
		case code != protocol.None:
			answer.Partitions[i].Error = code
		case !write:
			answer.Partitions[i] = p.result()
		default:
			ps, asked[p] = append(ps, p), i
		}
	}
	choose := func(p *partition, now State, version int32) choice {
		a := &r.Partitions[asked[p]]
		if version != a.Version || now.LeaderEpoch != a.LeaderEpoch {
			// Another node has changed the state: remember it.
			p.state, p.version = now, version
			return choice{code: protocol.InvalidUpdateVersion}
		}
		return choice{leader: now.Leader, isr: a.ISR, keepEpoch: true}
	}
	c.changeAndSend(ps, "alter-partition", choose, func(out []outcome) {
		for i, o := range out {
			if o.code != protocol.None {
				answer.Partitions[asked[ps[i]]].Error = o.code
				continue
			}
			answer.Partitions[asked[ps[i]]] = ps[i].result()
		}
		for _, p := range ps {
			c.caughtUp(p)
		}
		reply(answer)
	})
}

// admit checks a leader's request against the controller's memory, in the same order as
// Kafka. If the leader has a newer state, it got it from a newer controller, so this one
// has been deposed.
func (c *Controller) admit(p *partition, broker int32, a *AlterPartition) (code protocol.Code, write bool) {
	switch {
	case p == nil || !p.known:
		return protocol.UnknownTopicOrPartition, false
	case a.Version > p.version || a.LeaderEpoch > p.state.LeaderEpoch:
		return protocol.NotController, false
	case a.LeaderEpoch < p.state.LeaderEpoch || p.state.Leader != broker:
		return protocol.FencedLeaderEpoch, false
	case sameSet(a.ISR, p.state.ISR):
		return protocol.None, false
	case a.Version < p.version:
		return protocol.InvalidUpdateVersion, false
	}
	for _, r := range a.ISR {
		if !c.cluster.serving(r) {
			return codeIneligibleReplica, false
		}
	}
	return protocol.None, true
}

func (p *partition) result() AlterPartitionResult {
	return AlterPartitionResult{
		Leader: p.state.Leader, LeaderEpoch: p.state.LeaderEpoch, ISR: p.state.ISR, Version: p.version,
	}
}

// isrChanged is the watch on the notifications of leaders that changed an in-sync set in
// the store themselves.
func (c *Controller) isrChanged() {
	c.put(func(done func()) {
		c.session.children(isrChangesPath, c.isrChanged, func(names []string, _ error) {
			c.takeISRChanges(names, done)
		})
	})
}

// takeISRChanges reads the partitions named in notifications, tells all brokers their
// state, and deletes the notifications.
func (c *Controller) takeISRChanges(names []string, done func()) {
	nodes := make([]isrChangeNode, len(names))
	c.session.all(len(names), func(i int, one func()) {
		path := isrChangesPath + "/" + names[i]
		c.session.get(path, nil, func(_ node.Stat, data []byte, err error) {
			if err == nil {
				nodes[i], _ = decodeNode[isrChangeNode](path, data) // an unreadable one is deleted too
			}
			one()
		})
	}, func() {
		var ps []*partition
		for _, n := range nodes {
			for _, changed := range n.Partitions {
				id := protocol.Partition{Topic: changed.Topic, Index: changed.Partition}
				if p := c.cluster.byID[id]; p != nil {
					ps = append(ps, p)
				}
			}
		}
		c.session.all(len(ps), func(i int, one func()) { c.readState(ps[i], one) }, func() {
			if len(ps) > 0 {
				c.sendMetadata(c.cluster.live, ps...)
			}
			for _, p := range ps {
				c.caughtUp(p)
			}
			c.deleteISRChanges(names, done)
		})
	})
}

// forgetISRChanges deletes all notifications. The states are read afterwards, so no change
// is missed.
func (c *Controller) forgetISRChanges(next func()) {
	c.session.children(isrChangesPath, c.isrChanged, func(names []string, _ error) {
		c.deleteISRChanges(names, next)
	})
}

func (c *Controller) deleteISRChanges(names []string, next func()) {
	c.session.all(len(names), func(i int, one func()) {
		remove := node.StoreOp{Kind: node.Delete, Path: isrChangesPath + "/" + names[i], Version: node.AnyVersion}
		c.write([]node.StoreOp{remove}, func([]node.Stat, error) { one() })
	}, next)
}
