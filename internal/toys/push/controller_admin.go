package push

import (
	"slices"

	"github.com/stalemate-io/stalemate/internal/systems/protocol"
	"github.com/stalemate-io/stalemate/internal/toys/node"
)

// electLeader makes a given replica, or the preferred one, the leader of a partition.
func (c *Controller) electLeader(r *protocol.ElectLeadersRequest, reply func(node.Message)) {
	p := c.cluster.byID[r.Partition]
	if p == nil || !p.known {
		reply(c.answer(outcome{code: protocol.UnknownTopicOrPartition}))
		return
	}
	choose := c.targetElection(r.Target)
	if r.Target == protocol.NoLeader {
		choose = c.preferredElection
	}
	c.changeAndSend([]*partition{p}, "elect-leaders", choose, func(out []outcome) {
		reply(c.answer(out[0]))
	})
}

// answer turns the result of a change into an answer for its client.
func (c *Controller) answer(o outcome) *protocol.AdminResponse {
	a := &protocol.AdminResponse{
		Error: o.code, Leader: protocol.NoLeader, LeaderEpoch: -1, Version: -1, Controller: string(c.env.Self()),
	}
	if o.code == protocol.None {
		a.Leader, a.LeaderEpoch, a.Version = o.state.Leader, o.state.LeaderEpoch, int64(o.version)
	}
	return a
}

// metadata answers from the controller's memory. It does not check that the controller is
// still active, so a deposed one that has not noticed answers too.
func (c *Controller) metadata(r *protocol.MetadataRequest) *protocol.MetadataResponse {
	a := &protocol.MetadataResponse{
		Leader: protocol.NoLeader, LeaderEpoch: -1, Offset: protocol.NoOffset, Controller: string(protocol.Node(c.activeID)),
	}
	switch {
	case r.Path == protocol.ReadQuorum:
		a.Error = protocol.UnsupportedVersion
	case !c.active:
		a.Error = protocol.NotController
	default:
		p := c.cluster.byID[r.Partition]
		if p == nil || !p.known {
			a.Error = protocol.UnknownTopicOrPartition
			break
		}
		a.Leader, a.LeaderEpoch, a.ISR = p.state.Leader, p.state.LeaderEpoch, p.state.ISR
		if a.Leader == protocol.NoLeader {
			a.Error = protocol.LeaderNotAvailable
		}
	}
	return a
}

// describe answers from the controller's memory, like metadata.
func (c *Controller) describe(r *node.ClusterRequest) *node.ClusterResponse {
	a := &node.ClusterResponse{Offset: protocol.NoOffset, Controller: string(protocol.Node(c.activeID))}
	if !c.active {
		a.Error = protocol.NotController
		return a
	}
	a.Brokers = c.cluster.live
	for _, p := range c.cluster.partitions {
		if !p.known || !r.Wants(p.id.Topic) {
			continue
		}
		b := node.Belief{
			Partition: p.id, Leader: p.state.Leader, LeaderEpoch: p.state.LeaderEpoch, Replicas: p.replicas, ISR: p.state.ISR,
		}
		if b.Leader == protocol.NoLeader {
			b.Error = protocol.LeaderNotAvailable
		}
		a.Partitions = append(a.Partitions, b)
	}
	slices.SortFunc(a.Partitions, func(x, y node.Belief) int { return x.Partition.Compare(y.Partition) })
	return a
}

// schedulePreferredElection gives leadership back to preferred replicas from time to time,
// if so configured.
func (c *Controller) schedulePreferredElection() {
	if c.cfg.PreferredElection <= 0 {
		return
	}
	c.session.after(c.cfg.PreferredElection, func() {
		c.put(func(done func()) {
			ps := c.cluster.knownPartitions(func(p *partition) bool {
				first := p.replicas[0]
				return p.state.Leader != first && c.cluster.serving(first) && contains(p.state.ISR, first)
			})
			c.changeAndSend(ps, "preferred-election", c.preferredElection, func([]outcome) { done() })
		})
		c.schedulePreferredElection()
	})
}
